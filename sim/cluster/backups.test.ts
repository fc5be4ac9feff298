import { expect, test } from "bun:test";
import { runSeedsUntil } from "../../test/support/seed.ts";
import { runClusterSeed, type ClusterMutation } from "./run.ts";

/** Keeps the runs short. `npm run sim -- cluster --backups` has many more faults. */
const plan: NonNullable<ClusterMutation["plan"]> = (drawn) => ({
  ...drawn,
  durationMs: 4_000,
  kvClientCount: 1,
});

test("backups equal the state at their index", () => {
  runSeedsUntil(["two backups"], (seed) => {
    const verdict = runClusterSeed(seed, { brief: true, hasBackups: true, mutation: { plan } });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    return [verdict.backupCount > 1 && "two backups"];
  });
}, 600_000);

test("a snapshot that lacks the latest writes is caught", () => {
  const machine: ClusterMutation["machine"] = (_host, real) => {
    const initial = [...real.snapshot()];
    return {
      apply: (index, command, decoded) => real.apply(index, command, decoded),
      decode: (command) => real.decode(command),
      load: () => real.load(),
      snapshot: () => initial,
    };
  };
  const mutation: ClusterMutation = {
    machine,
    plan: (drawn) => ({ ...plan(drawn), snapshotThreshold: 16_384 }),
  };
  runSeedsUntil(["backup:"], (seed) => [
    runClusterSeed(seed, { brief: true, hasBackups: true, mutation }).failure,
  ]);
}, 600_000);
