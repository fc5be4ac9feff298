/** `auto_reload_config`: triggers a reload when the configuration files change. */
import { join } from "node:path";
import type { AgentArgs } from "../config/agent-flags.ts";
import type { Config } from "../config/config.ts";
import { ConfigError } from "../config/problems.ts";
import { findSources } from "../config/sources.ts";
import type { Clock } from "../lib/clock.ts";
import { fileConfigReader } from "../runtime/data/config-reader.ts";
import { watchFiles } from "../runtime/data/file-watcher.ts";

/** Inputs that determine which files to watch. */
export interface ConfigFiles {
  readonly args: AgentArgs;
  /** Its certificate files are watched too. */
  readonly config: Config;
}

/** Compares contents, so other files in a configuration directory are ignored. */
export class AutoReload implements Disposable {
  readonly #args: AgentArgs;
  readonly #clock: Clock;
  #certificatePaths: readonly string[] = [];
  /** Contents that the agent has read, or has been asked to read. */
  #sources: string;
  #certificates = "[]";
  #changed: (() => void) | undefined;
  #watch: Disposable | undefined;

  /** Records the contents, so that `start` notices a change during the agent's startup. */
  constructor({ args, config }: ConfigFiles, clock: Clock) {
    this.#args = args;
    this.#clock = clock;
    this.#sources = JSON.stringify(sourceTexts(args));
    this.follow(config);
  }

  /** Calls `changed` at each change, until disposed. */
  start(changed: () => void): void {
    this.#changed = changed;
    this.#watchPaths();
    this.#compare();
  }

  /** Watches the certificates of `config` from now on. Call it before the agent reads them. */
  follow(config: Config): void {
    const paths = certificatesOf(config);
    if (paths.join("\0") === this.#certificatePaths.join("\0")) return;
    this.#certificatePaths = paths;
    this.#certificates = JSON.stringify(paths.map(textAt));
    if (this.#changed !== undefined) this.#watchPaths();
  }

  [Symbol.dispose](): void {
    this.#changed = undefined;
    this.#watch?.[Symbol.dispose]();
  }

  #watchPaths(): void {
    this.#watch?.[Symbol.dispose]();
    const paths = [...this.#args.configPaths, ...this.#certificatePaths];
    this.#watch = watchFiles(paths, { clock: this.#clock, changed: () => this.#compare() });
  }

  #compare(): void {
    const sources = JSON.stringify(sourceTexts(this.#args));
    const certificates = JSON.stringify(this.#certificatePaths.map(textAt));
    if (sources === this.#sources && certificates === this.#certificates) return;
    this.#sources = sources;
    this.#certificates = certificates;
    this.#changed?.();
  }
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

/** Lists the files and directories that a reload reads certificates from. */
function certificatesOf({ tls, externalChecks }: Config): readonly string[] {
  return [tls.https, tls.internalRpc, tls.grpc, externalChecks.tls].flatMap(
    ({ certFile, keyFile, caFile, caPath }) =>
      [certFile, keyFile, caFile, caPath].filter((path) => path !== undefined),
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
  if (found.kind === "directory")
    return JSON.stringify(
      found.names.toSorted().map((name) => fileText(fileConfigReader.stat(join(path, name)))),
    );
  return fileText(found);
}

function fileText(found: ReturnType<typeof fileConfigReader.stat>): string {
  try {
    return found.kind === "file" ? Buffer.from(found.bytes()).toString("latin1") : found.kind;
  } catch (error) {
    return String(error);
  }
}
