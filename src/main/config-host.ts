/** Configuration inputs from this host: files, environment, addresses and limits. */
import { hostname, networkInterfaces } from "node:os";
import type { ServiceFiles } from "../cli/host.ts";
import { noArgs, type AgentArgs } from "../config/agent-flags.ts";
import { loadConfig, type ConfigHost } from "../config/load.ts";
import { ConfigError } from "../config/problems.ts";
import { entriesIn, type ConfigPath, type ConfigReader } from "../config/sources.ts";
import { buildInfo } from "../runtime/build-info.ts";
import { fileConfigReader, loadConfigPath } from "../runtime/data/config-reader.ts";
import { systemNetwork } from "../runtime/host/network.ts";
import { openFilesMax } from "../runtime/host/system-facts.ts";

export function configHost(reader = fileConfigReader): ConfigHost {
  const { compatibleVersion, revision } = buildInfo();
  const files = openFilesMax();
  return {
    reader,
    env: process.env,
    hostname,
    hostAddresses: () =>
      Object.values(networkInterfaces()).flatMap((addresses) =>
        (addresses ?? []).map(({ address, internal }) => ({ address, internal })),
      ),
    network: systemNetwork,
    version: { version: compatibleVersion, prerelease: "", metadata: "", revision },
    ...(files === undefined ? {} : { fileDescriptorsMax: files }),
  };
}

/** Reads the configuration files on one thread of the pool, and returns a reader that knows only these. */
export async function preloadConfig({ configPaths, configFormat }: AgentArgs): Promise<ConfigReader> {
  const loaded = new Map<string, ConfigPath>();
  for (const path of configPaths) {
    const found = await loadConfigPath(path);
    loaded.set(path, found);
    if (found.kind !== "directory") continue;
    for (const entry of entriesIn({ path, names: found.names }, configFormat)) {
      if (!loaded.has(entry.path)) {
        loaded.set(
          entry.path,
          await loadConfigPath(entry.path, { skipsContent: entry.format === undefined }),
        );
      }
    }
  }
  return { stat: (path) => loaded.get(path) ?? { kind: "failed", reason: "not a configuration file" } };
}

/** The services that configuration files define, for `services register`. */
export function services(paths: readonly string[]): ServiceFiles {
  return verdict(() => {
    // Dev mode does not require settings, such as data_dir, that service files lack.
    const args = { ...noArgs, configPaths: paths, devMode: true };
    const { config, warnings } = loadConfig({ ...configHost(), args });
    return { kind: "valid", services: config.services, warnings };
  });
}

/** Converts a `ConfigError` of `load` into a result. */
export function verdict<T>(load: () => T): T | { readonly kind: "invalid"; readonly problem: string } {
  try {
    return load();
  } catch (error) {
    if (error instanceof ConfigError) return { kind: "invalid", problem: error.message };
    throw error;
  }
}
