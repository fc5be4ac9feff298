/** Merges the snapshot agent's files and flags, and validates the result. */
import type { JsonRecord } from "../../client/json/shape.ts";
import { unreachable } from "../../lib/assert.ts";
import type { Destination } from "../../ports/backup-store.ts";
import type { Environment } from "../../lib/environment.ts";
import { suggestWord } from "../../lib/text/near-word.ts";
import { CommandFailure } from "../command.ts";
import { parseLogLevel } from "../l4-proxy/log.ts";
import type { LogSettings } from "../snapshot-tools.ts";
import { labelOf } from "./backup.ts";
import { configError, layerOf, layersOf, type Layer } from "./config-files.ts";
import { sections, storageSections, topKeys, type Section, type SectionValues } from "./keys.ts";

export interface SnapshotAgentConfig {
  readonly client: SectionValues<typeof topKeys>;
  readonly login: SectionValues<typeof sections.login> & { readonly meta: Readonly<Record<string, string>> };
  readonly log: LogSettings;
  /** Durations are in milliseconds. */
  readonly snapshot: SectionValues<typeof sections.snapshot>;
  readonly destinations: readonly Destination[];
  /** Settings without effect. */
  readonly warnings: readonly string[];
}

/** A required key is unset. `validate` only warns, since it does not see the flags. */
export class MissingSetting extends CommandFailure {
  readonly problem: string;

  constructor(problem: string) {
    super(configError(problem).message);
    this.problem = problem;
  }
}

type StorageKind = keyof typeof storageSections;
const storageKinds = Object.keys(storageSections) as readonly StorageKind[];

const minuteMs = 60_000;
/** Suits a daily job. */
const oneShotMaxAgeMs = 26 * 60 * minuteMs;

/** Later layers override earlier ones, and flags override all. Throws `CommandFailure`. */
export function buildConfig(
  layers: readonly Layer[],
  flags: JsonRecord,
  env: Environment = {},
): SnapshotAgentConfig {
  const nested = [...Object.keys(sections), ...storageKinds, "backup_destinations"];
  const client = readSection(topKeys, { layers, flags, nested });
  const log = readSection(sections.log, { layers: below(layers, "log"), flags });
  const snapshot = readSection(sections.snapshot, { layers: below(layers, "snapshot"), flags });

  const level = parseLogLevel(log.level);
  if (level === undefined) {
    throw configError(`the log level ${JSON.stringify(log.level)} is not trace, debug, info, warn or error`);
  }

  const { interval } = snapshot;
  if (interval > 0 && interval < 1_000) throw configError("the interval must be 0, or at least 1s");
  if (snapshot.max_age > 0 && snapshot.max_age <= interval) {
    throw configError("max_age must be longer than the interval");
  }
  if (interval > 0 && (snapshot.service === "" || snapshot.lock_key === "")) {
    throw configError("service and lock_key must not be empty");
  }

  const max_age = snapshot.max_age || (interval === 0 ? oneShotMaxAgeMs : 2 * interval + 5 * minuteMs);
  return {
    client,
    login: readLogin(below(layers, "login"), flags),
    log: { level, syslogFacility: log.enable_syslog ? log.syslog_facility : undefined },
    snapshot: { ...snapshot, max_age },
    ...readDestinations(layers, flags, env),
  };
}

function below(layers: readonly Layer[], name: string): readonly Layer[] {
  return layers.flatMap(({ where, values }) => layersOf(`${where}.${name}`, values[name]));
}

function isSet(value: unknown): boolean {
  return value !== undefined && value !== null;
}

/** Rejects unknown keys: with a misspelled bucket, backups would silently go to the working directory. */
function assertKnown(layers: readonly Layer[], known: readonly string[]): void {
  for (const { where, values } of layers) {
    const unknown = Object.keys(values).find((name) => !known.includes(name));
    if (unknown === undefined) continue;
    const meant = suggestWord(unknown, known);
    throw configError(
      `${where} has the unknown key ${JSON.stringify(unknown)}${meant === undefined ? "" : `; did you mean "${meant}"?`}`,
    );
  }
}

interface Sources {
  readonly layers: readonly Layer[];
  readonly flags: JsonRecord;
  /** Further valid keys, which the caller reads. */
  readonly nested?: readonly string[];
}

/** Error messages omit the value, which may be a secret. */
function readSection<Keys extends Section>(
  keys: Keys,
  { layers, flags, nested = [] }: Sources,
): SectionValues<Keys> {
  assertKnown(layers, [...Object.keys(keys), ...nested]);
  const entries = Object.entries(keys).map(([name, key]) => {
    const given = [
      ...layers.map(({ where, values }) => [`${where}.${name}`, values[name]] as const),
      [`-${key.flag}`, flags[key.flag]] as const,
    ];
    let value = key.initial;
    for (const [where, one] of given.filter(([, candidate]) => isSet(candidate))) {
      value = key.parse(one);
      if (value === undefined) throw configError(`${where} must be ${key.expected}`);
    }
    return [name, value];
  });
  return Object.fromEntries(entries) as SectionValues<Keys>;
}

