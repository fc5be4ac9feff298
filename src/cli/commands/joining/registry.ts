import type { RegistryEntry } from "../../registry-entry.ts";

export const clusterCommands: readonly RegistryEntry[] = [
  {
    name: "cluster invite",
    synopsis: "Prints the command that joins another machine",
    load: async () => (await import("./invite.ts")).clusterInviteCommand,
  },
];
