/**
 * Removes the commands that keep older servers out from the logs of all servers, once their features are unused.
 *
 * Any peer may lead later and send its own log. So the leader requests the compaction through the log, and clears
 * the markers only when every peer reports it. The request stays in the state, for servers that return with an old log.
 */
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { messageOf } from "../../lib/errors.ts";
import {
  appliedFeatures,
  compactionRequest,
  compactionResult,
  featuresInLog,
  requestedCompactionIndex,
  type MetadataWrite,
} from "../../state/cluster/log-use.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import type { SurveyedServer } from "../../wire/structs/quorum.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import { compactingPeers, compactionProblem, quietMs, serversUnableToReplay } from "./obstacles.ts";

/** Minimum interval between compactions for which no server waits. */
const pauseMinMs = 60_000;
/** Stretches that interval, so that snapshots of a large state take at most 1 % of the time. */
const pauseFactor = 100;

export interface LogCleanerDeps extends Pick<RootContext, "consensus" | "store" | "pool" | "clock" | "log"> {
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

/** A span of one term in which no command of the features was applied. */
interface QuietPeriod {
  readonly term: number;
  readonly lastUseIndex: number;
  readonly startMs: number;
  /** Only a request of this period is known to follow the deletion of the features' last rows. */
  requestIndex?: number;
}

class LogCleaner {
  readonly #deps: LogCleanerDeps;
  #period: QuietPeriod | undefined;
  #pausedUntilMs = -Infinity;

  constructor(deps: LogCleanerDeps) {
    this.#deps = deps;
  }

  async step(): Promise<void> {
    const { consensus, store, pool, clock } = this.#deps;
    const features = featuresInLog(store);
    if (features.length === 0 || consensus.status().role !== "leader") return this.#compact();
    const period = this.#currentPeriod();
    if (compactionProblem(this.#deps) !== undefined) return;
    if (period.requestIndex === requestedCompactionIndex(store)) return this.#complete(period.requestIndex);
    const nowMs = clock.monotonicMs();
    if (nowMs < period.startMs + quietMs) return;
    if (nowMs < this.#pausedUntilMs && serversUnableToReplay(pool).length === 0) return;
    this.#pausedUntilMs = nowMs + pauseMinMs;
    for (const feature of features) await this.#write(compactionRequest(feature));
    period.requestIndex = requestedCompactionIndex(store);
  }

  #currentPeriod(): QuietPeriod {
    const { consensus, store, clock } = this.#deps;
    const [{ term }, { lastIndex }] = [consensus.status(), appliedFeatures.read(store)];
    if (this.#period?.term !== term || this.#period.lastUseIndex !== lastIndex)
      this.#period = { term, lastUseIndex: lastIndex, startMs: clock.monotonicMs() };
    return this.#period;
  }

  /** The leader compacts last, so that no follower needs a snapshot to catch up. */
  async #complete(index: number): Promise<void> {
    const { consensus, survey, log } = this.#deps;
    const done = (await survey()).filter(({ Report }) => (Report?.CompactedIndex ?? 0) >= index);
    const followers = compactingPeers(this.#deps).filter(({ id }) => id !== consensus.status().leaderId);
    if (!followers.every(({ id }) => done.some(({ ID }) => ID === id))) return;
    if (!this.#isCompacted(index)) return this.#compact();
    await this.#write(compactionResult(index));
    log.info("removed the commands that older servers cannot replay from all logs", { index });
  }

  async #compact(): Promise<void> {
    const { consensus, store, clock } = this.#deps;
    const index = requestedCompactionIndex(store);
    if (index === 0 || this.#isCompacted(index) || index > consensus.status().appliedIndex) return;
    const startMs = clock.monotonicMs();
    await consensus.compactLog?.(index);
    this.#pausedUntilMs = startMs + Math.max(pauseMinMs, (clock.monotonicMs() - startMs) * pauseFactor);
  }

  #isCompacted(index: number): boolean {
    return (this.#deps.consensus.status().compactedIndex ?? 0) >= index;
  }

  async #write(entry: MetadataWrite): Promise<void> {
    const request = SystemMetadataRequest.make({ Op: "upsert", Entry: SystemMetadataEntry.make(entry) });
    await propose(this.#deps.consensus, systemMetadataCommand, request);
  }
}
