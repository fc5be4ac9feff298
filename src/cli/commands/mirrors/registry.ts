/** The `mirror` commands of the registry. */
import type { RegistryEntry } from "../../registry-entry.ts";

export const mirrorCommands: readonly RegistryEntry[] = [
  {
    name: "mirror create",
    synopsis: "Starts copying a KV prefix from another cluster",
    load: async () => (await import("./define.ts")).mirrorCreateCommand,
  },
  {
    name: "mirror delete",
    synopsis: "Deletes a mirror, and keeps its keys",
    load: async () => (await import("./control.ts")).mirrorDeleteCommand,
  },
  {
    name: "mirror list",
    synopsis: "Lists mirrors with their state and lag",
    load: async () => (await import("./read.ts")).mirrorListCommand,
  },
  {
    name: "mirror pause",
    synopsis: "Pauses a mirror, which allows local writes",
    load: async () => (await import("./control.ts")).mirrorPauseCommand,
  },
  {
    name: "mirror read",
    synopsis: "Shows a mirror and its status",
    load: async () => (await import("./read.ts")).mirrorReadCommand,
  },
  {
    name: "mirror resume",
    synopsis: "Resumes a mirror, or confirms its deletion of keys",
    load: async () => (await import("./control.ts")).mirrorResumeCommand,
  },
  {
    name: "mirror update",
    synopsis: "Changes a mirror",
    load: async () => (await import("./define.ts")).mirrorUpdateCommand,
  },
];