function readLogin(layers: readonly Layer[], flags: JsonRecord): SnapshotAgentConfig["login"] {
  const login = readSection(sections.login, { layers, flags, nested: ["meta"] });
  if (login.auth_method !== "" && login.bearer_token + login.bearer_token_file === "") {
    throw new MissingSetting("login.auth_method needs bearer_token or bearer_token_file");
  }
  const meta = [...below(layers, "meta"), layerOf("-login-meta", flags["login-meta"] ?? {})].flatMap(
    ({ where, values }) =>
      Object.entries(values).map(([name, value]) => {
        if (typeof value !== "string") throw configError(`${where}.${name} must be a string`);
        return [name, value] as const;
      }),
  );
  return { ...login, meta: Object.fromEntries(meta) };
}

function readDestination(kind: StorageKind, sources: Sources): Destination {
  return { kind, ...readSection(storageSections[kind], sources) } as Destination;
}

/** Reports whether a destination differs from its defaults. */
function isConfigured(destination: Destination): boolean {
  const values: JsonRecord = { ...destination };
  const keys: Section = storageSections[destination.kind];
  return Object.entries(keys).some(
    ([name, { initial }]) => values[name] !== initial && values[name] !== "" && name !== "environment",
  );
}

function readDestinations(
  layers: readonly Layer[],
  flags: JsonRecord,
  env: Environment,
): Pick<SnapshotAgentConfig, "destinations" | "warnings"> {
  const single = storageKinds.map((kind) => readDestination(kind, { layers: below(layers, kind), flags }));

  const lists = below(layers, "backup_destinations");
  assertKnown(lists, storageKinds);
  const listed = lists.flatMap(({ where, values }) =>
    storageKinds.flatMap((kind) => {
      const list = values[kind] ?? [];
      if (!Array.isArray(list)) throw configError(`${where}.${kind} must be a list`);
      return list.map((one, at) =>
        readDestination(kind, { layers: [layerOf(`${where}.${kind}[${at}]`, one)], flags: {} }),
      );
    }),
  );

  const configured = single.filter(isConfigured);
  if (listed.length > 0 && configured[0] !== undefined) {
    throw configError(`backup_destinations cannot be combined with ${configured[0].kind} or its flags`);
  }
  const remote = configured.filter(({ kind }) => kind !== "local_storage");
  const chosen = [listed, remote, single.slice(0, 1)].find((some) => some.length > 0) ?? [];
  const destinations = chosen.map((one) => checked(one, env));

  const identities = destinations.map(identityOf);
  const repeated = destinations.find((one, at) => identities.indexOf(identityOf(one)) < at);
  if (repeated !== undefined) throw configError(`backup_destinations lists ${labelOf(repeated)} twice`);

  const isLocalUnused = remote.length > 0 && remote.length < configured.length;
  const unused = `local_storage is unused beside ${remote[0]?.kind}; list both in backup_destinations`;
  return { destinations, warnings: isLocalUnused ? [unused] : [] };
}

/** Identifies the objects that a destination writes. */
function identityOf(destination: Destination): string {
  const { s3_endpoint, s3_region, s3_static_snapshot_name, endpoint }: JsonRecord = { ...destination };
  const label = labelOf(destination).replace(/^\.\/|\/+$/gu, "");
  return JSON.stringify([label, s3_endpoint, s3_region, s3_static_snapshot_name, endpoint]);
}

/** No shell expands `~` in a file or after `-local-path=`. */
function expandHome(path: string, { HOME: home = "" }: Environment): string {
  if (!path.startsWith("~")) return path;
  if (home === "" || !/^~(?:\/|$)/u.test(path)) {
    throw configError(
      `the path ${JSON.stringify(path)} starts with "~" but names no known home; write it in full`,
    );
  }
  return home + path.slice(1);
}

function checked(destination: Destination, env: Environment): Destination {
  const need = (value: string, name: string): void => {
    if (value === "") throw new MissingSetting(`${destination.kind} needs ${name}`);
  };

  switch (destination.kind) {
    case "local_storage":
      return { ...destination, path: expandHome(destination.path || ".", env) };

    case "aws_storage":
      need(destination.s3_bucket, "s3_bucket");
      if (destination.access_key_id !== "") need(destination.secret_access_key, "secret_access_key");
      if (destination.secret_access_key !== "") need(destination.access_key_id, "access_key_id");
      if (destination.s3_kms_key !== "" && !destination.s3_enable_kms) {
        throw configError("s3_kms_key needs s3_enable_kms");
      }
      if (
        /(?:^|\/)\.\.?(?:\/|$)/u.test(`${destination.s3_key_prefix}/${destination.s3_static_snapshot_name}`)
      ) {
        throw configError('an S3 key must not have the segment "." or ".."');
      }
      return { ...destination, s3_key_prefix: destination.s3_key_prefix.replaceAll(/^\/+|\/+$/gu, "") };

    case "azure_blob_storage":
      need(destination.account_name, "account_name");
      need(destination.container_name, "container_name");
      if (destination.service_principal_secret !== "") {
        need(destination.service_principal_id, "service_principal_id");
        need(destination.tenant_id, "tenant_id");
      }
      return destination;

    case "google_storage":
      need(destination.bucket, "bucket");
      return destination;

    default:
      return unreachable(destination);
  }
}
