import { expect, test } from "bun:test";
import { creationOf, deletionOf, updateOf, type Resource } from "./resource.ts";
import type { WriteAgent } from "./writer.ts";
import { rejection } from "../../lib/testing/rejection.ts";

interface Row {
  readonly shown: string;
  readonly hidden: number;
}

const agent = {} as WriteAgent;
const seen: Row = { shown: "old", hidden: 1 };
const edit = (row: Row): Row => ({ ...row, shown: "mine" });

/** Holds one row under check-and-set. Each of `rivals` is stored between a read and the next write. */
function storeOf(first: Row | undefined, ...rivals: Row[]) {
  let stored = first;
  const swap = (current: Row | undefined, next: Row | undefined): boolean => {
    stored = rivals.shift() ?? stored;
    if (stored !== current) return false;
    stored = next;
    return true;
  };

  const resource: Resource<Row> = {
    identify: () => ({ name: "row", reach: "datacenter" }),
    render: ({ shown }) => shown,
    find: async () => stored,
    store: async (_, row, current) => (swap(current, row) ? row : undefined),
    remove: async (_, current) => swap(current, undefined),
  };
  return { resource, stored: () => stored };
}

test("an update keeps a hidden field that changes just before its write", async () => {
  const { resource } = storeOf(seen, { ...seen, hidden: 2 });
  expect(await updateOf(resource).write(agent, seen, edit)).toEqual({
    isSaved: true,
    current: { shown: "mine", hidden: 2 },
  });
});

test("an update whose response was lost can be repeated", async () => {
  const { resource } = storeOf(edit(seen));
  expect(await updateOf(resource).write(agent, seen, edit)).toEqual({ isSaved: true, current: edit(seen) });
});

test("no write undoes a visible change just before it", async () => {
  const theirs = { ...seen, shown: "theirs" };
  const [created, updated, deleted] = [
    storeOf(undefined, theirs),
    storeOf(seen, theirs),
    storeOf(seen, theirs),
  ];

  expect(await rejection(creationOf(created.resource).write(agent, seen, undefined))).toThrow("taken");
  expect(await updateOf(updated.resource).write(agent, seen, edit)).toEqual({
    isSaved: false,
    current: theirs,
  });
  expect(await rejection(deletionOf(deleted.resource).write(agent, seen, undefined))).toThrow("changed");

  expect([created.stored(), updated.stored(), deleted.stored()]).toEqual([theirs, theirs, theirs]);
});

test("an update gives up on a row that is rewritten all the time", async () => {
  const { resource } = storeOf(seen, { ...seen }, { ...seen }, { ...seen });
  expect(await rejection(updateOf(resource).write(agent, seen, edit))).toThrow("changed");
});

test("a creation after an unknown outcome accepts an equal row, and no other", async () => {
  const create = (stored: typeof seen, mayBeApplied: boolean) =>
    creationOf(storeOf(stored).resource, { mayBeApplied }).write(agent, seen, undefined);

  expect(await create(seen, true)).toEqual({ isSaved: true, current: seen });
  expect(await rejection(create(seen, false))).toThrow("taken");
  expect(await rejection(create(edit(seen), true))).toThrow("taken");
});

test("a creation under a free name returns the stored row", async () => {
  const { resource } = storeOf(undefined);
  expect(await creationOf(resource).write(agent, seen, undefined)).toEqual({ isSaved: true, current: seen });
});
