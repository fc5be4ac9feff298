/** The `migrate` commands of the registry. */
import type { RegistryEntry } from "../../registry-entry.ts";

export const migrateCommands: readonly RegistryEntry[] = [
  {
    name: "migrate check",
    synopsis: "Checks whether a Consul cluster can switch, and lists the steps",
    load: async () => (await import("./check.ts")).migrateCheckCommand,
  },
  {
    name: "migrate tokens",
    synopsis: "Converts the legacy ACL tokens of a Consul cluster",
    load: async () => (await import("./tokens.ts")).migrateTokensCommand,
  },
];
