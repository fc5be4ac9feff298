import { expect, test } from "bun:test";
import { completeWork } from "../async/sliced-work.ts";
import { joinBytes, joinBytesSliced } from "./join-bytes.ts";

test("a sliced join pauses between pieces, and within a large one", () => {
  const pieces = [3, 0, 2_000_001, 70_000].map((size) =>
    new Uint8Array(size).map((_, at) => (at + size) % 251),
  );
  expect(completeWork(joinBytesSliced(pieces))).toEqual(joinBytes(pieces));
  expect([...joinBytesSliced(pieces)].length).toBeGreaterThan(8);
});
