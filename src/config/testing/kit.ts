/** A host for tests: files in memory, fixed name and addresses. */
import { parseAgentArgs } from "../agent-flags.ts";
import { loadConfig, type ConfigHost, type ConfigSources, type LoadedConfig } from "../load.ts";
import type { ConfigPath } from "../sources.ts";
import { noNetwork } from "./no-network.ts";

/** Files by path: bytes, a string or a JSON value. */
export type TestFiles = Readonly<Record<string, Uint8Array | string | object>>;

function bytesOfFile(file: Uint8Array | string | object): Uint8Array {
  if (file instanceof Uint8Array) return file;
  return new TextEncoder().encode(typeof file === "string" ? file : JSON.stringify(file));
}

/** A host whose disk is `files`; every prefix of a path is a directory. */
export function testHost(files: TestFiles = {}, host: Partial<ConfigHost> = {}): ConfigHost {
  const stat = (path: string): ConfigPath => {
    const file = files[path];
    if (file !== undefined) return { kind: "file", bytes: () => bytesOfFile(file) };
    const inside = Object.keys(files).filter((name) => name.startsWith(`${path}/`));
    if (inside.length === 0) return { kind: "failed", reason: "no such file or directory" };
    return {
      kind: "directory",
      names: [...new Set(inside.map((name) => name.slice(path.length + 1).split("/", 1)[0] ?? ""))],
    };
  };
  return {
    reader: { stat },
    env: {},
    hostname: () => "host-1",
    hostAddresses: () => [{ address: "10.0.0.5", internal: false }],
    network: noNetwork,
    version: { version: "1.16.4", prerelease: "", metadata: "", revision: "" },
    ...host,
  };
}

/** Loads a configuration from a command line. Adds a data directory unless the line has one or `-dev`. */
export function testLoad(
  line: string,
  files: TestFiles = {},
  { learned = {}, ...host }: Partial<ConfigHost> & Pick<ConfigSources, "learned"> = {},
): LoadedConfig {
  const words = line.split(" ").filter((word) => word !== "");
  const needsData = !words.includes("-dev") && !line.includes("data-dir");
  const args = parseAgentArgs(needsData ? ["-data-dir=/data", ...words] : words);
  return loadConfig({ ...testHost(files, host), args, learned });
}
