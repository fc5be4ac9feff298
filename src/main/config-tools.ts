import type { ConfigTools } from "../cli/host.ts";

/** Configuration loading for CLI commands. Imported lazily, since few commands need it. */
export const configTools: ConfigTools = {
  validate: async (...args) => (await import("./validate-files.ts")).validate(...args),
  services: async (paths) => (await import("./config-host.ts")).services(paths),
};
