/** The permissions of config entries in their qualified form, derived from the table of kinds. */
import { nameOfEntry, rowOfKind, type ConfigEntry } from "../structs/config/entry.ts";
import { kindRows } from "../structs/config/kinds.ts";
import type { Checks } from "./access.ts";

function checksOf(level: "read" | "write"): Checks<ConfigEntry> {
  return [...new Set(Object.values(kindRows).map(({ permissions }) => permissions[level]))]
    .filter((permission) => permission !== "public" && permission !== "controller")
    .map((permission) => ({
      permission,
      extent: "qualified",
      on: (entry) => (permission.startsWith("mesh:") ? "" : nameOfEntry(entry)),
      when: ({ Kind }) => rowOfKind(Kind).permissions[level] === permission,
    }));
}

export const entryRead = checksOf("read");
export const entryWrite = checksOf("write");
