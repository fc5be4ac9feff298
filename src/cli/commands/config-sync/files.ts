/** Parses and validates the files of `config sync`. Each error names its file and line. */
import {
  identityNameCharacters,
  isIdentityName,
  isRoleName,
  policyNameProblem,
} from "../../../acl/rules/names.ts";
import { parseRules } from "../../../acl/rules/parse.ts";
import { templateUseProblem } from "../../../acl/rules/templates.ts";
import type { AclRole } from "../../../client/config-sync/cluster.ts";
import { lineOfProblem } from "../../../client/config-sync/error-line.ts";
import {
  entryOfFile,
  noPolicyMeta,
  parsePolicyMeta,
  parseQuery,
  parseRole,
  parseRule,
  policyObject,
  queryObject,
  roleObject,
  ruleObject,
  type PolicyMeta,
  type SyncObject,
} from "../../../client/config-sync/objects.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { parseUserJson, toUserObject } from "../../../client/json/user-json.ts";
import { parseEntry } from "../../../client/mesh/entry-parser.ts";
import { DecodeError, ProconsulError, unlessThrown } from "../../../lib/errors.ts";
import { decodeTextFile } from "../../../lib/text/text-file.ts";
import { memberText } from "../../file-flags.ts";
import { metaSuffix, nameInPath, noRulesText } from "./layout.ts";

export class BadFileError extends ProconsulError {
  readonly code = "bad-file";

  constructor(path: string, line: number, problem: string) {
    super(`${path}:${line}: ${problem}`);
  }
}

export interface ObjectFile {
  readonly path: string;
  readonly object: SyncObject;
  /** Throws `BadFileError` if `check` returns or throws an error. */
  verify(check: (object: SyncObject) => string | undefined): void;
}

export interface FileContext {
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly namespace: string;
  readonly warn: (message: string) => void;
}

/** The text of one object. */
interface Origin {
  readonly path: string;
  readonly text: string;
  /** Its index, in a file that is a list. */
  readonly item?: number;
}

/** Turns a `ProconsulError` of `work` into a `BadFileError`. Of Go's list of errors, keeps the first. */
function inFile<T>({ path, text, item }: Origin, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    const problem = error.message.replace(/\d+ errors? occurred:\n\t\* (.*)[^]*/u, "$1");
    throw new BadFileError(path, lineOfProblem(text, problem, item), problem);
  }
}

/** Sixteen times the request that an agent takes by default. Parsing needs up to fifty times as much memory. */
export const fileBytesMax = 8 * 2 ** 20;

/** Accepts a byte-order mark, UTF-16 and CRLF, so that a checkout on Windows has the same plan. */
function textOf(path: string, { files }: FileContext): string {
  const bytes = files.get(path) ?? new Uint8Array();
  if (bytes.length > fileBytesMax) {
    throw new BadFileError(path, 1, `the file exceeds ${fileBytesMax / 2 ** 20} MiB`);
  }
  return inFile({ path, text: "" }, () => decodeTextFile(bytes)).replaceAll("\r\n", "\n");
}

function objectFile(origin: Origin, convert: () => SyncObject): ObjectFile {
  const object = inFile(origin, convert);
  return {
    path: origin.path,
    object,
    verify: (check) =>
      inFile(origin, () => {
        const problem = check(object);
        if (problem !== undefined) throw new DecodeError(problem);
      }),
  };
}

function recordFile(
  path: string,
  context: FileContext,
  convert: (given: JsonRecord) => SyncObject,
): ObjectFile {
  const text = textOf(path, context);
  return objectFile({ path, text }, () => {
    const given = parseEntry(text, (message) => context.warn(`${path}: ${message}`));
    if (Object.keys(given).length === 0) throw new DecodeError("the file is empty");
    return convert(given);
  });
}

function withName(given: JsonRecord, path: string): JsonRecord {
  return Object.keys(given).some((name) => /^name$/iu.test(name))
    ? given
    : { ...given, Name: nameInPath(path) };
}

export function loadEntry(path: string, context: FileContext): ObjectFile {
  return recordFile(path, context, (given) => entryOfFile(given, context.namespace));
}

export function loadQuery(path: string, context: FileContext): ObjectFile {
  return recordFile(path, context, (given) => {
    if (context.namespace !== "") throw new DecodeError("queries belong to the default namespace");
    // Checked first, so that no other message can quote it.
    if (memberText(given, "Token") !== "") {
      throw new DecodeError("Token: a query with a token is never synced");
    }
    return queryObject(parseQuery(withName(given, path)));
  });
}

function roleProblem(role: AclRole): string | undefined {
  if (!isRoleName(role.Name)) return "Name may have only letters, digits, '-' and '_'";
  if (role.Policies?.some(({ ID, Name }) => ID !== "" && Name === "") === true) {
    return "Policies: link a policy by its Name: IDs differ between clusters";
  }

  const nodes = role.NodeIdentities ?? [];
  const names = [
    ...(role.ServiceIdentities ?? []).map((one) => one?.ServiceName),
    ...nodes.map((one) => one?.NodeName),
  ];
  const invalid = names.map((name) => name ?? "").find((name) => !isIdentityName(name));
  if (invalid !== undefined) {
    return `the identity "${invalid}" has an invalid name. ${identityNameCharacters}`;
  }
  if (nodes.some((one) => one?.Datacenter === "")) return "NodeIdentities: each needs a Datacenter";
  return role.TemplatedPolicies?.map((one) => (one ? templateUseProblem(one) : undefined)).find(Boolean);
}

