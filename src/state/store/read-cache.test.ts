import { expect, test } from "bun:test";
import { Retention } from "../../lib/retention/retention.ts";
import { WatchRegistry, WatchSet } from "./watch.ts";
import { ChangeLog } from "./change-log.ts";
import { ReadCache } from "./read-cache.ts";

function reader(cache: ReadCache): { read(key: string): object; runs(): number } {
  let runs = 0;
  return {
    read: (key) =>
      cache.read(key, {
        watch: new WatchSet(),
        isIncremental: false,
        compute: (watch) => {
          runs += 1;
          watch.topic(key);
          return {};
        },
      }),
    runs: () => runs,
  };
}

test("equal queries share one result until a dependency changes", () => {
  const watches = new WatchRegistry();
  const { read, runs } = reader(new ReadCache(watches, new ChangeLog(), new Retention()));
  const first = read("a");
  expect(read("a")).toBe(first);
  watches.fire(new Set(["b"]), new Set());
  expect(read("a")).toBe(first);
  watches.fire(new Set(["a"]), new Set());
  expect(read("a")).not.toBe(first);
  expect(runs()).toBe(2);
});

test("a cache hit still adds its dependencies to the watch set", () => {
  const cache = new ReadCache(new WatchRegistry(), new ChangeLog(), new Retention());
  const compute = (watch: WatchSet): number => {
    watch.topic("x");
    watch.kvPrefix("y");
    return 1;
  };
  cache.read("k", { watch: new WatchSet(), isIncremental: false, compute });
  const second = new WatchSet();
  cache.read("k", { watch: second, isIncremental: false, compute });
  expect([...second.topics, ...second.kvPrefixes]).toEqual(["x", "y"]);
});

test("an evicted result releases its watch", () => {
  const watches = new WatchRegistry();
  const { read } = reader(new ReadCache(watches, new ChangeLog(), new Retention(3_000)));
  for (const key of ["a", "b", "c", "d"]) read(key);
  expect(watches.size).toBe(2);
});

test("a result pays for what is derived from its lists", () => {
  const watches = new WatchRegistry();
  const retention = new Retention();
  const { rows } = new ReadCache(watches, new ChangeLog(), retention).read("k", {
    watch: undefined,
    isIncremental: false,
    compute: (watch) => {
      watch.topic("x");
      return { rows: [1, 2, 3] };
    },
  });
  const before = retention.bytes;
  retention.derive(rows, "json", () => new Uint8Array(5_000));
  expect(retention.bytes - before).toBe(5_000);
  watches.fire(new Set(["x"]), new Set());
  expect(retention.bytes).toBe(0);
});
