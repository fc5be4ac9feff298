import { expect, test } from "bun:test";
import { monotonicMs } from "../../../lib/clock.ts";
import { startSuspicion } from "./lifeguard.ts";
import type { NodeRecord } from "./node-state.ts";
import { aliveOf } from "./testing/kit.ts";
import { allowsMove, isEcho, notificationFor, overrides, restates, type Update } from "./update-rules.ts";

const claim = aliveOf("b", { incarnation: 5 });
const accused = { node: "b", claim, incarnation: 5 };
const startMs = monotonicMs(0);
const suspicion = startSuspicion({ confirmationsMax: 0, minMs: 1, maxMs: 1 }, "c", startMs);
const records = {
  unknown: undefined,
  alive: claim,
  suspect: { kind: "suspect", ...accused, suspicion },
  dead: { kind: "dead", ...accused, sinceMs: startMs },
  left: { kind: "left", ...accused, sinceMs: startMs },
} satisfies Record<string, NodeRecord | undefined>;

const updates = [4, 5, 6].flatMap((incarnation): Update[] => [
  { ...claim, incarnation },
  { kind: "suspect", node: "b", from: "c", incarnation },
  { kind: "dead", node: "b", from: "c", incarnation },
]);
const matching = (holds: (update: Update) => boolean): string =>
  updates
    .filter(holds)
    .map(({ kind, incarnation }) => `${kind} ${incarnation}`)
    .join(", ");

test.each([
  ["unknown", "alive 4, alive 5, alive 6", ""],
  ["alive", "suspect 5, dead 5, alive 6, suspect 6, dead 6", "alive 5, alive 6"],
  ["suspect", "dead 5, alive 6, dead 6", "suspect 5, suspect 6"],
  ["dead", "alive 6", "dead 5, dead 6"],
  ["left", "alive 6", ""],
] as const)("%s at incarnation 5 is overridden by %s", (state, overriding, restating) => {
  expect(matching((update) => overrides(update, records[state]))).toBe(overriding);
  expect(matching((update) => restates(update, records[state]))).toBe(restating);
});

test.each([
  ["alive", [false, false, false, false]],
  ["suspect", [false, false, false, true]],
  ["dead", [false, true, false, true]],
  ["left", [true, true, true, true]],
] as const)("the moves that a record in state %s allows", (state, expected) => {
  const other = { isSameNode: false, nowMs: monotonicMs(100) };
  const cases = [
    { ...other, reclaimMs: 100 },
    { ...other, reclaimMs: 99 },
    { ...other, reclaimMs: undefined },
    { ...other, reclaimMs: undefined, isSameNode: true },
  ];
  expect(cases.map((facts) => allowsMove(records[state], facts))).toEqual([...expected]);
});

test.each([
  ["unknown", "alive", "nodeJoined"],
  ["dead", "alive", "nodeJoined"],
  ["left", "alive", "nodeJoined"],
  ["suspect", "alive", undefined],
  ["alive", "suspect", undefined],
  ["alive", "left", "nodeLeft"],
  ["suspect", "dead", "nodeLeft"],
] as const)("a change from %s to %s notifies %s", (before, after, notification) => {
  expect(notificationFor(records[before], records[after])).toBe(notification);
});

test.each([
  ["metadata", { meta: Uint8Array.of(1) }, "nodeUpdated"],
  ["host", { address: { ...claim.address, host: "10.9.9.9" } }, "nodeUpdated"],
  ["port", { address: { ...claim.address, port: 1 } }, "nodeUpdated"],
  ["versions", { vsn: [1, 1, 1, 1, 1, 1] }, undefined],
] as const)("a change of %s", (_field, change, notification) => {
  expect(notificationFor(records.suspect, { ...claim, ...change })).toBe(notification);
});

test("an echo equals the original in incarnation, metadata and versions", () => {
  const changes = [
    { incarnation: 6 },
    { meta: Uint8Array.of(1) },
    { vsn: claim.vsn.slice(0, 5) },
    { vsn: claim.vsn.with(5, 99) },
  ];
  expect(isEcho({ ...claim }, claim)).toBe(true);
  expect(changes.filter((change) => isEcho({ ...claim, ...change }, claim))).toEqual([]);
});
