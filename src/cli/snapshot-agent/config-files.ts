/** Reads the `snapshot_agent` objects of configuration files. */
import type { JsonRecord } from "../../client/json/shape.ts";
import { parseUserHcl } from "../../client/json/user-hcl.ts";
import { parseUserObject } from "../../client/json/user-json.ts";
import type { ConfigReader, ConfigSource } from "../../config/sources.ts";
import { messageOf } from "../../lib/errors.ts";
import { suggestWord } from "../../lib/text/near-word.ts";
import { decodeTextFile } from "../../lib/text/text-file.ts";
import { CommandFailure } from "../command.ts";
import { sections, storageSections } from "./keys.ts";

/** An object of settings. `where` names it in error messages. */
export interface Layer {
  readonly where: string;
  readonly values: JsonRecord;
}

export function configError(problem: string): CommandFailure {
  return new CommandFailure(`Error in the snapshot agent's configuration: ${problem}`);
}

/** Throws `CommandFailure` unless `value` is an object. */
export function layerOf(where: string, value: unknown): Layer {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw configError(`${where} must be an object`);
  }
  return { where, values: value as JsonRecord };
}

/** As `layerOf`, for a value that may be unset, or a list of HCL blocks. */
export function layersOf(where: string, value: unknown): readonly Layer[] {
  if (value === undefined || value === null) return [];
  const blocks: readonly unknown[] = Array.isArray(value) && value.length > 0 ? value : [value];
  return blocks.map((block) => layerOf(where, block));
}

/** The snapshot agent's part of one file. */
export interface ConfigFile {
  readonly layers: readonly Layer[];
  /** True if the file has other keys than `snapshot_agent`. */
  readonly isShared: boolean;
}

const destinationKeys: readonly string[] = [...Object.keys(storageSections), "backup_destinations"];
/** Keys of the snapshot agent that no agent's configuration has. */
const ownKeys: readonly string[] = [
  ...Object.keys(sections),
  ...Object.values(storageSections).flatMap((section) => Object.keys(section)),
  "http_addr",
  "token",
];

/** Rejects settings that would be lost, since backups would then go elsewhere. Throws `CommandFailure`. */
export function parseConfigFile({ name, format, text }: ConfigSource): ConfigFile {
  let values: JsonRecord;
  try {
    values = format === "hcl" ? parseUserHcl(text) : parseUserObject(text);
  } catch (error) {
    // The HCL parser repeats a word that lacks its quotes, which may be a secret.
    const problem = messageOf(error).replace(/Unknown token: .*/su, "invalid value; a string needs quotes");
    throw configError(`${name}: ${problem}`);
  }
  const layers = layersOf(`${name}: snapshot_agent`, values["snapshot_agent"]);
  const others = Object.keys(values).filter((key) => key !== "snapshot_agent");
  for (const key of others) {
    if (destinationKeys.includes(key) || (layers.length > 0 && ownKeys.includes(key))) {
      throw configError(`${name}: "${key}" must be inside "snapshot_agent"`);
    }
    if (suggestWord(key, ["snapshot_agent"]) !== undefined) {
      throw configError(`${name} has the unknown key ${JSON.stringify(key)}; did you mean "snapshot_agent"?`);
    }
  }
  assertSingleDestinations(layers);
  return { layers, isShared: others.length > 0 };
}

/** Repeated blocks are merged, so the second of two buckets in one file would replace the first. */
function assertSingleDestinations(layers: readonly Layer[]): void {
  for (const kind of Object.keys(storageSections)) {
    const blocks = layers.flatMap(({ where, values }) => layersOf(`${where}.${kind}`, values[kind]));
    const keys = blocks.flatMap(({ values }) => Object.keys(values));
    if (new Set(keys).size < keys.length) {
      throw configError(`${blocks[0]?.where} is repeated; list several destinations in backup_destinations`);
    }
  }
}

/**
 * Reads files, and the `.json` and `.hcl` files of directories in alphabetical order. Files without `snapshot_agent`
 * are skipped, so the directory may be an agent's. Throws `CommandFailure`.
 */
export function readLayers(
  reader: ConfigReader,
  paths: readonly string[],
  warn: (message: string) => void = () => undefined,
): readonly Layer[] {
  const read = (path: string, isListed: boolean): readonly Layer[] => {
    const format = /\.hcl$/iu.test(path) ? "hcl" : "json";
    const found = reader.stat(path);
    if (found.kind === "failed") {
      // Consul Enterprise does not open the HCL files of a directory, so an agent's may be closed to this user.
      if (format === "json" || !isListed) throw configError(`${path}: ${found.reason}`);
      warn(`${path} is skipped: ${found.reason}`);
      return [];
    }

    if (found.kind === "directory") {
      const names = isListed ? [] : found.names.filter((name) => /\.(?:json|hcl)$/iu.test(name)).sort();
      return names.flatMap((name) => read(`${path.replace(/\/$/u, "")}/${name}`, true));
    }

    let text: string;
    try {
      text = decodeTextFile(found.bytes());
    } catch (error) {
      throw configError(`${path}: ${messageOf(error)}`);
    }
    return parseConfigFile({ name: path, format, text }).layers;
  };

  const layers = paths.flatMap((path) => read(path, false));
  if (paths.length > 0 && layers.length === 0) {
    throw configError(`no JSON or HCL file in ${paths.join(", ")} has a "snapshot_agent" object`);
  }
  return layers;
}
