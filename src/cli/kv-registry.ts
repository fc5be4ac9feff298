/** The `kv` commands of the registry. */
import type { RegistryEntry } from "./registry-entry.ts";

export const kvCommands: readonly RegistryEntry[] = [
  {
    name: "kv add",
    synopsis: "Adds to a counter",
    load: async () => (await import("./commands/kv/add.ts")).kvAddCommand,
  },
  {
    name: "kv delete",
    synopsis: "Deletes a key or a tree of keys",
    load: async () => (await import("./commands/kv/delete.ts")).kvDeleteCommand,
  },
  {
    name: "kv export",
    synopsis: "Writes a tree of keys as JSON",
    load: async () => (await import("./commands/kv/export.ts")).kvExportCommand,
  },
  {
    name: "kv get",
    synopsis: "Reads a key or lists keys",
    load: async () => (await import("./commands/kv/get.ts")).kvGetCommand,
  },
  {
    name: "kv history",
    synopsis: "Lists and compares the versions of a key",
    load: async () => (await import("./commands/kv/history.ts")).kvHistoryCommand,
  },
  {
    name: "kv import",
    synopsis: "Reads a tree of keys from JSON",
    load: async () => (await import("./commands/kv/import.ts")).kvImportCommand,
  },
  {
    name: "kv locks",
    synopsis: "Lists the holders and waiters of locks",
    load: async () => (await import("./commands/kv/locks.ts")).kvLocksCommand,
  },
  {
    name: "kv purge",
    synopsis: "Removes the history of a key",
    load: async () => (await import("./commands/kv/purge.ts")).kvPurgeCommand,
  },
  {
    name: "kv put",
    synopsis: "Writes a key",
    load: async () => (await import("./commands/kv/put.ts")).kvPutCommand,
  },
  {
    name: "kv renew",
    synopsis: "Extends the TTL of a key",
    load: async () => (await import("./commands/kv/renew.ts")).kvRenewCommand,
  },
  {
    name: "kv revert",
    synopsis: "Restores an earlier version of a key",
    load: async () => (await import("./commands/kv/revert.ts")).kvRevertCommand,
  },
  {
    name: "kv sync",
    synopsis: "Makes a prefix equal to a directory",
    load: async () => (await import("./commands/kv/sync.ts")).kvSyncCommand,
  },
];
