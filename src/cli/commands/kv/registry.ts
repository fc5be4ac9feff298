/** The `kv` commands of the registry. */
import type { RegistryEntry } from "../../registry-entry.ts";

export const kvCommands: readonly RegistryEntry[] = [
  {
    name: "kv add",
    synopsis: "Adds to a counter",
    load: async () => (await import("./add.ts")).kvAddCommand,
  },
  {
    name: "kv delete",
    synopsis: "Deletes a key or a tree of keys",
    load: async () => (await import("./delete.ts")).kvDeleteCommand,
  },
  {
    name: "kv export",
    synopsis: "Writes a tree of keys as JSON",
    load: async () => (await import("./export.ts")).kvExportCommand,
  },
  {
    name: "kv get",
    synopsis: "Reads a key or lists keys",
    load: async () => (await import("./get.ts")).kvGetCommand,
  },
  {
    name: "kv history",
    synopsis: "Lists and compares the versions of a key",
    load: async () => (await import("./history.ts")).kvHistoryCommand,
  },
  {
    name: "kv import",
    synopsis: "Reads a tree of keys from JSON",
    load: async () => (await import("./import.ts")).kvImportCommand,
  },
  {
    name: "kv keep",
    synopsis: "Keeps the earlier values of a prefix",
    load: async () => (await import("./keep.ts")).kvKeepCommand,
  },
  {
    name: "kv locks",
    synopsis: "Lists the holders and waiters of locks",
    load: async () => (await import("./locks.ts")).kvLocksCommand,
  },
  {
    name: "kv purge",
    synopsis: "Removes the history of a key",
    load: async () => (await import("./purge.ts")).kvPurgeCommand,
  },
  {
    name: "kv put",
    synopsis: "Writes a key",
    load: async () => (await import("./put.ts")).kvPutCommand,
  },
  {
    name: "kv renew",
    synopsis: "Extends the TTL of a key",
    load: async () => (await import("./renew.ts")).kvRenewCommand,
  },
  {
    name: "kv revert",
    synopsis: "Restores an earlier version of a key",
    load: async () => (await import("./revert.ts")).kvRevertCommand,
  },
  {
    name: "kv sync",
    synopsis: "Makes a prefix equal to a directory",
    load: async () => (await import("./sync.ts")).kvSyncCommand,
  },
];
