/** The `services` commands of the registry. */
import type { RegistryEntry } from "../../registry-entry.ts";

export const serviceCommands: readonly RegistryEntry[] = [
  {
    name: "services deregister",
    synopsis: "Deregisters services from the agent",
    load: async () => (await import("./deregister.ts")).servicesDeregisterCommand,
  },
  {
    name: "services drain",
    synopsis: "Takes instances out of traffic, through any agent",
    load: async () => (await import("../overrides/change.ts")).servicesDrainCommand,
  },
  {
    name: "services explain",
    synopsis: "Shows who registered, drained or reweighted an instance",
    load: async () => (await import("./explain.ts")).servicesExplainCommand,
  },
  {
    name: "services export",
    synopsis: "Exports a service to peer clusters",
    load: async () => (await import("./export.ts")).servicesExportCommand,
  },
  {
    name: "services exported-services",
    synopsis: "Lists the services exported to peers",
    load: async () => (await import("./shared.ts")).exportedServicesCommand,
  },
  {
    name: "services imported-services",
    synopsis: "Lists the services imported from peers",
    load: async () => (await import("./shared.ts")).importedServicesCommand,
  },
  {
    name: "services overrides",
    synopsis: "Lists drains and weight overrides",
    load: async () => (await import("../overrides/list.ts")).servicesOverridesCommand,
  },
  {
    name: "services register",
    synopsis: "Registers services with the agent",
    load: async () => (await import("./register.ts")).servicesRegisterCommand,
  },
  {
    name: "services undrain",
    synopsis: "Ends the drain of instances",
    load: async () => (await import("../overrides/change.ts")).servicesUndrainCommand,
  },
  {
    name: "services update",
    synopsis: "Changes a service's tags, metadata or weights",
    load: async () => (await import("./update.ts")).servicesUpdateCommand,
  },
  {
    name: "services weight",
    synopsis: "Overrides or resets the weight of instances",
    load: async () => (await import("../overrides/change.ts")).servicesWeightCommand,
  },
];
