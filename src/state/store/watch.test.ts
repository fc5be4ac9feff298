import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { WatchRegistry, WatchSet } from "./watch.ts";

function watched(registry: WatchRegistry, set: WatchSet): { fired: number } & Disposable {
  const state = { fired: 0, [Symbol.dispose]: () => handle[Symbol.dispose]() };
  const handle = registry.watch(set, () => (state.fired += 1));
  return state;
}

test("a watch fires once, for a topic it named", () => {
  const registry = new WatchRegistry();
  const set = new WatchSet();
  set.topic("service:web");
  const watch = watched(registry, set);
  registry.fire(new Set(["service:db"]), new Set());
  expect(watch.fired).toBe(0);
  registry.fire(new Set(["service:web"]), new Set());
  registry.fire(new Set(["service:web"]), new Set());
  expect(watch.fired).toBe(1);
  expect(registry.size).toBe(0);
});

test("disposing forgets every dependency", () => {
  const registry = new WatchRegistry();
  const set = new WatchSet();
  set.topic("nodes");
  set.kvPrefix("a/");
  watched(registry, set)[Symbol.dispose]();
  expect(registry.size).toBe(0);
});

test("replacing the state wakes everyone", () => {
  const registry = new WatchRegistry();
  const set = new WatchSet();
  set.kvPrefix("x");
  const watch = watched(registry, set);
  registry.fireAll();
  expect(watch.fired).toBe(1);
});

test("exactly the prefixes of a changed key wake, as a naive scan says", async () => {
  const key = fc.string({ unit: fc.constantFrom("a", "b", "/"), maxLength: 6 });
  await fc.assert(
    fc.property(fc.array(key, { maxLength: 12 }), fc.array(key, { maxLength: 4 }), (prefixes, changed) => {
      const registry = new WatchRegistry();
      const watches = prefixes.map((prefix) => {
        const set = new WatchSet();
        set.kvPrefix(prefix);
        return { prefix, watch: watched(registry, set) };
      });
      registry.fire(new Set(), new Set(changed));
      for (const { prefix, watch } of watches) {
        expect(watch.fired).toBe(changed.some((one) => one.startsWith(prefix)) ? 1 : 0);
      }
    }),
  );
});

test("a key's watch ignores longer keys and topics of the same name, and is copied by `include`", () => {
  const registry = new WatchRegistry();
  const [given, set] = [new WatchSet(), new WatchSet()];
  given.kvKey("a");
  expect([given.isEmpty, set.isEmpty]).toEqual([false, true]);
  set.include(given);
  const watch = watched(registry, set);
  registry.fire(new Set(["a"]), new Set(["ab", ""]));
  expect(watch.fired).toBe(0);
  registry.fire(new Set(), new Map([["a", undefined]]));
  expect([watch.fired, registry.size]).toEqual([1, 0]);
  const next = watched(registry, set);
  registry.fireAll();
  expect(next.fired).toBe(1);
});
