/** `auto_reload_config`: triggers a reload when the configuration files change. */
import type { AgentArgs } from "../config/agent-flags.ts";
import type { Config } from "../config/config.ts";
import { ConfigError } from "../config/problems.ts";
import { findSources } from "../config/sources.ts";
import { systemClock } from "../runtime/clock.ts";
import { fileConfigReader } from "../runtime/data/config-reader.ts";
import { watchFiles } from "../runtime/data/file-watcher.ts";

/** Inputs that determine which files to watch. */
export interface ConfigFiles {
  readonly args: AgentArgs;
  /** Its certificate files are watched too. */
  readonly config: Config;
}

/** Returns the contents of all watched files, for change detection. Other files in a config directory are ignored. */
export function contentsOf({ args, config }: ConfigFiles): string {
  return JSON.stringify([...sourceTexts(args), ...certificatesOf(config).map(textAt)]);
}

/** Calls `changed` when the files differ from `contents`, and on each later change, until disposed. */
export function watchContents(files: ConfigFiles, contents: string, changed: () => void): Disposable {
  let known = contents;
  const check = (): void => {
    const now = contentsOf(files);
    if (now === known) return;
    known = now;
    changed();
  };
  const paths = [...files.args.configPaths, ...certificatesOf(files.config)];
  const watching = watchFiles(paths, { clock: systemClock, changed: check });
  // The files may have changed during startup.
  check();
  return watching;
}

/** Lists the files that may contain secrets: configuration files and TLS private keys. */
export function secretFilesOf({ args, config: { tls, etcd } }: ConfigFiles): readonly string[] {
  const stanzas = [tls.https, tls.internalRpc, tls.grpc, etcd?.tls];
  const keys = [...stanzas.map((one) => one?.keyFile), etcd?.passwordFile].flatMap((file) => file ?? []);
  try {
    return [...new Set([...sourcesOf(args).map(({ name }) => name), ...keys])];
  } catch (error) {
    // If the configuration has become invalid, the next reload reports it.
    if (error instanceof ConfigError) return keys;
    throw error;
  }
}

function certificatesOf({ tls }: Config): readonly string[] {
  return [tls.https, tls.internalRpc, tls.grpc].flatMap(({ certFile, keyFile, caFile }) =>
    [certFile, keyFile, caFile].filter((file) => file !== undefined),
  );
}

/** Throws `ConfigError`. */
function sourcesOf({ configPaths, configFormat }: AgentArgs): ReturnType<typeof findSources>["sources"] {
  return findSources(fileConfigReader, configPaths, configFormat).sources;
}

/** A read error counts as a change, so the reload reports it. */
function sourceTexts(args: AgentArgs): readonly string[] {
  try {
    return sourcesOf(args).flatMap(({ name, text }) => [name, text]);
  } catch (error) {
    if (error instanceof ConfigError) return [error.message];
    throw error;
  }
}

function textAt(path: string): string {
  const found = fileConfigReader.stat(path);
  try {
    return found.kind === "file" ? Buffer.from(found.bytes()).toString("latin1") : found.kind;
  } catch (error) {
    return String(error);
  }
}
