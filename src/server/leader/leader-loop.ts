/**
 * The leader loop.
 *
 * It waits for a Raft barrier, establishes leadership (session timers, autopilot), then reconciles the catalog and Raft
 * configuration with gossip: all members at first and every minute, and each one as it changes. A leader that cannot
 * establish leadership transfers it. Source: Consul's leader loop.
 */
import { backoffMs } from "../../lib/async/backoff.ts";
import { every } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { MemberPool } from "../../ports/members.ts";
import type { Meter, Metrics } from "../../lib/metrics.ts";
import { TombstoneRequest } from "../../wire/kv/structs.ts";
import { tombstoneCommand } from "../../fsm/kv/commands.ts";
import { propose, type GatedConsensus } from "../../fsm/propose.ts";
import { ReconcileQueue } from "./reconcile-queue.ts";
import type { Reconciler } from "./reconciler.ts";

const reconcileIntervalMs = 60_000;
/** Interval of the `server.isLeader` gauge. */
const reportIntervalMs = 10_000;
/** Initial backoff after an incomplete reconciliation; it doubles each time. */
const retryMinMs = 1_000;
const barrierRetryMs = 1_000;
const busyRetryMs = 1_000;
/** Retry delay if leadership could be neither established nor transferred. */
const establishRetryMs = 5_000;
const transferAttemptsMax = 3;

export interface LeaderLoopDeps {
  readonly consensus: GatedConsensus;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly pool: MemberPool;
  readonly reconciler: Pick<Reconciler, "reconcile" | "reconcileAll">;
  /** Broadcasts the new leader to the pool, which triggers anti-entropy on agents. */
  announce(): void;
  /** Starts the leader's routines. The replicated state is up to date at this point. */
  establish(): Promise<void>;
  /** Stops the leader's routines. Safe to call without `establish`. */
  revoke(): void;
  /** Calls back whenever a snapshot has replaced the whole state. */
  onReplaced(listener: () => void): Disposable;
}

/** Runs the leader loop whenever this server is the leader, until disposed. */
export function runLeaderLoop(deps: LeaderLoopDeps): Disposable {
  let leadership: LeaderTerm | undefined;
  const report = (): void => deps.metrics.gauge("server.isLeader", leadership === undefined ? 0 : 1);
  const listening = deps.consensus.onLeadership((leading, term) => {
    if (!leading && leadership !== undefined) deps.log.info("cluster leadership lost");
    leadership?.end();
    leadership = leading ? new LeaderTerm(deps, term) : undefined;
    report();
  });
  report();
  const reporting = every(deps.clock, reportIntervalMs, report);
  return {
    [Symbol.dispose]: () => {
      listening[Symbol.dispose]();
      reporting[Symbol.dispose]();
      leadership?.end();
    },
  };
}

/** The state of one period of leadership. */
class LeaderTerm {
  readonly #deps: LeaderLoopDeps;
  readonly #queue = new ReconcileQueue();
  readonly #listening: readonly Disposable[];
  #timer: Disposable | undefined;
  #established = false;
  #establishedMs = 0;
  /** Counts snapshot restores. */
  #replacements = 0;
  /** Agents must still be notified of a restore, which may have dropped their services. */
  #mustAnnounce = false;
  #failures = 0;
  /** Serializes reconciliation, so that two states of a member are never handled concurrently. */
  #busy = false;
  #ended = false;

