/**
 * Checks that an agent sends no more of a write once it has answered its caller with an error. These callers are
 * patient, so only the agent gives a write up. See docs/reference/guarantees.md#writes-that-time-out.
 */
import { silentServer } from "../../../src/domain/errors/codes.ts";
import { rpcType } from "../../../src/wire/rpc/rpc-type.ts";
import type { SimCluster } from "../../agents/cluster.ts";
import { http } from "../../agents/http.ts";
import { Violation } from "../../raft/violation.ts";
import { managementSecret } from "../host-config.ts";
import type { SimHost } from "../host.ts";

export class GivenUpWrites {
  /** Writes that failed because a server was silent. */
  count = 0;
  readonly #cluster: SimCluster;
  #sentCount = 0;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  /** Sends one write through each agent. Call it at the start of a partition, before an agent holds its writes back. */
  send(): void {
    for (const host of this.#cluster.hosts) this.#cluster.spawn(() => this.#write(host));
  }

  async #write(host: SimHost): Promise<void> {
    const { network, plan, fail } = this.#cluster;
    const { life } = host;
    this.#sentCount += 1;
    const body = `(patient ${this.#sentCount})`;
    const headers = plan.hasAcls ? { "x-consul-token": managementSecret } : {};

    const { status, text } = await http(host, "PUT /v1/kv/patient", { body, headers });
    // An agent that stops closes its connections in order.
    if (status !== 500 || life === undefined || host.hasLeft) return;
    if (text.includes(silentServer.text)) this.count += 1;

    const violation = new Violation(`${body} was delivered after ${host.name} had answered: ${text}`);
    for (const stream of network.streamsOf(life)) {
      // Raft's terms make a late entry harmless.
      if (stream.firstByte === rpcType.multiplex) stream.onDelivery(body, () => fail(violation));
    }
  }
}
