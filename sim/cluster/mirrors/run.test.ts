import { expect, test } from "bun:test";
import type { OpenMirrorSource } from "../../../src/ports/mirror-source.ts";
import { testSeed } from "../../../test/support/seed.ts";
import { runMirrorsSeed } from "./run.ts";

test("a chain of mirrors shows only states of its source, in order, and converges", () => {
  const { violations, stateCount } = runMirrorsSeed(testSeed, { brief: true });
  expect(violations).toEqual([]);
  expect(stateCount).toBeGreaterThan(10);
}, 600_000);

test("the checker finds a source that loses a part of each transaction", () => {
  const mutate =
    (open: OpenMirrorSource): OpenMirrorSource =>
    (settings) => {
      const source = open(settings);
      const follow = source.follow.bind(source);
      source.follow = async function* (position, signal) {
        for await (const event of follow(position, signal))
          yield event.kind === "state" ? event : { ...event, entries: new Map([...event.entries].slice(1)) };
      };
      return source;
    };
  expect(runMirrorsSeed(testSeed, { brief: true, mutate }).violations[0]).toContain("the source never had");
}, 600_000);
