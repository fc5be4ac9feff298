/** Matches a request against the API table and extracts its path parameters. */
import { once } from "../../lib/once.ts";
import type { Permission } from "../acl/permission.ts";
import type { KeyReach } from "./operation.ts";
import { peer } from "./parameters.ts";
import { areas, entriesOf, type Entry } from "./table.ts";

export interface FoundOperation {
  /** Path template, such as `/v1/kv/{key}`. */
  readonly path: string;
  readonly permissions: readonly Permission[];
  readonly keys: KeyReach;
  /** Path parameters, not percent-decoded. */
  readonly names: Readonly<Record<string, string>>;
  /** Names of the accepted query parameters. */
  readonly parameters: readonly string[];
  /** True if `?peer=` reads data imported from a peer cluster. */
  readonly hasPeers: boolean;
}

interface Candidate {
  readonly entry: Entry;
  readonly pattern: RegExp;
}

/**
 * Most specific paths first: `/v1/query/{id}/execute` before `/v1/query/{id}`, and `/v1/acl/token/self` before
 * `/v1/acl/token/{accessor}`.
 */
const candidates = once((): readonly Candidate[] =>
  areas
    .flatMap(entriesOf)
    .toSorted((one, other) => fixedLength(other.path) - fixedLength(one.path))
    .map((entry) => ({ entry, pattern: patternOf(entry.path) })),
);

/** Scans the whole table, so it suits explanations but not request dispatch. `path` excludes the query string. */
export function findOperation(method: string, path: string): FoundOperation | undefined {
  for (const { entry, pattern } of candidates()) {
    const found = entry.method === method ? pattern.exec(path) : null;
    if (found === null) continue;
    const { permissions, keys = "none", query = {} } = entry.operation;
    const hasPeers = query["peer"] === peer.peer;
    return {
      path: entry.path,
      permissions,
      keys,
      names: { ...found.groups },
      parameters: Object.keys(query),
      hasPeers,
    };
  }
  return undefined;
}

function fixedLength(path: string): number {
  return path.replaceAll(/\{\w+\}/gu, "").length;
}

/** A trailing parameter matches the rest of the path; any other matches one segment. */
function patternOf(path: string): RegExp {
  const source = path
    .replace(/[.*+?^$()|[\]\\]/gu, "\\$&")
    .replace(/\{(\w+)\}$/u, "(?<$1>.*)")
    .replace(/\{(\w+)\}/gu, "(?<$1>[^/]+)");
  return new RegExp(`^${source}$`, "u");
}
