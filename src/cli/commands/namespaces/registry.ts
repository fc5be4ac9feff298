/** The `namespace` commands of the registry. */
import type { RegistryEntry } from "../../registry-entry.ts";

export const namespaceCommands: readonly RegistryEntry[] = [
  {
    name: "namespace create",
    synopsis: "Creates a namespace",
    load: async () => (await import("./change.ts")).namespaceCreateCommand,
  },
  {
    name: "namespace delete",
    synopsis: "Deletes a namespace with its contents",
    load: async () => (await import("./change.ts")).namespaceDeleteCommand,
  },
  {
    name: "namespace list",
    synopsis: "Lists namespaces",
    load: async () => (await import("./read.ts")).namespaceListCommand,
  },
  {
    name: "namespace read",
    synopsis: "Shows a namespace",
    load: async () => (await import("./read.ts")).namespaceReadCommand,
  },
  {
    name: "namespace services",
    synopsis: "Lists the services of all namespaces",
    load: async () => (await import("./read.ts")).namespaceServicesCommand,
  },
  {
    name: "namespace update",
    synopsis: "Changes a namespace or its quota",
    load: async () => (await import("./change.ts")).namespaceUpdateCommand,
  },
  {
    name: "namespace usage",
    synopsis: "Compares the usage of namespaces with their quotas",
    load: async () => (await import("./read.ts")).namespaceUsageCommand,
  },
  {
    name: "namespace write",
    synopsis: "Creates or replaces a namespace from a file",
    load: async () => (await import("./change.ts")).namespaceWriteCommand,
  },
];
