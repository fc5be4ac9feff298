/** An operator's steps. They use only the HTTP API and `peers.json`, and the applications run meanwhile. */
import { assert } from "../../../src/lib/assert.ts";
import type { SimHost } from "../../cluster/host.ts";
import type { SimCluster } from "../cluster.ts";
import { http, type Reply, type Sending } from "../http.ts";
import type { Applications } from "./applications.ts";
import { operatorMs } from "./table.ts";

export class Operator {
  readonly #cluster: SimCluster;
  readonly #applications: Applications;

  constructor(cluster: SimCluster, applications: Applications) {
    this.#cluster = cluster;
    this.#applications = applications;
  }

  wait(ms: number): void {
    this.#applications.runFor(ms);
  }

  start(server: SimHost): void {
    this.#cluster.log(`OPERATOR starts ${server.name}`);
    server.start();
  }

  /** Writes the same file to each of these stopped servers. It lists them all. */
  writePeersFile(servers: readonly SimHost[]): void {
    const peers = servers.map(({ id, address }) => ({ id, address: `${address}:8300`, non_voter: false }));
    for (const { disk } of servers) disk.data.writePeersFile(JSON.stringify(peers), undefined);
  }

  forceLeave(agent: SimHost, { name }: SimHost): void {
    this.#send(agent, `PUT /v1/agent/force-leave/${name}`);
  }

  /** Returns once the process has ended. */
  leave(server: SimHost): void {
    this.#send(server, "PUT /v1/agent/leave");
    this.#until(() => (server.isUp ? `${server.name} has not left` : undefined));
  }

  /** Returns the archive. Then writes a key, whose absence proves a restore. */
  save(agent: SimHost): Uint8Array {
    const parts: Uint8Array[] = [];
    this.#send(agent, "GET /v1/snapshot", { read: (part) => void parts.push(Buffer.from(part)) });

    this.#send(agent, "PUT /v1/kv/after-backup");
    return Buffer.concat(parts);
  }

  restore(agent: SimHost, archive: Uint8Array): void {
    this.#send(agent, "PUT /v1/snapshot", { body: archive });

    const { text } = this.#send(agent, "GET /v1/kv/?keys");
    assert(text.includes("locks/") && !text.includes("after-backup"), "a restore replaces the keys");
  }

  /** Retries until the request succeeds. */
  #send(agent: SimHost, line: string, sending?: Sending): Reply {
    const cluster = this.#cluster;
    let reply: Reply = { status: 0, text: "no reply", index: 0 };
    cluster.spawn(async () => {
      for (;;) {
        reply = await http(agent, line, sending);
        cluster.log(`OPERATOR ${agent.name} ${line}: ${reply.status} ${reply.text.trim()}`);
        if (reply.status === 200) return;
        await cluster.sleep(1_000);
      }
    });

    this.#until(() => (reply.status === 200 ? undefined : `${line} fails: ${reply.text}`));
    return reply;
  }

  /** Throws if the problem outlasts `operatorMs`. */
  #until(problem: () => string | undefined): void {
    const { scheduler } = this.#cluster;
    const endMs = scheduler.nowMs + operatorMs;
    for (let left = problem(); left !== undefined; left = problem()) {
      if (scheduler.nowMs >= endMs) throw new Error(left);
      this.#applications.tick();
    }
  }
}
