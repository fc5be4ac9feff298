import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { OwnNameSlots } from "./name-slots.ts";

test("slots are unique and bounded by the peak number of names", async () => {
  const steps = fc.array(fc.nat(12), { maxLength: 200 });
  await fc.assert(
    fc.property(steps, (names) => {
      const slots = new OwnNameSlots();
      const held = new Map<string, number>();
      let most = 0;
      for (const name of names.map(String)) {
        expect(slots.get(name)).toBe(held.get(name) as number);
        if (held.delete(name)) slots.release(name);
        else held.set(name, slots.take(name));
        most = Math.max(most, held.size);
        expect(new Set(held.values()).size).toBe(held.size);
        for (const [one, slot] of held) {
          expect(slot).toBeLessThan(most);
          expect(slots.nameOf(slot)).toBe(one);
        }
      }
    }),
  );
});

test("rejects a double allocation and the release of an unknown name", () => {
  const slots = new OwnNameSlots();
  slots.take("a");
  expect(() => slots.take("a")).toThrow("a name must have only one slot");
  expect(() => slots.release("b")).toThrow("a released name must have had a slot");
});
