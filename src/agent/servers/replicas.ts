/**
 * Tracks which read replicas are current, and rotates a client agent's stale reads over them.
 *
 * The agent polls the Raft stats of one voter and of each replica. It sends nothing while there are no replicas.
 */
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs, parseDuration } from "../../lib/duration.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { ServerInfo } from "../../wire/gossip/agent-tags.ts";
import { freshnessOf, isSteady } from "../../wire/rpc/freshness.ts";
import type { RaftStats } from "../../wire/rpc/status-methods.ts";
import type { Router } from "./router.ts";

const pollMinMs = 2_000;
/** Limits each server to 100 polls per second in a large cluster. */
const pollMsPerNode = 10;
/** Four heartbeats at the default `raft_multiplier`. */
const lastContactMaxMs = 2_000;
/** The default of `autopilot.max_trailing_logs`, which agents cannot read without `operator:read`. */
const trailingLogsMax = 250;

export interface ReplicasDeps {
  readonly router: Pick<Router, "servers" | "findVoter">;
  readonly datacenter: string;
  /** Number of members in the LAN pool. */
  nodeCount(): number;
  /** Calls Status.RaftStats, with a short timeout. */
  raftStats(server: ServerInfo): Promise<RaftStats>;
  readonly clock: Clock;
  readonly log: Log;
}

/** A replica in use, with the callbacks that cancel its reads in flight. */
interface HealthyReplica {
  readonly server: ServerInfo;
  readonly cancels: Set<() => void>;
}

export class Replicas implements Disposable {
  readonly #deps: ReplicasDeps;
  /** By name. The first is next. */
  readonly #healthy = new Map<string, HealthyReplica>();
  #isPresent = false;
  #timer: Disposable;
  #isStopped = false;
  /** The replica that gets the calls of sticky methods while it is healthy. */
  #stickyName = "";

  constructor(deps: ReplicasDeps) {
    this.#deps = deps;
    this.#timer = this.#schedulePoll(pollMinMs);
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    this.#timer[Symbol.dispose]();
  }

  /** Stays true once a replica was seen, since a client may hold an index from a replica that is gone. */
  serves(datacenter: string): boolean {
    return this.#isPresent && datacenter === this.#deps.datacenter;
  }

  /**
   * Picks the replica that `choose` returns, or else the next healthy one. Calls `cancel` if it turns unhealthy before
   * the result is disposed.
   */
  acquire(
    cancel: () => void,
    { isSticky }: { readonly isSticky?: true } = {},
    choose?: (healthy: () => readonly ServerInfo[]) => { readonly name: string } | undefined,
  ): (Disposable & { readonly server: ServerInfo }) | undefined {
    const [next] = this.#healthy.values();
    const chosen = choose?.(() => Array.from(this.#healthy.values(), ({ server }) => server));
    const replica =
      (chosen && this.#healthy.get(chosen.name)) ?? (isSticky && this.#healthy.get(this.#stickyName)) ?? next;
    if (replica === undefined) return undefined;

    if (isSticky === true && chosen === undefined) this.#stickyName = replica.server.name;
    const { server, cancels } = replica;
    this.#healthy.delete(server.name);
    this.#healthy.set(server.name, replica);
    cancels.add(cancel);
    return { server, [Symbol.dispose]: () => void cancels.delete(cancel) };
  }

  /** Withdraws a replica whose reply shows too old a leader contact. Returns false in that case. */
  admitReply(server: { readonly name: string }, lastContactNs: number): boolean {
    const problem = contactProblem(lastContactNs);
    if (problem !== undefined) this.withdraw(server, problem);
    return problem === undefined;
  }

  /** Stops using a replica until a poll finds it healthy. */
  withdraw({ name }: { readonly name: string }, reason: string): void {
    const replica = this.#healthy.get(name);
    if (replica === undefined) return;
    this.#healthy.delete(name);
    this.#deps.log.warn("not using read replica", { server: name, reason });
    for (const cancel of replica.cancels) cancel();
  }

  #schedulePoll(delayMs: number): Disposable {
    return this.#deps.clock.after(delayMs, () => {
      void this.#poll().then(() => {
        if (this.#isStopped) return;
        const nodeCount = this.#isPresent ? this.#deps.nodeCount() : 0;
        this.#timer = this.#schedulePoll(Math.max(pollMinMs, nodeCount * pollMsPerNode));
      });
    });
  }

  /** Never rejects. */
  async #poll(): Promise<void> {
    const { router, raftStats } = this.#deps;
    const replicas = router.servers.filter(({ nonVoter }) => nonVoter);
    for (const { server } of this.#healthy.values()) {
      if (!replicas.some(({ name }) => name === server.name)) this.withdraw(server, "it left or failed");
    }

    if (replicas.length === 0) return;
    this.#isPresent = true;
    // The voter goes first, so that writes during the poll do not look like lag.
    const voter = router.findVoter();
    const reference = voter === undefined ? undefined : await raftStats(voter).catch(() => undefined);

    await Promise.all(
      replicas.map(async (server) => {
        const problem = await raftStats(server).then((stats) => {
          // An election interrupts the voter too.
          const isOnProbation = stats.IsUnsteady && isSteady(reference) && !this.#healthy.has(server.name);
          return isOnProbation ? "it has just recovered" : lagProblem(stats, reference);
        }, messageOf);
        if (problem === undefined) this.#use(server);
        else this.withdraw(server, problem);
      }),
    );
  }

  #use(server: ServerInfo): void {
    const known = this.#healthy.get(server.name);
    if (known === undefined) this.#deps.log.info("using read replica", { server: server.name });
    this.#healthy.set(server.name, { server, cancels: known?.cancels ?? new Set() });
  }
}

function lagProblem(stats: RaftStats, voter: RaftStats | undefined): string | undefined {
  const { LastContact, LastIndex, Freshness } = stats;
  if (Freshness === "current") return undefined;
  if (Freshness !== "" && voter !== undefined && freshnessOf(voter) === "current") {
    return `it is ${Freshness}`;
  }
  const behindCount = (voter?.LastIndex ?? 0) - LastIndex;
  if (behindCount > trailingLogsMax) return `it is ${behindCount} log entries behind`;
  // "never" is no duration.
  return contactProblem(parseDuration(LastContact) ?? Infinity);
}

function contactProblem(lastContactNs: number): string | undefined {
  return lastContactNs > lastContactMaxMs * millisecondNs ? "it has no contact with the leader" : undefined;
}