export function loadRole(path: string, context: FileContext): ObjectFile {
  return recordFile(path, context, (given) => {
    const role = parseRole(withName(given, path), context.namespace);
    return { ...roleObject(role), problem: () => roleProblem(role) };
  });
}

function loadPolicyMeta(path: string, context: FileContext): PolicyMeta {
  if (!context.files.has(path)) return noPolicyMeta;
  const text = textOf(path, context);
  if (text.trim() === "") throw new BadFileError(path, 1, "the file is empty");
  return inFile({ path, text }, () => parsePolicyMeta(parseEntry(text, () => undefined)));
}

export function loadPolicy(path: string, context: FileContext): ObjectFile {
  const meta = loadPolicyMeta(path.replace(/\.hcl$/u, metaSuffix), context);
  const Name = nameInPath(path);
  const text = textOf(path, context);
  return objectFile({ path, text }, () => ({
    ...policyObject({ ...meta, Name, Rules: text.trim() === noRulesText.trim() ? "" : text }),
    // Earlier exports have an empty file for a policy without rules, so one may create a policy.
    problem: (stored) =>
      policyNameProblem(Name) ??
      (text.trim() === "" && stored !== undefined
        ? `the file is empty. For a policy without rules, write "${noRulesText.trim()}"`
        : void parseRules(text, context.namespace)),
  }));
}

function parseRuleList(text: string): readonly unknown[] {
  const list = parseUserJson(text);
  if (!Array.isArray(list)) throw new DecodeError("expected a list of binding rules");
  return list;
}

function ruleOfItem(item: unknown, AuthMethod: string, namespace: string): SyncObject {
  const rule = parseRule(toUserObject(item), namespace);
  if (![AuthMethod.toLowerCase(), ""].includes(rule.AuthMethod.toLowerCase())) {
    throw new DecodeError(`AuthMethod is "${rule.AuthMethod}", but the file is that of "${AuthMethod}"`);
  }
  return ruleObject({ ...rule, AuthMethod });
}

export function loadRules(path: string, context: FileContext): readonly ObjectFile[] {
  const method = nameInPath(path);
  if (!path.endsWith(".json") || !/^[\w-]+$/u.test(method)) {
    throw new BadFileError(path, 1, "the rules of an auth method are a list in METHOD.json");
  }

  const text = textOf(path, context);
  return inFile({ path, text }, () => parseRuleList(text)).map((given, item) =>
    objectFile({ path, text, item }, () => ruleOfItem(given, method, context.namespace)),
  );
}

/** Files of Vault and Nomad parse too, but give no rule. Throws `RulesError`. */
function isPolicyText(text: string, namespace: string): boolean {
  const parsed = parseRules(text, namespace);
  return (
    text.trim() === noRulesText.trim() ||
    [parsed, ...(parsed.blocks ?? [])].some(({ rules }) => rules.length > 0)
  );
}

/** Returns the objects that a file of an unknown folder would define in one of the known folders. */
export function objectsInStray(path: string, bytes: Uint8Array, namespace: string): readonly SyncObject[] {
  const text = unlessThrown(ProconsulError, () => decodeTextFile(bytes)) ?? "";
  const record = (): JsonRecord => parseEntry(text, () => undefined);
  // A policy's name may have a slash.
  const names = new Set([nameInPath(path), nameInPath(path.replace(/^.*\//u, ""))]);
  const readings: readonly (() => SyncObject | readonly SyncObject[])[] = [
    () => entryOfFile(record(), namespace),
    ...[...names].flatMap((Name) => [
      () => roleObject(parseRole({ Name, ...record() }, namespace)),
      () => parseRuleList(text).map((item) => ruleOfItem(item, Name, namespace)),
      () =>
        path.endsWith(".hcl") && isPolicyText(text, namespace)
          ? policyObject({ ...noPolicyMeta, Name, Rules: text })
          : [],
    ]),
  ];
  return readings.flatMap((read) => unlessThrown(ProconsulError, read) ?? []);
}

/** Returns accessor IDs and auth methods in lower case. An error never quotes a line, which may be a secret. */
export function loadAdmins(path: string, context: FileContext): ReadonlySet<string> {
  const lines = textOf(path, context)
    .split("\n")
    .map((line) => line.replace(/#.*/u, "").trim().toLowerCase());
  const bad = lines.findIndex((line) => !/^[\w-]*$/u.test(line));
  if (bad >= 0) {
    throw new BadFileError(path, bad + 1, "expected one accessor ID, or the name of one auth method");
  }
  return new Set(lines.filter((line) => line !== ""));
}
