/** The `migrate` commands of the registry. */
import type { RegistryEntry } from "../../registry-entry.ts";

export const migrateCommands: readonly RegistryEntry[] = [
  {
    name: "migrate tokens",
    synopsis: "Converts the legacy ACL tokens of a Consul cluster",
    load: async () => (await import("./tokens.ts")).migrateTokensCommand,
  },
];
