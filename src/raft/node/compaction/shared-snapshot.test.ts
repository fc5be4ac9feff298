import { expect, test } from "bun:test";
import { TestCluster, text } from "../testing/kit.ts";

test("saves that wait behind a snapshot share the next one", async () => {
  await using cluster = new TestCluster(1);
  const node = await cluster.start();
  const { snapshots } = cluster.members[0]!;
  const write = snapshots.write.bind(snapshots);
  let writeCount = 0;
  snapshots.write = async (...args) => {
    writeCount += 1;
    await node.propose(text("meanwhile"));
    return write(...args);
  };
  await cluster.settled(node.propose(text("a")));
  const saved = await cluster.settled(Promise.all(Array.from({ length: 10 }, () => node.snapshot())));
  expect(saved.map(({ state }) => new TextDecoder().decode(Buffer.concat([...state])))).toEqual(
    Array(10).fill('["a"]'),
  );
  expect(writeCount).toBe(1);
});

test.each(["fails", "hangs"])("a save returns the state while the disk %s", async (fault) => {
  await using cluster = new TestCluster(1);
  const node = await cluster.start();
  await cluster.settled(node.propose(text("a")));
  const disk = Promise.withResolvers<void>();
  cluster.members[0]!.snapshots.write = () => disk.promise.then(() => Promise.reject(new Error("no space")));
  if (fault === "fails") disk.resolve();

  const { state } = await cluster.settled(node.snapshot());
  disk.resolve();
  expect(Buffer.concat([...state]).toString()).toBe('["a"]');
});
