import { expect, setDefaultTimeout, test } from "bun:test";
import { defaultRules } from "../../../src/raft/core/rules.ts";
import { runSeedsUntil } from "../../../test/support/seed.ts";
import { cells, runRecoverySeed } from "./run.ts";
import { allSteps, dropStep } from "./steps.ts";

setDefaultTimeout(600_000);

/** Returns the seed that takes a cell in the given turn. */
function seedOf(cell: string, turn: number): number {
  return turn * cells.length + cells.findIndex(({ name }) => name === cell);
}

/** Runs seeds of a cell, which must pass, until they have shown the event. Returns all that they have shown. */
function runUntil(cell: string, event: string): string[] {
  const seen: string[] = [];
  runSeedsUntil([event], (turn) => {
    const { failure, hit, events } = runRecoverySeed(seedOf(cell, turn));
    expect(failure, `seed ${seedOf(cell, turn)}`).toBeUndefined();
    seen.push(...hit, ...events);
    return seen;
  });
  return seen;
}

test("every recovery and every step is interrupted, and no write is lost", () => {
  const seen = [
    ...runUntil("foreign-backup/snapshot-dropping", dropStep),
    ...runUntil("index-raise/backup-stored", "remedy"),
    ...runUntil("own-backup/backup-decoding", "early election"),
    ...runUntil("paused-restore/snapshot-sending", "paused-restore"),
    ...runUntil("paused-raise/snapshot-sending", "paused-raise"),
  ];
  const parts = (): string[] => seen.flatMap((cell) => cell.split("/"));

  for (const { name, recovery, step } of cells) {
    if (!parts().includes(recovery.name) || !parts().includes(step)) seen.push(...runUntil(name, name));
  }
  expect(allSteps.filter((step) => !parts().includes(step))).toEqual([]);
});

test.each([
  {
    bug: "overlooks that its snapshot contradicts the leader",
    rules: { areContradictory: () => false },
    cell: "foreign-backup/backup-stored",
    failure: "which it has not stored",
  },
  {
    bug: "installs a snapshot after its sender's term",
    rules: { mayInstallSnapshot: () => true },
    cell: "foreign-backup/snapshot-dropping",
    failure: /which it had acknowledged|invalid message .* message=installSnapshot/u,
  },
  {
    bug: "starts from a snapshot that it was about to drop",
    rules: { isAbandoned: () => false },
    cell: "foreign-backup/snapshot-dropping",
    failure: "which it had acknowledged",
  },
  {
    bug: "responds before its disk has synced",
    rules: { replyWaitsForDisk: () => false },
    cell: "catch-up/snapshot-stored",
    failure: "which it has not stored",
  },
])("finds a server that $bug", ({ rules, cell, failure }) => {
  const raftRules = { ...defaultRules, ...rules };
  runSeedsUntil([failure], (turn) => [
    runRecoverySeed(seedOf(cell, turn), { raftRules, hasDefaultTiming: false }).failure,
  ]);
});
