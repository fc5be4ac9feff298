/**
 * Finds configuration files and parses each into settings.
 *
 * All disk access goes through an injected `ConfigReader`.
 */
import { pathBelow } from "../lib/path-below.ts";
import { unreachable } from "../lib/assert.ts";
import { renderMultiError } from "../lib/go/multi-error.ts";
import { escapeInline } from "../lib/text/characters.ts";
import { DecodeError, messageOf } from "../lib/errors.ts";
import { isLeftoverFile } from "../lib/leftover-file.ts";
import { decodeTextFile } from "../lib/text/text-file.ts";
import { parseSettingsText } from "../wire/hcl/settings-text.ts";
import { decodeSettings, renderDecodeProblems } from "./decode.ts";
import { moveDeprecated } from "./keys/deprecated.ts";
import { enterpriseWarnings } from "./keys/enterprise.ts";
import { removedKeys, renamedKeys, version8AclsEffect } from "./keys/keys-removed.ts";
import { goKind, isTree } from "./go-text.ts";
import { foldSingleDefinitions } from "./merge.ts";
import { ConfigError } from "./problems.ts";
import { fileSchema } from "./schema.ts";
import type { SettingTree, SettingValue } from "./settings.ts";

/** Result of looking up a path, following symbolic links. */
export type ConfigPath =
  | { readonly kind: "file"; readonly bytes: () => Uint8Array }
  | { readonly kind: "directory"; readonly names: readonly string[] }
  /** `reason` is the OS error text, such as "no such file or directory". */
  | { readonly kind: "failed"; readonly reason: string };

/** Reads configuration files. `bytes` may throw; the message is shown. */
export interface ConfigReader {
  stat(path: string): ConfigPath;
}

/** Value of `-config-format`, which overrides file extensions. */
export type ConfigFormat = "json" | "hcl";

/** One readable source: a file or a fragment from the command line. */
export interface ConfigSource {
  readonly name: string;
  readonly format: ConfigFormat;
  readonly text: string;
}

/** The sources found below some paths, in the order in which they are merged. */
export interface FoundSources {
  readonly sources: readonly ConfigSource[];
  readonly warnings: readonly string[];
}

/** Settings and warnings of one source. */
export interface ParsedSource {
  readonly tree: SettingTree;
  /** The settings with their deprecated keys in place. */
  readonly given: SettingTree;
  readonly warnings: readonly string[];
}

function formatOf(path: string): ConfigFormat | undefined {
  if (path.endsWith(".json")) return "json";
  return path.endsWith(".hcl") ? "hcl" : undefined;
}

function sourceFrom(path: string, format: ConfigFormat, read: () => Uint8Array): ConfigSource {
  try {
    return { name: path, format, text: decodeTextFile(read()) };
  } catch (error) {
    if (error instanceof DecodeError) {
      throw new ConfigError(`failed to parse ${path}: ${error.message}`, { cause: error });
    }
    const reason = messageOf(error);
    throw new ConfigError(`config: failed to read ${path}: ${reason}`, { cause: error });
  }
}

/** Files that Proconsul and Consul agents write at the top of the data directory. */
const agentFiles: ReadonlySet<string> = new Set([
  "acl-tokens.json",
  "auto-config.json",
  "checkpoint-signature",
  "clone-of",
  "cluster-id",
  "node-id",
  "proconsul.lock",
  "server_metadata.json",
  "update-sequence",
  "known-servers",
  "server-certificate.pem",
]);

/** Skips the agent's state files if the directory is also a data directory. Every agent writes `node-id` first. */
function configNames(names: readonly string[]): readonly string[] {
  return names.includes("node-id") ? names.filter((name) => !agentFiles.has(name)) : names;
}

/** Lists the paths that `findSources` looks up in a directory. It reads only those with a format. */
export function entriesIn(
  directory: { readonly path: string; readonly names: readonly string[] },
  format: ConfigFormat | undefined,
): readonly { readonly path: string; readonly format: ConfigFormat | undefined }[] {
  return configNames(directory.names)
    .toSorted()
    .filter((name) => !isLeftoverFile(name))
    .map((name) => ({ path: pathBelow(directory.path, name), format: format ?? formatOf(name) }));
}

/** The Linux packages and `cluster init` put these beside the configuration. */
const tokenFile = /\/(?:management|recovery)\.token$/u;

