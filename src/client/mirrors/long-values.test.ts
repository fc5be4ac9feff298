import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { rejection } from "../../lib/testing/rejection.ts";
import { removedField, withoutLongValues } from "./long-values.ts";

async function filtered(text: string, chunkBytes: number): Promise<string> {
  async function* body(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < text.length; at += chunkBytes) yield Buffer.from(text.slice(at, at + chunkBytes));
  }
  const parts: Uint8Array[] = [];
  for await (const part of withoutLongValues(body(), { keptBytesMax: 16, skippedBytesMax: 100 })) {
    parts.push(part);
  }
  return Buffer.concat(parts).toString();
}

test("it removes exactly the long values, wherever the chunks end", async () => {
  const row = fc.record({
    Key: fc.constantFrom("a", "k".repeat(40), `"Value":"${"k".repeat(40)}`, "Value"),
    Value: fc.nat(40).map((length) => "A".repeat(length)),
  });
  const chunkBytes = fc.integer({ min: 1, max: 99 });
  const property = fc.property(fc.array(row), chunkBytes, fc.nat(1), async (rows, size, indent) => {
    expect(JSON.parse(await filtered(JSON.stringify(rows, null, indent), size))).toEqual(
      rows.map((one) => (one.Value.length > 16 ? { ...one, Value: "", [removedField]: "true" } : one)),
    );
  });
  await fc.assert(property, { numRuns: 100 });
});

test("it gives up on a value that does not end", async () => {
  expect(await rejection(filtered(`{"Value":"${"A".repeat(200)}`, 7))).toThrow("longer than 100 bytes");
});
