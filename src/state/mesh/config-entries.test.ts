import { expect, test } from "bun:test";
import { DecodeError } from "../../lib/errors.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { list } from "../../wire/schema/collections.ts";
import { bytes, str } from "../../wire/schema/scalars.ts";
import { struct } from "../../wire/schema/struct.ts";
import { StoredConfigEntry } from "../../wire/structs/config/stored-entry.ts";
import { StateStore } from "../store/store.ts";
import { configEntries, countOwnEntries, ownEntryRows } from "./config-entries.ts";

/** Real sources are structs, so an entry with one of these does not decode. */
const Entry = struct("Entry", { Name: str, Namespace: str, Sources: list(str) });
const Request = struct("Request", { Entry });
const intentions = "service-intentions";

function stored(kind: string, fields: Partial<typeof Entry.zero>): StoredConfigEntry {
  const parts = [encodeMsgpack(str, kind), encodeMsgpack(Request, { Entry: Entry.make(fields) })];
  return new StoredConfigEntry(encodeMsgpack(bytes, Buffer.concat(parts)));
}

test("a namespace lists and counts its own entries, and the default one also the wildcard's", () => {
  const store = new StateStore();
  for (const Namespace of ["", "*", "a", "ab"]) {
    configEntries.put(store, 1, stored(intentions, { Name: "*", Namespace }));
  }
  for (const Namespace of ["", "a"]) {
    configEntries.put(store, 1, stored("service-defaults", { Name: "x/y", Namespace }));
  }
  const kinds = ["", intentions, "service-defaults"];
  for (const [name, counts] of Object.entries({ "": [3, 2, 1], a: [2, 1, 1], ab: [1, 1, 0], b: [0, 0, 0] })) {
    expect(kinds.map((kind) => countOwnEntries(store.in(name), kind))).toEqual(counts);
    expect(kinds.map((kind) => ownEntryRows(store.in(name), kind).length)).toEqual(counts);
  }
});

test("an entry that does not decode is stored and deleted", () => {
  const store = new StateStore();
  const row = stored(intentions, { Name: "db", Sources: ["web"] });
  expect(() => row.entry).toThrow(DecodeError);
  configEntries.put(store, 1, row);
  expect(configEntries.delete(store, 2, row.key)).toBe(row);
});
