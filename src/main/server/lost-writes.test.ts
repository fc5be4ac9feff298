import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { basename, join } from "node:path";
import { logIndex, term } from "../../domain/log-index.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { ConsensusStatus } from "../../ports/consensus.ts";
import { MemoryLogStore } from "../../raft/node/memory-log-store.ts";
import { MemorySnapshotStore } from "../../raft/node/memory-snapshot-store.ts";
import { openTempDirectory } from "../../runtime/data/scratch-folder.ts";
import { listLostWrites } from "../../runtime/raft-store/lost-writes.ts";
import { StateStore } from "../../state/store/store.ts";
import { withCommitWatch } from "./lost-writes.ts";
import type { ServerDeps } from "./server-deps.ts";

/** Metadata of a snapshot whose terms, from 2 on, end at the given indexes. */
function metadataOf(...ends: readonly number[]) {
  return {
    index: logIndex(ends.at(-1)!),
    term: term(ends.length + 1),
    configuration: { servers: [] },
    configurationIndex: logIndex(1),
    checksums: ends.map((Index, at) => ({ Term: at + 2, First: (ends[at - 1] ?? 0) + 1, Index, Sum: Index })),
  };
}

function serverIn(dataDir: string, status?: ConsensusStatus) {
  const clock = new ManualClock();
  const stores = { store: new MemoryLogStore(), snapshots: new MemorySnapshotStore(clock) };
  const deps = { config: { dataDir }, clock, log: silentLog } as unknown as ServerDeps;
  const watch = () => withCommitWatch(deps, stores, { status: () => status, machineOf: stateMachine });
  return { stores, watch };
}

test("a server whose commit marker fails to open starts with the plain stores", () => {
  using folder = openTempDirectory("lost-writes-");
  const { stores, watch } = serverIn(join(folder.path, "absent"));

  expect(watch()).toBe(stores);
});

test("any other failure in setting up the commit watch stops the start", () => {
  using folder = openTempDirectory("lost-writes-");
  mkdirSync(join(folder.path, "raft"));
  const { stores, watch } = serverIn(folder.path);
  Object.defineProperty(stores.store, "integrity", {
    get: () => {
      throw new Error("a bug");
    },
  });

  expect(watch).toThrow("a bug");
});

test.each([
  { leaderHad: 50, expected: [] },
  { leaderHad: 40, expected: ["entries-41-to-50-term-2.snap"] },
])(
  "after a recovery at index 50, the snapshot of a leader that had $leaderHad entries saves $expected",
  async ({ leaderHad, expected }) => {
    using folder = openTempDirectory("lost-writes-");
    const dataDir = folder.path;
    const raft = join(dataDir, "raft");
    mkdirSync(raft);
    const { stores, watch } = serverIn(dataDir);
    await stores.snapshots.write(metadataOf(50), stateMachine(new StateStore()).snapshot());
    const watched = watch();
    await watched.snapshots.write(metadataOf(leaderHad, 90), stateMachine(new StateStore()).snapshot());
    await watched.store.close();
    expect<unknown>((await listLostWrites(raft)).map((path) => basename(path))).toEqual(expected);
  },
);

test("a snapshot of entries that the server has applied saves nothing", async () => {
  using folder = openTempDirectory("lost-writes-");
  const raft = join(folder.path, "raft");
  mkdirSync(raft);
  const status = { appliedIndex: logIndex(90), servers: [] } as unknown as ConsensusStatus;
  const { stores, watch } = serverIn(folder.path, status);
  await stores.snapshots.write(metadataOf(50), stateMachine(new StateStore()).snapshot());

  const watched = watch();
  await watched.snapshots.write(metadataOf(40, 90), stateMachine(new StateStore()).snapshot());
  await watched.store.close();

  expect(await listLostWrites(raft)).toEqual([]);
});
