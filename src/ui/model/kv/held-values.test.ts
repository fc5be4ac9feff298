import { expect, test } from "bun:test";
import { toPair } from "../../../client/kv/kv.ts";
import { encodeEditorContent, toEditorContent } from "./draft.ts";
import { listHeldValues } from "./held-values.ts";
import { loadEdits, storeEdits } from "./inline-edits.ts";
import { openDrafts, type DraftStorage } from "./stored-draft.ts";

function openStorage(): DraftStorage & { readonly items: Map<string, string> } {
  const items = new Map<string, string>();
  return {
    items,
    getItem: (name) => items.get(name) ?? null,
    setItem: (name, value) => void items.set(name, value),
    removeItem: (name) => void items.delete(name),
  };
}

test.each(["hunter2\nb\nc", "hunter2\r\nb\nc"])(
  "a draft of %j loses that value, and encodes as before",
  (secret) => {
    const storage = openStorage();
    const drafts = openDrafts(storage, "dc1 / team");
    const value = new TextEncoder().encode(secret);
    const writing = { ...toEditorContent(value), text: "mine\nb\nc" };
    drafts.put("a b", { base: { value, flags: 0n }, writing, flags: "0", atMs: 0, index: 5 });

    const [held] = listHeldValues(storage, "proconsul-draft dc1 / team a b");
    expect(held).toMatchObject({ datacenter: "dc1", namespace: "team", key: "a b", index: 5 });
    held?.erase(undefined);

    const erased = drafts.get("a b");
    expect(erased?.isPurged).toBe(true);
    expect(erased && encodeEditorContent(erased.writing)).toEqual(encodeEditorContent(writing));
    expect([...storage.items.values()].join()).not.toMatch(new RegExp(`hunter2|${btoa("hunter")}`, "u"));
  },
);

test("the edits of a table lose their bases, unless the key still has that value", () => {
  const [storage, name] = [openStorage(), "proconsul-edits dc1 "];
  const edits = ["purged", "same"].map((key) => [key, { base: key, text: "mine", index: 5 }] as const);
  storeEdits(storage, name, new Map(edits));

  for (const held of listHeldValues(storage, name)) {
    held.erase(toPair({ Value: btoa("same"), ModifyIndex: 9 }));
  }

  expect([...loadEdits(storage, name).values()]).toEqual([
    { base: "", text: "mine", index: 9, isPurged: true },
    { base: "same", text: "mine", index: 9 },
  ]);
});
