import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { KeyChanges } from "./key-changes.ts";

test("each key has one change, from its first `before` to its last `after`, in any order of writes", async () => {
  const keys = fc.array(fc.string({ unit: fc.constantFrom("a", "b"), maxLength: 3 }));
  await fc.assert(
    fc.property(keys, keys, (first, rest) => {
      const written = [...new Set(first.toSorted()), ...rest];
      const changes = new KeyChanges<{ before: number; after: number }>();
      for (const [at, key] of written.entries()) changes.add(key, { before: at, after: at });

      const distinct = [...new Set(written)];
      expect([changes.size, changes.keys()]).toEqual([distinct.length, distinct]);
      expect(changes.list()).toEqual(
        distinct.map((key) => ({ before: written.indexOf(key), after: written.lastIndexOf(key) })),
      );
    }),
  );
});
