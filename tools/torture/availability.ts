/** The run of `--federation on`: freezes random servers of two datacenters, and checks that reads stay available. */
import { mkdirSync } from "node:fs";
import { checkAvailability, delayMsOf } from "../../sim/histories/availability.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { Federation } from "./federation.ts";

const shownMax = 5;

export interface AvailabilityOptions {
  readonly seed: number;
  readonly seconds: number;
  readonly rounds: number;
  readonly program: string | undefined;
  /** Receives the agents' logs. */
  readonly folder: string;
  readonly signal: AbortSignal;
  say(line: string): void;
}

/** Returns true if every read met its bound. Rejects if the servers do not recover. */
export async function tortureAvailability(options: AvailabilityOptions): Promise<boolean> {
  const { seconds, rounds, folder, signal, say } = options;
  const rng = seededRng(options.seed);
  mkdirSync(folder, { recursive: true });
  await using federation = new Federation(options.program);
  using _ = { [Symbol.dispose]: () => federation.keepOutput(folder) };
  await federation.prepare();
  const endMs = performance.now() + seconds * 1_000;
  let violationCount = 0;
  for (let round = 0; round < rounds && performance.now() < endMs && !signal.aborted; round += 1) {
    const datacenter = round % 2 === 0 ? "dc1" : "dc2";
    const rank = rng.chance(1, 2) ? 0 : 1 + rng.below(2);
    const durationMs = 500 + rng.below(10_000);
    // At the higher rate, the agent sends to the leader directly.
    const readIntervalMs = rng.chance(1, 2) ? 100 : 400;
    const { reads, outages } = await federation.freeze({ datacenter, rank, durationMs, readIntervalMs });
    const delayMs = Math.round(Math.max(...reads.map((read) => delayMsOf(read, outages))));
    say(
      `froze ${rank === 0 ? "the leader" : "a follower"} of ${datacenter} for ${durationMs} ms: ` +
        `${reads.length} reads, the longest ${delayMs} ms beyond an election`,
    );
    const violations = checkAvailability(reads, outages);
    for (const text of violations.slice(0, shownMax)) say(`VIOLATION ${text}`);
    violationCount += violations.length;
  }
  say(`${violationCount === 0 ? "good" : "BAD"}: ${violationCount} violations; the logs are in ${folder}`);
  return violationCount === 0;
}
