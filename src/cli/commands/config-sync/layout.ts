/** The paths of objects in a directory. */
import {
  policyKind,
  queryKind,
  roleKind,
  ruleKind,
  type SyncObject,
} from "../../../client/config-sync/objects.ts";
import { textAt } from "../../../lib/text/json-path.ts";

export const adminsFile = "admins.txt";
export const entryFolder = "config";
export const metaSuffix = ".meta.json";

export const folders: ReadonlyMap<string, string> = new Map([
  [policyKind, "policies"],
  [roleKind, "roles"],
  [ruleKind, "binding-rules"],
  [queryKind, "queries"],
]);

/** Returns the top folder of a kind. */
export function folderOf(kind: string): string {
  return folders.get(kind) ?? entryFolder;
}

/** Returns the folder that an export gives a kind. */
export function exportFolderOf(kind: string): string {
  return folders.get(kind) ?? `${entryFolder}/${kind}`;
}

/** The whole file of a policy without rules. An empty file is more likely an accident. */
export const noRulesText = "# No rules\n";

/** Names the query template without a name. */
export const catchAllName = "catch-all";

/** Fits any policy's name. Windows limits a path to 260 characters, which leaves about 90 for the checkout. */
const stemLengthMax = 132;
const windowsDevice = /^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)/iu;

function percentEncoded(text: string): string {
  return Array.from(
    new TextEncoder().encode(text),
    (byte) => `%${byte.toString(16).padStart(2, "0").toUpperCase()}`,
  ).join("");
}

/**
 * Returns the path that an export gives an object. It is valid on Windows too, and never hidden. Only a policy and an
 * auth method, whose names are short, take them from the path.
 */
export function pathOf({ kind, name: own, body }: SyncObject): string {
  const name = kind === ruleKind ? textAt(body, "AuthMethod") : own || catchAllName;
  const escaped = name.replaceAll(/^\.|[^\w.-]/gu, percentEncoded);
  const stem = windowsDevice.test(escaped) ? percentEncoded(escaped.charAt(0)) + escaped.slice(1) : escaped;
  return `${exportFolderOf(kind)}/${stem.slice(0, stemLengthMax)}${kind === policyKind ? ".hcl" : ".json"}`;
}

/** Returns the name in the path of a policy, role, auth method or query. */
export function nameInPath(path: string): string {
  return path
    .replace(/^[^/]*\//u, "")
    .replace(/(?:\.meta)?\.(?:hcl|json)$/u, "")
    .replaceAll(/%([0-7][\dA-F])/giu, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}
