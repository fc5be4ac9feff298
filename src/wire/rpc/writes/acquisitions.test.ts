import { expect, test } from "bun:test";
import { Acquisitions } from "./acquisitions.ts";

const by = (session: string, mayStartDelay = true) => ({ key: "k", session, mayStartDelay });

test.each([
  ["a session passes until another one waits", [by("a")], [0, 1, 1]],
  ["no session passes a write of two sessions", [by("a"), by("b")], [1, 1, 1]],
  ["all pass a session without a lock delay", [by("a", false)], [0, 0, 0]],
])("%s", (_, sent, expected) => {
  const acquisitions = new Acquisitions();
  acquisitions.track(sent, Promise.resolve());
  expect(["a", "b", "a"].map((session) => acquisitions.contend([by(session)]).length)).toEqual(expected);
});

test("another session waits for all acquisitions in flight, failed ones too", async () => {
  const acquisitions = new Acquisitions();
  const last = Promise.withResolvers<void>();
  for (const outcome of [Promise.resolve(), last.promise]) acquisitions.track([by("a")], outcome);
  await Promise.resolve();
  const ends = acquisitions.contend([by("b")]);
  expect(ends).toHaveLength(1);
  last.reject(new Error("lost"));
  await Promise.all(ends);
  expect(acquisitions.contend([by("b")])).toEqual([]);
});
