/** The permissions of config entries in their qualified form, derived from the table of kinds. */
import { nameOfEntry, rowOfKind, type ConfigEntry } from "../structs/config/entry.ts";
import { kindRows } from "../structs/config/kinds.ts";
import type { Checks } from "./access.ts";

const isUnnamed = (permission: string): boolean => permission.startsWith("mesh:");

/** At most one check applies to an entry. Routes list them in this order. */
function checksOf(level: "read" | "write"): Checks<ConfigEntry> {
  return [...new Set(Object.values(kindRows).map(({ permissions }) => permissions[level]))]
    .filter((permission) => permission !== "public" && permission !== "controller")
    .toSorted((a, b) => Number(isUnnamed(a)) - Number(isUnnamed(b)))
    .map((permission) => ({
      permission,
      extent: "qualified",
      on: (entry) => (isUnnamed(permission) ? "" : nameOfEntry(entry)),
      when: ({ Kind }) => rowOfKind(Kind).permissions[level] === permission,
    }));
}

export const entryRead = checksOf("read");
export const entryWrite = checksOf("write");