function sourcesInDirectory(
  reader: ConfigReader,
  directory: { readonly path: string; readonly names: readonly string[] },
  format: ConfigFormat | undefined,
): FoundSources {
  const sources: ConfigSource[] = [];
  const warnings: string[] = [];
  for (const { path, format: fileFormat } of entriesIn(directory, format)) {
    const found = reader.stat(path);
    if (found.kind === "directory") continue;
    if (fileFormat === undefined) {
      if (!tokenFile.test(path)) {
        warnings.push(`skipping file ${path}, extension must be .hcl or .json, or config format must be set`);
      }
      continue;
    }
    if (found.kind === "failed") {
      throw new ConfigError(`config: failed to read ${path}: open ${path}: ${found.reason}`);
    }
    sources.push(sourceFrom(path, fileFormat, found.bytes));
  }
  return { sources, warnings };
}

/** Reads the files at `paths`. A directory's files are read in name order, without recursion. Throws `ConfigError`. */
export function findSources(
  reader: ConfigReader,
  paths: readonly string[],
  format: ConfigFormat | undefined,
): FoundSources {
  const sources: ConfigSource[] = [];
  const warnings: string[] = [];

  for (const path of paths) {
    const found = reader.stat(path);
    switch (found.kind) {
      case "failed":
        throw new ConfigError(`config: Open failed on ${path}. open ${path}: ${found.reason}`);
      case "directory": {
        const inside = sourcesInDirectory(reader, { path, names: found.names }, format);
        sources.push(...inside.sources);
        warnings.push(...inside.warnings);
        break;
      }
      case "file": {
        // An explicitly named file may be `A.JSON`. In a directory it is skipped, as in Consul.
        const fileFormat = format ?? formatOf(path.toLowerCase());
        if (fileFormat === undefined) {
          throw new ConfigError(
            `file ${path} has unknown extension; must be .hcl or .json, or config format must be set`,
          );
        }
        sources.push(sourceFrom(path, fileFormat, found.bytes));
        break;
      }
      default:
        unreachable(found);
    }
  }

  return { sources, warnings };
}

/** Throws `DecodeError`. */
function parseText({ text, format }: ConfigSource, warn: (message: string) => void): SettingTree {
  // Provisioning scripts append a line to override a setting, which Consul allows.
  const onOverride = (message: string): void => warn(`${message}: the last value is used`);
  const value = parseSettingsText(text, { format, warn, onOverride }) as SettingValue;
  if (value === null) return {};
  if (isTree(value)) return value;
  const kind = goKind(value, "float64").replace("slice", "array").replace("float64", "number");
  throw new DecodeError(`json: cannot unmarshal ${kind} into Go value of type map[string]interface {}`);
}

/** Returns a warning for removed keys that are still tolerated. */
function knownOldKey(key: string, file: SettingTree): string | undefined {
  const path = key.toLowerCase();
  const effect = removedKeys.get(path);
  if (effect !== undefined) return `The '${path}' field was removed and is ignored. ${effect}`;
  if (path === "acl_enforce_version_8") {
    const warning = `config key "${path}" is deprecated and should be removed`;
    return file[key] === false ? `${warning}. ${version8AclsEffect}` : warning;
  }
  if (key.startsWith("audit.sink[") && key.endsWith("].name")) {
    return "config key audit.sink[].name is deprecated and should be removed";
  }
  return undefined;
}

function describeInvalidKey(key: string): string {
  const successor = renamedKeys.get(key.toLowerCase());
  const advice = successor === undefined ? "" : `: it was renamed to ${successor}`;
  return `invalid config key ${escapeInline(key)}${advice}`;
}

/** Parses one source and migrates deprecated keys. Throws `ConfigError` prefixed with the source's name. */
export function parseSource(source: ConfigSource): ParsedSource {
  if (source.text === "") return { tree: {}, given: {}, warnings: [] };

  const warnings: string[] = [];
  const warn = (message: string): void => void warnings.push(`${source.name}: ${message}`);
  try {
    const file = parseText(source, warn);
    const decoded = decodeSettings(fileSchema, file, source.format);
    decoded.warnings.forEach(warn);
    if (decoded.problems.length > 0) throw new ConfigError(renderDecodeProblems(decoded.problems));

    const unknown = decoded.unknownKeys.filter((key) => knownOldKey(key, file) === undefined);
    if (unknown.length > 0) throw new ConfigError(renderMultiError(unknown.map(describeInvalidKey)));

    const oldKeys = decoded.unknownKeys.map((key) => knownOldKey(key, file) ?? "");
    const modern = moveDeprecated(decoded.tree);
    const enterprise = enterpriseWarnings(modern.tree);
    warnings.push(...oldKeys, ...enterprise, ...modern.warnings);
    return { tree: foldSingleDefinitions(modern.tree), given: decoded.tree, warnings };
  } catch (error) {
    if (!(error instanceof ConfigError || error instanceof DecodeError)) throw error;
    throw new ConfigError(`failed to parse ${source.name}: ${error.message}`, { cause: error });
  }
}
