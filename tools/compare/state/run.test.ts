/** A short run of the state differential: one round that ends in kill -9, and one that ends in a restore. */
import { expect, test } from "bun:test";
import { program } from "../../harness/program.ts";
import { differences } from "./compare.ts";
import { runDifferential } from "./run.ts";

test("leader and follower hold one state, through kill -9 and snapshots", async () => {
  const ours = { path: program, isConsul: false };
  const found: string[] = [];
  const counts = await runDifferential({
    leader: ours,
    follower: ours,
    seed: 1,
    requests: 160,
    roundSize: 80,
    roundsPerTrial: 1,
    parallel: 1,
    report: (text) => found.push(text),
  });
  expect(found).toEqual([]);
  expect(counts.accepted).toBeGreaterThan(60);
  expect(counts.comparisons).toBe(5);
}, 240_000);

test("a comparison names the field that differs, and distinguishes empty from absent unless loose", () => {
  const left = new Map([["node n1", { Meta: {}, Address: "a" }]]);
  const right = new Map([["node n1", { Meta: null, Address: "b" }]]);
  const locations = (isLoose: boolean): string[] => differences(left, right, isLoose).map(({ path }) => path);
  expect(locations(false)).toEqual(["node n1:.Meta", "node n1:.Address"]);
  expect(locations(true)).toEqual(["node n1:.Address"]);
});
