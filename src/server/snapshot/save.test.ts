import { expect, spyOn, test } from "bun:test";
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";
import { kvs } from "../../state/kv/tables.ts";
import { StateStore } from "../../state/store/store.ts";
import { readFullArchive } from "../../wire/snapshot/testing/whole-archive.ts";
import { concurrentSavesMax } from "./save-slots.ts";
import { asRoot, snapshotsOf, worldWithKeys, revokeRoot } from "./testing/kit.ts";

const emptyState = stateMachine(new StateStore()).snapshot();

async function withAllSlotsTaken() {
  const world = await worldWithKeys(2);
  const snapshots = snapshotsOf(world);
  const held = await Promise.all(Array.from({ length: concurrentSavesMax }, () => snapshots.save(asRoot)));
  return { world, snapshots, archive: held[0]!.archive };
}

test.each([
  [2, 1],
  [50, 2],
])(
  "%d large keys are compressed %d times, to the announced size and the state at the call",
  async (count, passes) => {
    const world = await worldWithKeys(count);
    const tools = { ...archiveTools };
    const gzip = spyOn(tools, "gzip");
    const { archive } = await snapshotsOf(world, { tools }).save(asRoot);

    await world.context.consensus.restore(emptyState);
    world.clock.advance(5_000);
    const bytes = await collectBytes(archive);

    const restored = new StateStore();
    stateMachine(restored).restore((await readFullArchive(tools, bytes)).state);
    expect([
      archive.sizeBytes,
      kvs.all(restored).length,
      gzip.mock.calls.filter(([pieces]) => !Array.isArray(pieces)).length,
    ]).toEqual([bytes.length, count, passes]);
  },
);

test.each(["is read", "is disposed"])("a further save waits until an archive %s", async (end) => {
  const { world, snapshots, archive } = await withAllSlotsTaken();
  const capture = spyOn(world.context.consensus, "snapshot");
  const waiting = snapshots.save(asRoot);
  await world.clock.pass(1_000);
  expect(capture).not.toHaveBeenCalled();

  if (end === "is read") await collectBytes(archive);
  else archive[Symbol.dispose]();

  await waiting;
  expect(capture).toHaveBeenCalledTimes(1);
});

test("a denied caller waits for no slot, and one that leaves or fails keeps none", async () => {
  const { world, snapshots, archive } = await withAllSlotsTaken();
  expect(await snapshots.save({ ...asRoot, token: "" }).catch(String)).toContain("Permission denied");
  expect(await snapshots.save({ ...asRoot, signal: AbortSignal.abort() }).catch(String)).toContain("aborted");
  archive[Symbol.dispose]();

  spyOn(world.context.consensus, "snapshot").mockRejectedValueOnce(new Error("stopping"));
  expect(await snapshots.save(asRoot).catch(String)).toContain("stopping");

  await world.clock.pass(1);
  expect((await snapshots.save({ ...asRoot, signal: AbortSignal.abort() })).index).toBeGreaterThan(0);
});

test("a token that is revoked while its save waits gets nothing", async () => {
  const { world, snapshots, archive } = await withAllSlotsTaken();
  const waiting = snapshots.save(asRoot).catch(String);
  await world.clock.pass(1);

  await revokeRoot(world);
  archive[Symbol.dispose]();
  expect(await waiting).toContain("ACL not found");
});

test("a save does without a compressor whose threads hang", async () => {
  const world = await worldWithKeys(3);
  const gzip = async function* () {
    yield await new Promise<Uint8Array>(() => undefined);
  };
  const saving = snapshotsOf(world, { tools: { ...archiveTools, gzip } }).save(asRoot);
  await world.clock.pass(6_000);

  const { state } = await readFullArchive(archiveTools, await collectBytes((await saving).archive));
  expect(Buffer.concat([...(await world.context.consensus.snapshot()).state]).equals(state)).toBe(true);
});
