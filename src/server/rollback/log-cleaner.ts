/**
 * Removes the commands that keep older servers out from the logs of all servers, once their features are unused.
 * This needs a reason: `operator rollback check` has asked for it, or an older server waits.
 *
 * Any peer may lead later and send its own log. So the leader requests the compaction through the log, and clears
 * the markers only when every peer reports it. The request stays in the state, for servers that return with an old log.
 * Each feature level is cleared on its own, so the use of older features does not keep a newer release out.
 */
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { messageOf } from "../../lib/errors.ts";
import { serversFormQuorum } from "../../ports/consensus.ts";
import {
  compactionRequest,
  compactionResult,
  featuresInLog,
  lastUseIndex,
  replayLevels,
  requestedCompactionIndex,
  type MetadataWrite,
} from "../../state/cluster/log-use.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import type { SurveyedServer } from "../../wire/structs/quorum.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import { compactingPeers, compactionProblem, liveServersBelow, quietMs } from "./obstacles.ts";

export interface LogCleanerDeps extends Pick<
  RootContext,
  "consensus" | "store" | "pool" | "clock" | "log" | "rollbackRequests"
> {
  readonly survey: () => Promise<readonly SurveyedServer[]>;
}

/** Runs on every server, until disposed. */
export function runLogCleaner(deps: LogCleanerDeps): Disposable {
  const cleaner = new LogCleaner(deps);
  const routine = leaderController(deps, {
    intervalMs: 1_000,
    settle: () => cleaner.step(),
    failed: (error) => deps.log.warn("failed to compact the log", { error: messageOf(error) }),
  });
  routine.start();
  return { [Symbol.dispose]: () => routine.stop() };
}

/** A span of one term in which no command of a feature level, or of a higher one, was applied. */
interface QuietPeriod {
  readonly term: number;
  readonly usedIndex: number;
  readonly startMs: number;
  /** Only a request of this period is known to follow the deletion of the features' last rows. */
  requestIndex?: number;
}

class LogCleaner {
  readonly #deps: LogCleanerDeps;
  /** By feature level. */
  readonly #periods = new Map<number, QuietPeriod>();

  constructor(deps: LogCleanerDeps) {
    this.#deps = deps;
  }

  async step(): Promise<void> {
    const { consensus, store, pool, clock, rollbackRequests } = this.#deps;
    const features = featuresInLog(store);
    if (features.length === 0 || consensus.status().role !== "leader") {
      if (serversFormQuorum(consensus.status())) await this.#compact(requestedCompactionIndex(store));
      return;
    }
    const nowMs = clock.monotonicMs();
    for (const level of new Set(features.map((one) => replayLevels[one]))) {
      const period = this.#currentPeriod(level);
      if (nowMs < period.startMs + quietMs || compactionProblem(this.#deps, level) !== undefined) continue;
      const ofLevel = features.filter((one) => replayLevels[one] === level);
      if (period.requestIndex === requestedCompactionIndex(store, ofLevel)) {
        await this.#complete(level, period.requestIndex);
      } else if (rollbackRequests.take(level, nowMs) || liveServersBelow(pool, level).length > 0) {
        for (const feature of ofLevel) await this.#write(compactionRequest(feature));
        period.requestIndex = requestedCompactionIndex(store, ofLevel);
      }
    }
  }

  #currentPeriod(level: number): QuietPeriod {
    const { consensus, store, clock } = this.#deps;
    const { term } = consensus.status();
    const usedIndex = lastUseIndex(store, level);
    const known = this.#periods.get(level);
    if (known?.term === term && known.usedIndex === usedIndex) return known;
    const period = { term, usedIndex, startMs: clock.monotonicMs() };
    this.#periods.set(level, period);
    return period;
  }

  /** The leader compacts last, so that no follower needs a snapshot to catch up. */
  async #complete(level: number, index: number): Promise<void> {
    const { consensus, survey, log } = this.#deps;
    const done = (await survey()).filter(({ Report }) => (Report?.CompactedIndex ?? 0) >= index);
    const followers = compactingPeers(this.#deps, level).filter(
      ({ id }) => id !== consensus.status().leaderId,
    );
    if (!followers.every(({ id }) => done.some(({ ID }) => ID === id))) return;
    if (!this.#isCompacted(index)) return this.#compact(index);
    await this.#write(compactionResult(level, index));
    log.info("removed the commands that older servers cannot replay from all logs", {
      index,
      feature_level: level,
    });
  }

  async #compact(index: number): Promise<void> {
    const { consensus } = this.#deps;
    if (index === 0 || this.#isCompacted(index) || index > consensus.status().appliedIndex) return;
    await consensus.compactLog?.(index);
  }

  #isCompacted(index: number): boolean {
    return (this.#deps.consensus.status().compactedIndex ?? 0) >= index;
  }

  async #write(entry: MetadataWrite): Promise<void> {
    const request = SystemMetadataRequest.make({ Op: "upsert", Entry: SystemMetadataEntry.make(entry) });
    await propose(this.#deps.consensus, systemMetadataCommand, request);
  }
}
