import { expect, test } from "bun:test";
import { runClusterSeed } from "./run.ts";

/** Code changes can alter what a seed does: if a fault or a repair goes missing, pick another seed that has it. */
const seeds = [8, 14, 51];

test(`seeds ${seeds.join(", ")} lose nothing to storage faults, and repair them`, () => {
  const verdicts = seeds.map((seed) => runClusterSeed(seed, { brief: true, hasStorageFaults: true }));
  expect(verdicts.map(({ failure }) => failure)).toEqual(seeds.map(() => undefined));
  const faults = verdicts.flatMap((verdict) => Object.keys(verdict.faults)).join();
  for (const kind of ["in the log", "in a snapshot", "wipe", "loss of a majority", "failed sync", "exit"])
    expect(faults).toContain(kind);
  const events = verdicts.flatMap(({ damage }) => Object.keys(damage)).join();
  for (const event of ["read of the log", "read of a snapshot", "log rewritten", "set aside at a start"])
    expect(events).toContain(event);
}, 600_000);
