/**
 * Recognizes errors by their text, which is all that Consul's RPC and HTTP API carry. No other file may do that.
 *
 * Each function takes a thrown value or a message. Quoted text is ignored, since it comes from a user: a key named
 * "Permission denied" does not make its error a denial. Consul's single quotes have no escapes, so an apostrophe in a
 * name ends them, and the rest of that name can still match.
 */
import { makingCallPrefix, type ErrorCode } from "./code.ts";
import * as codes from "./codes.ts";
import { messageOf } from "../../lib/errors.ts";

/** Skipping stray escapes keeps the search linear. An apostrophe opens no quote. */
const quoted = /\\.|"[^"\\]*(?:\\.[^"\\]*)*"|\B'[^']*'/gu;
/** Go wraps a cause after a colon, gRPC after `desc =`, a list of errors after `*`, and a client in parentheses. */
const beforeCause = /(?:^|[:=*] |[(\n])$/u;

function withoutQuoted(text: string): string {
  return text.replace(quoted, '""');
}

/** Returns the literal parts of a code's text. One word stands between each two. */
function partsOf({ text }: ErrorCode): readonly string[] {
  return withoutQuoted(text).split("%s");
}

function startsWithParts(text: string, [first = "", ...rest]: readonly string[], isWhole: boolean): boolean {
  if (!text.startsWith(first)) return false;
  if (rest.length === 0) return !isWhole || text.length === first.length;
  for (let at = first.length; at < text.length && text[at] !== " "; at += 1) {
    if (startsWithParts(text.slice(at + 1), rest, isWhole)) return true;
  }
  return false;
}

function includesCode(text: string, code: ErrorCode): boolean {
  const parts = partsOf(code);
  const [first = ""] = parts;
  for (let at = text.indexOf(first); at >= 0 && at < text.length; at = text.indexOf(first, at + 1)) {
    const isInPlace = code.at !== undefined || beforeCause.test(text.slice(Math.max(0, at - 2), at));
    if (isInPlace && startsWithParts(text.slice(at), parts, code.at === "end")) return true;
  }
  return false;
}

/** Tests whether an error, or a cause that its message wraps, has one of the codes. */
export function hasCode(error: unknown, ...wanted: readonly ErrorCode[]): boolean {
  if (error === undefined) return false;
  const text = withoutQuoted(messageOf(error));
  return wanted.some((code) => includesCode(text, code));
}

/** Returns the message without the prefixes of its hops. */
export function originalText(error: unknown): string {
  let text = messageOf(error);
  while (text.startsWith(makingCallPrefix)) text = text.slice(makingCallPrefix.length);
  return text;
}

/** Returns the first of `wanted` that the error itself has. Ignores wrapped causes. */
export function leadingCode<Code extends ErrorCode>(
  error: unknown,
  wanted: readonly Code[],
): Code | undefined {
  const text = withoutQuoted(originalText(error));
  return wanted.find((code) => startsWithParts(text, partsOf(code), false));
}

/** Tests whether a message is the code's text, without hops or details. */
export function isBareCode(message: string, code: ErrorCode): boolean {
  return message === code.text;
}

/** Matches the error of a token that lacks a permission or is unknown. */
export function isDenial(error: unknown): boolean {
  return hasCode(error, codes.permissionDenied, codes.aclNotFound);
}

/** Matches the error of a server that lacks an RPC method, such as Consul or an older release. */
export function isUnknownMethod(error: unknown): boolean {
  return hasCode(error, codes.unknownMethod, codes.unknownRpcService);
}

/** Matches the error of a write to a namespace that is missing or being deleted. */
export function isNamespaceGone(error: unknown): boolean {
  return hasCode(error, codes.missingNamespace, codes.deletedNamespace);
}

/** Matches the error of a write that a namespace has no room for. */
export function isNamespaceFull(error: unknown): boolean {
  return hasCode(error, codes.quotaExceeded) && !hasCode(error, codes.namespaceRateExceeded);
}

/** Tests whether a failed write may have been applied. Errs toward true, since Go's network errors have many texts. */
export function isIndefinite(error: unknown): boolean {
  return /leader|timed out|timeout|deadline|EOF|connection|i\/o|shut ?down/iu.test(
    withoutQuoted(messageOf(error)),
  );
}

/** Tests whether a connection failed in TLS. The texts come from Go or from the runtime's TLS library. */
export function isTlsFailure(error: unknown): boolean {
  const text = messageOf(error);
  // A frozen server also leaves a handshake unanswered.
  return /tls|x509|certificate|handshake/iu.test(text) && !text.includes("handshake timed out");
}

/** Returns the servers' `session_ttl_min` from their refusal of a TTL. */
export function parseSessionTtlMin(error: unknown): string | undefined {
  return hasCode(error, codes.invalidSessionTtl)
    ? / between \[([^=]+)=/u.exec(messageOf(error))?.[1]
    : undefined;
}

/** Returns the cluster whose open stream made a peer refuse another. Consul names none. */
export function parseActiveCluster(error: unknown): string | undefined {
  return hasCode(error, codes.activePeeringStream)
    ? /from cluster (\S+);/u.exec(messageOf(error))?.[1]
    : undefined;
}

type Groups = Readonly<Record<string, string>> | undefined;

/** Returns the `right` and the quoted `name` that a denial asks for. */
export function parseMissingPermission(message: string): Groups {
  return /lacks permission '(?<right>\w+:\w+)'(?: on (?<name>"(?:[^"\\]|\\.)*"))?/u.exec(message)?.groups;
}

/** Returns the `method` and `path` that the client appends to a bare denial. */
export function parseDeniedRequest(message: string): Groups {
  return /Permission denied \((?<method>[A-Z]+) (?<path>\/v1\/\S+)\)/u.exec(message)?.groups;
}
