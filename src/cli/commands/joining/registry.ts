import type { RegistryEntry } from "../../registry-entry.ts";

export const clusterCommands: readonly RegistryEntry[] = [
  {
    name: "cluster invite",
    synopsis: "Prints the command that joins another machine",
    load: async () => (await import("./invite.ts")).clusterInviteCommand,
  },
  {
    name: "cluster init",
    synopsis: "Makes this machine the first server of a secure cluster",
    load: async () => (await import("./init.ts")).clusterInitCommand,
  },
  {
    name: "cluster join",
    synopsis: "Adds this machine to a cluster, with an invitation",
    load: async () => (await import("./join.ts")).clusterJoinCommand,
  },
  {
    name: "cluster remove",
    synopsis: "Retires a machine and revokes its tokens",
    load: async () => (await import("./remove.ts")).clusterRemoveCommand,
  },
];
