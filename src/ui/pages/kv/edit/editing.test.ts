import { expect, test } from "bun:test";
import { FakeAgent } from "../../../../client/testing/fake-agent.ts";
import { kvPut, kvRead, type KvPair } from "../../../../client/kv/kv.ts";
import { rejection } from "../../../../lib/testing/rejection.ts";
import { ManualClock } from "../../../../lib/testing/manual-clock.ts";
import { openDrafts, type DraftStorage } from "../../../model/kv/stored-draft.ts";
import type { Perform } from "../../../writes/use-write.ts";
import type { WriteAgent } from "../../../writes/writer.ts";
import { Editing } from "./editing.ts";

const target = { key: "a", ttlMs: undefined };
const names = { mine: "mine", theirs: "theirs" };

/** Test fixture: a fake agent with one key, and a tab's storage. */
class Fixture {
  readonly agent = new FakeAgent(new ManualClock());
  readonly client = this.agent.client();
  readonly perform: Perform = (writer, seen, input) => writer.write(this.client as WriteAgent, seen, input);
  readonly #items = new Map<string, string>();
  readonly #storage: DraftStorage = {
    getItem: (name) => this.#items.get(name) ?? null,
    setItem: (name, value) => void this.#items.set(name, value),
    removeItem: (name) => void this.#items.delete(name),
  };

  async write(text: string, flags = 7n): Promise<KvPair | undefined> {
    const value = new TextEncoder().encode(text);
    await kvPut(this.client, { key: "a", value, flags, condition: { kind: "always" } });
    return (await kvRead(this.client, "a")).found;
  }

  async stored(): Promise<string> {
    const { found } = await kvRead(this.client, "a");
    return `${new TextDecoder().decode(found?.Value)} ${found?.Flags}`;
  }

  open(pair: KvPair | undefined): Editing {
    const drafts = openDrafts(this.#storage, "dc1");
    return new Editing({ drafts, slot: "a", pair });
  }
}

test("a save preserves the flags, and editing continues from the saved value", async () => {
  const fixture = new Fixture();
  const editing = fixture.open(await fixture.write("one"));
  for (const text of ["two", "three"]) {
    editing.type(text);
    expect(await editing.save(fixture.perform, target)).toBe("saved");
    expect(editing.editState.value).toBe("saved");
    const before = editing.writing.value;
    editing.receive((await kvRead(fixture.client, "a")).found);
    expect(editing.writing.value).toBe(before);
  }
  expect(await fixture.stored()).toBe("three 7");
});

test("a lock acquired concurrently is not a conflict", async () => {
  const fixture = new Fixture();
  const editing = fixture.open(await fixture.write("one"));
  editing.type("two");
  fixture.agent.sessions.set("s", { name: "", ttl: "", deletes: false });
  const value = new TextEncoder().encode("one");
  await kvPut(fixture.client, { key: "a", value, flags: 7n, condition: { kind: "acquire", session: "s" } });
  expect(await editing.save(fixture.perform, target)).toBe("saved");
  expect(await fixture.stored()).toBe("two 7");
});

test("a concurrent write is not overwritten, even before its change arrives", async () => {
  const fixture = new Fixture();
  const editing = fixture.open(await fixture.write("1\n2\n3"));
  await fixture.write("1\n2\nTHREE");
  editing.type("ONE\n2\n3");
  expect(await editing.save(fixture.perform, target)).toBe("clash");
  expect(editing.editState.value).toBe("both");
  expect(editing.join(names)).toBe(0);
  expect(await editing.save(fixture.perform, target)).toBe("saved");
  expect(await fixture.stored()).toBe("ONE\n2\nTHREE 7");
});

test("a merge keeps their flags and line endings, unless the draft changes them", async () => {
  for (const [typed, flags] of [
    ["7", 9],
    ["8", 8],
  ] as const) {
    const fixture = new Fixture();
    const editing = fixture.open(await fixture.write("1\n2\n3"));
    editing.type("ONE\n2\n3");
    editing.typeFlags(typed);
    editing.receive(await fixture.write("1\r\n2\r\nTHREE", 9n));

    editing.join(names);
    await editing.save(fixture.perform, target);
    expect(await fixture.stored()).toBe(`ONE\r\n2\r\nTHREE ${flags}`);
  }
});

test.each([
  ["mine", "7", "mine 9"],
  ["one", "8", "theirs 8"],
])("keeping the value %s and the flags %s takes theirs for the rest", async (value, flags, expected) => {
  const fixture = new Fixture();
  const editing = fixture.open(await fixture.write("one"));
  editing.type(value);
  editing.typeFlags(flags);
  editing.receive(await fixture.write("theirs", 9n));

  editing.keepMine();
  await editing.save(fixture.perform, target);
  expect(await fixture.stored()).toBe(expected);
});

test("a draft remembers the expiry that a conflict removes, also after a reload", async () => {
  const fixture = new Fixture();
  const stored = await fixture.write("one");
  const expiring = stored && { ...stored, ExpiresAt: 5_000 };
  const [overwritten, madePermanent] = [fixture.open(expiring), fixture.open(expiring)];
  for (const editing of [overwritten, madePermanent]) editing.type("mine");

  madePermanent.receive(stored);
  const theirs = await fixture.write("theirs");
  overwritten.receive(theirs);
  overwritten.keepMine();
  overwritten.keep();

  expect([madePermanent.lostExpiryMs, fixture.open(theirs).lostExpiryMs]).toEqual([undefined, 5_000]);
});

