import type { RegistryEntry } from "../../registry-entry.ts";

export const clusterCommands: readonly RegistryEntry[] = [];
