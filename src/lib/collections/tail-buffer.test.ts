import { expect, test } from "bun:test";
import { array, assert, integer, property, uint8Array } from "fast-check";
import { TailBuffer } from "./tail-buffer.ts";

test("a tail keeps the last bytes and counts all", async () => {
  await assert(
    property(
      array(uint8Array({ maxLength: 20 }), { maxLength: 20 }),
      integer({ min: 1, max: 30 }),
      (chunks, bytesMax) => {
        const tail = new TailBuffer(bytesMax);
        for (const chunk of chunks) tail.write(chunk);
        const all = chunks.flatMap((chunk) => [...chunk]);
        const captured = tail.captured();
        expect([...captured.tail]).toEqual(all.slice(-bytesMax));
        expect(captured.bytesTotal).toBe(all.length);
      },
    ),
    { numRuns: 50 },
  );
});