test("a new key that exists with the same content is saved only after a lost response", async () => {
  const fixture = new Fixture();
  const [first, repeated] = [fixture.open(undefined), fixture.open(undefined)];
  for (const editing of [first, repeated]) editing.type("one");
  fixture.agent.fault = "refused";
  await rejection(repeated.save(fixture.perform, target));
  fixture.agent.fault = "none";
  await fixture.write("one", 0n);

  expect(await first.save(fixture.perform, target)).toBe("equal");
  expect(await repeated.save(fixture.perform, target)).toBe("saved");
});

test("live updates replace the editor's content only if it is unedited", async () => {
  const fixture = new Fixture();
  const editing = fixture.open(await fixture.write("one"));
  editing.receive(await fixture.write("two"));
  expect(editing.writing.value.text).toBe("two");
  editing.type("mine");
  editing.receive(await fixture.write("three"));
  expect(editing.writing.value.text).toBe("mine");
  const undo = editing.takeTheirs();
  expect(editing.writing.value.text).toBe("three");
  undo();
  expect([editing.writing.value.text, editing.editState.value]).toEqual(["mine", "both"]);
  editing.keepMine();
  expect(await editing.save(fixture.perform, target)).toBe("saved");
});

test("a draft survives a reload with its base version", async () => {
  const fixture = new Fixture();
  const before = fixture.open(await fixture.write("one"));
  before.type("mine");
  before.keep();
  const after = fixture.open(await fixture.write("theirs"));
  expect([after.writing.value.text, after.editState.value]).toEqual(["mine", "both"]);
  after.takeTheirs();
  after.keep();
  expect(fixture.open(await fixture.write("theirs")).editState.value).toBe("saved");
});

test("losing the agent after a successful write is not a conflict", async () => {
  const fixture = new Fixture();
  const editing = fixture.open(await fixture.write("one"));
  editing.type("two");
  fixture.agent.deliver = (reply) => {
    fixture.agent.fault = "refused";
    return Promise.resolve(reply);
  };
  expect(await editing.save(fixture.perform, target)).toBe("saved");
  expect(editing.editState.value).toBe("saved");
  fixture.agent.fault = "none";
  fixture.agent.deliver = (reply) => Promise.resolve(reply);
  editing.type("three");
  expect(await editing.save(fixture.perform, target)).toBe("saved");
  expect(await fixture.stored()).toBe("three 7");
});

test("a save without a response keeps the draft", async () => {
  const fixture = new Fixture();
  const editing = fixture.open(await fixture.write("one"));
  editing.type("two");
  fixture.agent.fault = "refused";
  expect(await rejection(editing.save(fixture.perform, target))).toThrow("connection refused");
  expect(editing.writing.value.text).toBe("two");
  // If the write succeeded after all, the live update resolves the state.
  fixture.agent.fault = "none";
  editing.receive(await fixture.write("two"));
  expect(editing.editState.value).toBe("saved");
  editing.type("three");
  expect(editing.editState.value).toBe("mine");
});

test("a deletion empties an unedited editor and ends its undo, but leaves edits", async () => {
  const fixture = new Fixture();
  const pair = await fixture.write("secret");
  const [idle, edited] = [fixture.open(pair), fixture.open(pair)];
  edited.type("mine");
  for (const editing of [idle, edited]) editing.receive(undefined);

  expect([idle.writing.value.text, idle.undoRevision.value, idle.isIdle]).toEqual(["", 1, true]);
  expect([edited.writing.value.text, edited.editState.value]).toEqual(["mine", "both"]);
});

test("an overwrite and taking theirs keep the undo, which a later purge still reaches", async () => {
  const fixture = new Fixture();
  const pair = await fixture.write("one");
  const editing = fixture.open(pair);
  editing.receive(await fixture.write("two"));
  editing.type("mine");
  editing.receive(await fixture.write("three"));
  editing.takeTheirs();
  expect([editing.undoRevision.value, editing.outdatedIndex]).toEqual([0, pair?.ModifyIndex]);

  editing.forgetEarlier();
  expect([editing.undoRevision.value, editing.outdatedIndex]).toEqual([1, undefined]);
});

test("a purge keeps the edits and their conflict, and marks them until they are saved", async () => {
  const fixture = new Fixture();
  const pair = await fixture.write("secret");
  const editing = fixture.open(pair);
  editing.type("mine");
  editing.receive(await fixture.write("harmless"));
  expect(editing.outdatedIndex).toBe(pair?.ModifyIndex);

  editing.forgetEarlier();
  expect([editing.editState.value, editing.isPurged, editing.outdatedIndex]).toEqual([
    "both",
    true,
    undefined,
  ]);
  expect(JSON.stringify(editing.writing.value)).not.toContain("secret");

  editing.keepMine();
  await editing.save(fixture.perform, target);
  editing.type("more");
  expect([await fixture.stored(), editing.isPurged]).toEqual(["mine 7", false]);
});

test("a new key that is renamed after keeping mine has no conflict", async () => {
  const fixture = new Fixture();
  const editing = fixture.open(undefined);
  editing.type("mine");
  await fixture.write("theirs");
  expect(await editing.save(fixture.perform, target)).toBe("clash");
  editing.keepMine();

  editing.rename();
  expect([editing.editState.value, editing.writing.value.text]).toEqual(["mine", "mine"]);
});
