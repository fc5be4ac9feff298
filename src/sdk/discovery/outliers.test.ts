import { expect, test } from "bun:test";
import { OutlierDetector } from "./outliers.ts";

function failing(hosts: readonly string[], failures: readonly string[]): OutlierDetector {
  const detector = new OutlierDetector();
  detector.update(hosts, 0);
  for (const host of failures) detector.recordFailure(host, 0);
  return detector;
}

test("only three consecutive failures eject a host", () => {
  const detector = failing(["a", "b"], ["a", "a"]);
  detector.recordResponse("a");
  for (const isEjected of [false, false, true]) {
    detector.recordFailure("a", 0);
    expect(detector.isEjected("a", 0)).toBe(isEjected);
  }
});

test("each ejection doubles up to a limit, however many requests fail together", () => {
  const detector = failing(["a", "b"], []);
  let nowMs = 0;
  for (const seconds of [5, 10, 20, 40, 80, 120, 120]) {
    for (let count = 0; count < 100; count += 1) detector.recordFailure("a", nowMs);
    nowMs += seconds * 1_000;
    expect([detector.isEjected("a", nowMs - 1), detector.isEjected("a", nowMs)]).toEqual([true, false]);
  }
});

test.each([1, 2, 3, 4, 7])("at most half of %d hosts are ejected, also after some leave", (size) => {
  const hosts = Array.from({ length: size }, (_, index) => `host-${index}`);
  const detector = failing(hosts, [...hosts, ...hosts, ...hosts]);
  for (let left = size; left > 0; left -= 1) {
    expect(hosts.filter((host) => detector.isEjected(host, 0))).toHaveLength(Math.floor(left / 2));
    detector.update(hosts.slice(0, left - 1), 0);
  }
});