  constructor(deps: LeaderLoopDeps, term: number) {
    this.#deps = deps;
    deps.log.info("cluster leadership acquired", { term });
    deps.announce();
    const members = deps.pool.onMember(({ kind, member }) => {
      this.#queue.add({ member, reaped: kind === "reap" });
      if (this.#established && !this.#busy) void this.#drain();
    });
    this.#listening = [members, deps.onReplaced(() => this.#restart())];
    void this.#round();
  }

  end(): void {
    this.#ended = true;
    for (const listening of this.#listening) listening[Symbol.dispose]();
    this.#timer?.[Symbol.dispose]();
    this.#deps.revoke();
  }

  /** Re-establishes leadership after a restore, since the running routines refer to the old state. */
  #restart(): void {
    this.#replacements += 1;
    this.#mustAnnounce = true;
    this.#established = false;
    this.#deps.revoke();
    this.#scheduleRound(0);
  }

  /** Ensures that leadership is established, then reconciles all members. */
  async #round(): Promise<void> {
    this.#busy = true;
    const ready = (await this.#caughtUp()) && (await this.#establish());
    if (ready) {
      const leaderForMs = this.#deps.clock.monotonicMs() - this.#establishedMs;
      const succeeded = await this.#deps.reconciler.reconcileAll(leaderForMs);
      this.#failures = succeeded ? 0 : this.#failures + 1;
      // Announce only now: agents cannot register until the restored nodes have their current IDs.
      if (this.#mustAnnounce && this.#established) {
        this.#mustAnnounce = false;
        this.#deps.announce();
      }
      this.#scheduleRound(this.#pauseMs());
    }
    this.#busy = false;
    if (ready) await this.#drain();
  }

  #pauseMs(): number {
    if (!this.#established) return 0;
    if (this.#failures === 0) return reconcileIntervalMs;
    return backoffMs({ firstMs: retryMinMs, maxMs: reconcileIntervalMs }, this.#failures - 1);
  }

  /** Applies all earlier entries before session timers start, so that destroyed sessions get none. */
  async #caughtUp(): Promise<boolean> {
    const { consensus, clock, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    try {
      await consensus.barrier();
    } catch (error) {
      this.#failed("failed to wait for barrier", error);
      this.#scheduleRound(barrierRetryMs);
      return false;
    }
    metrics.timer("leader.barrier", clock.monotonicMs() - startMs);
    return !this.#ended;
  }

  async #establish(): Promise<boolean> {
    if (this.#established) return true;
    const { establish, revoke } = this.#deps;
    const replacements = this.#replacements;
    try {
      await establish();
    } catch (error) {
      this.#failed("failed to establish leadership", error);
      if (this.#ended) return false;
      revoke();
      await this.#transferLeadership();
      this.#scheduleRound(establishRetryMs);
      return false;
    }
    // If leadership was lost or the state restored meanwhile, stop what was just started.
    this.#established = !this.#ended && replacements === this.#replacements;
    if (!this.#established) revoke();
    this.#establishedMs = this.#deps.clock.monotonicMs();
    return this.#established;
  }

  async #transferLeadership(): Promise<void> {
    for (let attempt = 0; attempt < transferAttemptsMax && !this.#ended; attempt += 1) {
      try {
        await this.#deps.consensus.transferLeadership();
        return;
      } catch (error) {
        this.#failed("failed to transfer leadership", error);
      }
    }
  }

  /** Reconciles the queued members. */
  async #drain(): Promise<void> {
    this.#busy = true;
    for (let target = this.#queue.next(); target !== undefined; target = this.#queue.next()) {
      if (this.#ended) return;
      if (await this.#deps.reconciler.reconcile(target)) continue;
      this.#failures = Math.max(1, this.#failures);
      this.#scheduleRound(this.#pauseMs());
    }
    this.#busy = false;
    // A full reconciliation covers members dropped from the queue.
    if (this.#queue.takeOverflow()) await this.#round();
  }

  /** Schedules the next round, replacing any scheduled one. */
  #scheduleRound(delayMs: number): void {
    if (this.#ended) return;
    this.#timer?.[Symbol.dispose]();
    this.#timer = this.#deps.clock.after(delayMs, () => {
      if (this.#busy) this.#scheduleRound(busyRetryMs);
      else void this.#round();
    });
  }

  #failed(what: string, error: unknown): void {
    if (this.#ended) return;
    this.#deps.log.error(what, { error: messageOf(error) });
  }
}

/** Reaps tombstones up to and including `index` on all servers. */
export async function reapTombstones(
  consensus: GatedConsensus,
  { log, clock, metrics }: Meter & { readonly log: Log },
  index: number,
): Promise<void> {
  const startMs = clock.monotonicMs();
  try {
    const body = TombstoneRequest.make({ Op: "reap", ReapIndex: index });
    await propose(consensus, tombstoneCommand, body);
  } catch (error) {
    log.error("failed to reap tombstones", { index, error: String(error) });
  }
  metrics.timer("leader.reapTombstones", clock.monotonicMs() - startMs);
}
