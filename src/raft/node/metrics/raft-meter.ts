/** Measures a node's log, load and followers under the names of hashicorp/raft 1.5. It has no timer of its own. */
import type { Meter } from "../../../lib/metrics.ts";
import type { RaftCore } from "../../core/core.ts";
import type { LogCommit } from "../log-store.ts";
import { AppendTimes } from "./append-times.ts";
import { BusyTime } from "./busy-time.ts";

const sampleMs = 1_000;

interface RaftMeterDeps extends Meter {
  readonly core: Pick<RaftCore, "status">;
}

export class RaftMeter {
  /** Steps of the core and writes of the log, which Consul's main Raft goroutine does in turn. */
  readonly main: BusyTime;
  readonly fsm: BusyTime;
  readonly #deps: RaftMeterDeps;
  readonly #appendTimes = new AppendTimes();
  #sampledMs: number;

  constructor(deps: RaftMeterDeps) {
    this.#deps = deps;
    this.main = new BusyTime(deps.clock);
    this.fsm = new BusyTime(deps.clock);
    this.#sampledMs = deps.clock.monotonicMs();
  }

  /** Records a durable commit. Dashboards know these figures of the log store by BoltDB's name. */
  stored({ changes }: LogCommit, startMs: number): void {
    const { clock, metrics } = this.#deps;
    let count = 0;
    for (const { entries } of changes) {
      if (entries[0] !== undefined) this.#appendTimes.add(entries[0].index, startMs);
      count += entries.length;
    }
    if (count === 0) return;
    const tookMs = clock.monotonicMs() - startMs;
    metrics.timer("raft.boltdb.storeLogs", tookMs);
    metrics.timer("raft.boltdb.logsPerBatch", count);
    if (tookMs > 0) metrics.timer("raft.boltdb.writeCapacity", (count * 1_000) / tookMs);
  }

  /** Reports the periodic metrics, at most once a second. */
  sample(): void {
    const { clock, core, metrics } = this.#deps;
    const nowMs = clock.monotonicMs();
    const periodMs = nowMs - this.#sampledMs;
    if (periodMs < sampleMs) return;
    this.#sampledMs = nowMs;

    metrics.timer("raft.thread.main.saturation", this.main.takeMs(nowMs) / periodMs);
    metrics.timer("raft.thread.fsm.saturation", this.fsm.takeMs(nowMs) / periodMs);

    const { role, followers, firstIndex, lastIndex } = core.status();
    for (const { suffrage, lastContactMs } of followers) {
      if (suffrage === "voter" && lastContactMs !== undefined) {
        metrics.timer("raft.leader.lastContact", nowMs - lastContactMs);
      }
    }

    const oldestMs = firstIndex > lastIndex ? nowMs : this.#appendTimes.trimTo(firstIndex);
    if (role === "leader" && oldestMs !== undefined) {
      metrics.gauge("raft.leader.oldestLogAge", nowMs - oldestMs);
    } else metrics.removeGauge?.("raft.leader.oldestLogAge", []);
  }
}
