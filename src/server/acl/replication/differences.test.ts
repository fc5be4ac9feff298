import { expect, test } from "bun:test";
import { differences, type RowDigest } from "./differences.ts";

const row = (id: string, hash = 1): RowDigest => ({ id, hash: Uint8Array.of(hash) });

test("new and changed rows are updated, and missing ones deleted", () => {
  const local = [row("same"), row("changed"), row("gone")];
  const theirs = [row("same"), row("changed", 2), row("new")];
  expect(differences(local, theirs)).toEqual({ deletions: ["gone"], updates: ["changed", "new"] });
});

test("a token with another secret is replaced; a hidden secret is no difference", () => {
  const local = ["a", "b"].map((id) => ({ ...row(id), secret: "old" }));
  const theirs = [{ ...row("a"), secret: "new" }, row("b")];
  expect(differences(local, theirs)).toEqual({ deletions: ["a"], updates: ["a"] });
});
