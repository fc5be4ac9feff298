import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { noChoice, renderChoice } from "./cluster-choice.ts";
import { ClusterMoves } from "./cluster-moves.ts";

const choice = (digit: number, servers: string[] = []) =>
  renderChoice({ ...noChoice, id: String(digit).repeat(16), servers });

test("reports another cluster, but not the first choice or another server", async () => {
  const moves = new ClusterMoves(undefined);
  let count = 0;
  const watching = moves.onMove(() => (count += 1));
  await moves.write(choice(1));
  await moves.write(choice(1, ["a"]));
  expect(count).toBe(0);

  await moves.write(choice(2));
  watching[Symbol.dispose]();
  await moves.write(choice(3));
  expect(count).toBe(1);
});

test("reports a move from the stored cluster, even if the disk is full", async () => {
  const moves = new ClusterMoves({
    read: async () => choice(1),
    write: () => Promise.reject(new Error("ENOSPC")),
  });
  let count = 0;
  moves.onMove(() => (count += 1));

  expect(await moves.read()).toBe(choice(1));
  expect(await rejection(moves.write(choice(2)))).toThrow("ENOSPC");
  expect(count).toBe(1);
});
