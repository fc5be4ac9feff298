/** Tracks the log commands that this server has skipped, and hands its leadership to a server that has skipped none. */
import { every } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { Consensus } from "../../ports/consensus.ts";
import { defaultAutopilotConfig } from "../../state/cluster/autopilot.ts";
import type { SurveyedServer } from "../../wire/structs/quorum.ts";
import { clusterFacts, voterProblem } from "./cluster-facts.ts";

const handOverIntervalMs = 5_000;
/** Long, because writes wait during each attempt. */
const failureBackoffMs = 60_000;

/** The file that keeps the gaps once a snapshot has replaced their entries. */
interface GapFile {
  read(): Promise<string | undefined>;
  write(text: string): Promise<void>;
}

export class SkippedCommands {
  readonly #file: GapFile | undefined;
  readonly #log: Log;
  readonly #stored: Promise<string | undefined> | undefined;
  /** Index of the first skipped command, by type. */
  readonly #firstIndexes = new Map<number, number>();

  constructor(file: GapFile | undefined, log: Log) {
    this.#file = file;
    this.#log = log;
    // Before the replay of the log can overwrite it.
    this.#stored = file?.read().catch((error: unknown) => this.#warn(error));
  }

  get types(): readonly number[] {
    return [...this.#firstIndexes.keys()].sort((a, b) => a - b);
  }

  /** Loads the gaps of the snapshot from which the server has started. Later entries are applied again. */
  async load(snapshotIndex: number): Promise<void> {
    const text = (await this.#stored) ?? "";
    for (const [, type, index] of text.matchAll(/(\d+):(\d+)/gu)) {
      if (Number(index) <= snapshotIndex) this.#firstIndexes.set(Number(type), Number(index));
    }
    if (text !== "") this.#store();
  }

  add(type: number, index: number): void {
    if (this.#firstIndexes.has(type)) return;
    this.#firstIndexes.set(type, index);
    this.#store();
  }

  /** Forgets the gaps, after a leader's snapshot or a restore has replaced the state. */
  clear(): void {
    if (this.#firstIndexes.size === 0) return;
    this.#firstIndexes.clear();
    this.#store();
  }

  #store(): void {
    const text = [...this.#firstIndexes].map(([type, index]) => `${type}:${index}`).join(" ");
    this.#file?.write(text).catch((error: unknown) => this.#warn(error));
  }

  #warn(error: unknown): undefined {
    this.#log.warn("failed to use raft/skipped-commands", { error: messageOf(error) });
  }
}

export interface HandOverDeps {
  readonly consensus: Pick<Consensus, "status" | "transferLeadership">;
  readonly skipped: Pick<SkippedCommands, "types">;
  readonly clock: Clock;
  readonly log: Log;
  survey(): Promise<readonly SurveyedServer[]>;
}

/** Runs until disposed. Without such a successor, this server keeps leading. */
export function handOverWhileIncomplete({
  consensus,
  skipped,
  clock,
  log,
  survey,
}: HandOverDeps): Disposable {
  let attempt = 0;
  let nextMs = -Infinity;
  const handOver = async (): Promise<void> => {
    const successors = completeVoters(await survey());
    // In turns, so that one that fails each time blocks no other.
    const successor = successors[attempt % successors.length];
    if (successor === undefined) return;

    attempt += 1;
    log.warn("transferring leadership to a server that has skipped no log command", { to: successor.Name });
    await consensus.transferLeadership(successor.ID);
  };

  return every(clock, handOverIntervalMs, () => {
    if (skipped.types.length === 0 || clock.monotonicMs() < nextMs) return;
    if (consensus.status().role !== "leader") return;

    nextMs = Infinity;
    handOver().then(
      () => {
        nextMs = -Infinity;
      },
      (error: unknown) => {
        nextMs = clock.monotonicMs() + failureBackoffMs;
        log.warn("failed to transfer leadership", { error: messageOf(error) });
      },
    );
  });
}

/** Returns the healthy voters without a gap. Consul halts at a command that it does not know, so it has none. */
function completeVoters(servers: readonly SurveyedServer[]): readonly SurveyedServer[] {
  const { leader, voters } = clusterFacts(servers);
  if (leader === undefined) return [];

  // The reports are not simultaneous, so some lag is normal.
  const index = leader.Report.LastIndex - defaultAutopilotConfig.MaxTrailingLogs;
  return voters.filter(
    (one) =>
      one !== leader &&
      (one.Report?.SkippedCommands ?? []).length === 0 &&
      one.Report?.Stop === "" &&
      voterProblem(one, leader, index) === undefined,
  );
}
