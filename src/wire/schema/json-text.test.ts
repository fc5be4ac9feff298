import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { list } from "./collections.ts";
import { quoteJsonList } from "./json-text.ts";
import { byteStr } from "./scalars.ts";

test("quoteJsonList matches quoting each key separately", async () => {
  await fc.assert(
    fc.property(fc.array(fc.string({ unit: "binary" })), fc.array(fc.string()), (odd, plain) => {
      for (const texts of [odd, plain]) {
        const keys = texts.map(utf8ByteString);
        const slow = list(byteStr).json(keys);
        expect(quoteJsonList(keys) ?? slow).toBe(slow);
      }
    }),
    { numRuns: 30 },
  );
  expect(quoteJsonList(["a/b", 'c"d'])).toBe('["a/b","c\\"d"]');
  expect(quoteJsonList(["a<b"])).toBeUndefined();
  expect(quoteJsonList(["\u00e9"])).toBeUndefined();
});
