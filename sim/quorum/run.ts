/** Runs one seed of a quorum scenario. */
import { Violation } from "../raft/violation.ts";
import { playRecovery } from "./recovery.ts";
import { playRestarts } from "./restarts.ts";
import { QuorumWorld } from "./world.ts";

export const scenarios = { restarts: playRestarts, recovery: playRecovery } as const;

export interface QuorumVerdict {
  readonly failure: string | undefined;
  readonly acknowledgedCount: number;
  /** Number of lost servers that returned and stopped themselves. */
  readonly excludedCount: number;
}

/** `isUnguarded` runs the scenario without the feature, to show that the checks detect its absence. */
export function runQuorumSeed(
  scenario: keyof typeof scenarios,
  seed: number,
  options: { readonly isUnguarded?: boolean; readonly log?: (line: string) => void } = {},
): QuorumVerdict {
  const world = new QuorumWorld(seed, options.log);
  let failure: string | undefined;
  try {
    scenarios[scenario](world, options.isUnguarded);
  } catch (error) {
    failure = error instanceof Violation || !(error instanceof Error) ? String(error) : error.stack;
  }
  for (const host of world.hosts) host.crash(false);
  return { failure, acknowledgedCount: world.acknowledged.length, excludedCount: world.excluded.size };
}
