/** Instances of one service, whose owners register them, report their health and remove them at their agents. */
import type { Rng } from "../../../src/lib/rng.ts";
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import { pick } from "../scenario.ts";
import type { Context } from "./context.ts";

export const serviceName = "web";

export interface Registration {
  readonly status: string;
  readonly weights: { readonly Passing: number; readonly Warning: number };
  readonly isInMaintenance: boolean;
}

/** Repeats each call until it is acknowledged, so `registration` is exact between two steps. */
export class Owner {
  readonly host: SimHost;
  /** Identifies the instance in DNS. An even port has a TCP check, and an odd one a TTL check. */
  readonly port: number;
  readonly id: string;
  registration: Registration | undefined;
  readonly #context: Context;

  constructor(context: Context, host: SimHost, port: number) {
    this.#context = context;
    this.host = host;
    this.port = port;
    this.id = `${serviceName}-${port}`;
  }

  async step(rng: Rng): Promise<void> {
    const { id, registration } = this;
    const kind = rng.below(6);
    if (registration === undefined || kind === 0) await this.#register(rng);
    else if (kind === 1) await this.deregister();
    else if (kind === 2) {
      const isInMaintenance = !registration.isInMaintenance;
      await this.#call(`service/maintenance/${id}?enable=${isInMaintenance}`);
      this.registration = { ...registration, isInMaintenance };
    } else this.registration = { ...registration, status: await this.#report(rng) };
  }

  async deregister(): Promise<void> {
    await this.#context.retry(this.host, `PUT /v1/agent/service/deregister/${this.id}`);
    this.registration = undefined;
  }

  async #register(rng: Rng): Promise<void> {
    const { id, port, host } = this;
    const weights = { Passing: 1 + rng.below(9), Warning: 1 + rng.below(9) };
    // The TTL outlasts any step of the wall clock.
    const Check = port % 2 === 0 ? { TCP: `${host.address}:${port}`, Interval: "1s" } : { TTL: "1000h" };
    await this.#call("service/register", {
      ID: id,
      Name: serviceName,
      Tags: ["v1"],
      Port: port,
      Weights: weights,
      Check,
    });
    this.registration = {
      isInMaintenance: false,
      ...this.registration,
      weights,
      status: await this.#report(rng),
    };
  }

  async #report(rng: Rng): Promise<string> {
    const { id, port, host } = this;
    const Status = pick(rng, ["passing", "passing", port % 2 === 0 ? "passing" : "warning", "critical"]);
    if (port % 2 === 1) await this.#call(`check/update/service:${id}`, { Status });
    else if (Status === "passing") host.healthyPorts.add(port);
    else host.healthyPorts.delete(port);
    return Status;
  }

  async #call(path: string, body?: object): Promise<void> {
    const { status, text } = await this.#context.retry(this.host, `PUT /v1/agent/${path}`, { body });
    if (status !== 200) throw new Violation(`${this.host.name} has lost a registration: ${text}`);
  }
}
