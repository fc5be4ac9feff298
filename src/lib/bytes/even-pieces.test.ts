import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { EvenPieces } from "./even-pieces.ts";

test("the pieces depend only on the bytes", async () => {
  const chunkLists = fc.array(fc.uint8Array({ maxLength: 20 }));
  await fc.assert(
    fc.property(chunkLists, fc.integer({ min: 1, max: 8 }), (chunks, size) => {
      const bytes = chunks.flatMap((chunk) => [...chunk]);
      const expected: number[][] = [];
      while (bytes.length > 0) expected.push(bytes.splice(0, size));

      const pieces = new EvenPieces(size);
      const full = chunks.flatMap((chunk) => Array.from(pieces.push(chunk), (piece) => [...piece]));
      expect([...full, ...pieces.end().map((piece) => [...piece])]).toEqual(expected);
    }),
  );
});
