/** The state that the applications of one run share. */
import type { Rng } from "../../../src/lib/rng.ts";
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import type { SimCluster } from "../cluster.ts";
import { http, type Reply, type Sending } from "../http.ts";

export class Context {
  readonly cluster: SimCluster;
  readonly counts: Record<string, number> = {};
  /** Ends the loops of `repeat`. */
  isStopping = false;
  readonly #open = new Set<{ readonly label: string }>();

  constructor(cluster: SimCluster) {
    this.cluster = cluster;
  }

  count(event: string): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1;
  }

  /** Sends a request that must end, with any status. */
  async send(host: SimHost, line: string, sending?: Sending): Promise<Reply> {
    const label = `${line} at ${host.name}`;
    const sentMs = this.cluster.scheduler.nowMs;
    const reply = await this.track(label, http(host, line, sending));
    this.cluster.log(`APP ${label}, sent at ${sentMs}: ${reply.status} ${reply.text.slice(0, 160)}`);
    this.count(reply.status === 0 || reply.status >= 500 ? "failedRequests" : "answeredRequests");
    return reply;
  }

  /** Sends a request that must succeed. */
  async require(host: SimHost, line: string, sending?: Sending): Promise<Reply> {
    const reply = await this.send(host, line, sending);
    if (reply.status === 200) return reply;
    throw new Violation(`${line} at ${host.name} is answered with ${reply.status}: ${reply.text}`);
  }

  /** Repeats a request until it has a definite outcome. */
  async retry(host: SimHost, line: string, sending?: Sending): Promise<Reply> {
    for (;;) {
      const reply = await this.send(host, line, sending);
      if (reply.status === 200 || reply.status === 404) return reply;
      if (reply.status === 400) throw new Violation(`${line} is refused: ${reply.text}`);
      await this.cluster.sleep(500);
    }
  }

  /** Runs `step` with random pauses until the applications stop. */
  repeat(name: string, pauseMsMax: number, step: (rng: Rng) => Promise<unknown>): void {
    const { cluster } = this;
    const rng = cluster.rng.fork(name);
    cluster.spawn(async () => {
      for (;;) {
        await cluster.sleep(1 + rng.below(pauseMsMax));
        if (this.isStopping) return;
        await this.track(name, step(rng));
      }
    });
  }

  /** Names the requests and steps that have not ended. */
  openProblem(): string | undefined {
    return this.#open.size === 0
      ? undefined
      : `no end of ${[...this.#open].map(({ label }) => label).join("; ")}`;
  }

  /** Returns the servers that still lead although a later term has had a leader. */
  deposedLeaders(): readonly SimHost[] {
    return this.cluster.servers.filter(({ core }) => {
      const status = core?.consensus?.status();
      return status?.role === "leader" && status.term < this.cluster.term;
    });
  }

  /** Tests whether a request may reach a deposed leader. A server never forwards to the leader of an earlier term. */
  mayReachDeposedLeader(host: SimHost): boolean {
    return this.deposedLeaders().some((deposed) => termOf(deposed) >= termOf(host));
  }

  /** Lists the work in `openProblem` until it ends. */
  track<T>(label: string, work: Promise<T>): Promise<T> {
    const entry = { label };
    this.#open.add(entry);
    return work.finally(() => this.#open.delete(entry));
  }
}

/** Returns 0 for a client agent. */
function termOf({ core }: SimHost): number {
  return core?.consensus?.status().term ?? 0;
}
