/** Redacts tokens and values from a request's URL and error message, for the request log and the audit log. */
import { once } from "../lib/once.ts";
import { commonNames } from "../wire/api/operation.ts";
import { areas, entriesOf } from "../wire/api/table.ts";
import type { HttpRequest } from "./types.ts";

type Url = Pick<HttpRequest, "path" | "search">;

const hidden = "<hidden>";
/** ACL paths that end in a token or its ID. `self` is not a secret. */
const aclPath = /^(\/v1\/acl\/(?:create|update|destroy|info|clone|list|token)\/)(?!self$)(.+)$/u;
/** Finds a token for the redaction of a path or an error, in any case and percent-encoding. */
const tokenParam = /(^|[&?;])((?:t|%74)(?:o|%6f)(?:k|%6b)(?:e|%65)(?:n|%6e)=)([^&]*)/giu;
/** Match the `accessor` parameters of the route table, where a caller may put the token's secret by mistake. */
const accessorPath = /^(\/v1\/acl\/(?:record|token)\/)([^/]+)/u;
const accessorParam = /((?:^|[&?;])(?:a|%61)(?:c|%63){2}(?:e|%65)(?:s|%73){2}(?:o|%6f)(?:r|%72)=)([^&]*)/giu;
const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/giu;
/** Enough to identify a token. */
const accessorLengthMax = 8;
/** A token, text that is compared with stored values such as a token's secret, or a check's output. */
const secretParams: ReadonlySet<string> = new Set(["token", "filter", "match", "search", "note"]);
/** The value of any other parameter is hidden: it may be a token under a wrong name. */
const shownParams = once((): ReadonlySet<string> => {
  const declared = areas.flatMap(entriesOf).flatMap(({ operation }) => Object.keys(operation.query ?? {}));
  return new Set([...commonNames, ...declared]).difference(secretParams);
});
/** The errors of a filter that quote a literal, up to the end of the message. Consul's servers have the same. */
const filterLiteral = /(?<=Failed to (?:coerce value|compile regular expression) )".*/su;
/** Shorter secrets are not redacted: they would match parts of ordinary words. */
const secretMin = 6;
/** With more secrets and accessors in one request, its error message is hidden as a whole. */
const secretsMax = 64;
/** Longest URL and error message in a log line. Any caller chooses them, and escaping multiplies their size. */
const loggedLengthMax = 4096;

/** Cuts a text before a word, so that no part of a token or a password escapes its redaction. */
export function clipped(text: string): string {
  if (text.length <= loggedLengthMax) return text;
  return `${text.slice(0, loggedLengthMax).replace(/\S{0,256}$/u, "")}... (${text.length} characters)`;
}

export function hasTokenParam(search: string): boolean {
  return search.search(tokenParam) >= 0;
}

export function redactedUrl({ path, search }: Url): string {
  const shown = redactedPath(path).replace(aclPath, `$1${hidden}`);
  return search === "" ? shown : `${shown}?${redactedQuery({ path, search })}`;
}

/** Shortens an accessor ID, and redacts the parameters that a missing `?` has left in the path. */
export function redactedPath(path: string): string {
  if (path.startsWith("/v1/acl/")) return shortenMatches(path.replace(/=.*/su, `=${hidden}`), accessorPath);
  return path.includes("=") ? shortenMatches(path.replace(tokenParam, `$1$2${hidden}`), accessorParam) : path;
}

export function redactedQuery({ path, search }: Url): string {
  const params = search.split("&").map((param) => {
    // A token ends up in the name if its `=` is missing or encoded.
    const end = param.indexOf("=");
    if (end < 0) return withShortIds(param);
    const name = param.slice(0, end);
    return `${withShortIds(name)}=${redactedValue(path, decoded(name).toLowerCase(), param.slice(end + 1))}`;
  });
  return params.join("&");
}

function redactedValue(path: string, name: string, value: string): string {
  // After a mistyped separator, a value contains further parameters.
  if (!shownParams().has(name) || /[?;=]/u.test(value)) return hidden;
  // The reason of a failed attempt is a worker's output. It needs `key:read`, and the log only `agent:read`.
  if (name === "reason" && path.startsWith("/v1/queue/")) return hidden;
  if (name === "accessor") return shortened(value);
  // A caller may have given a token's secret as the ID of a policy or role.
  return path.startsWith("/v1/acl/") ? withShortIds(value) : value;
}

/** Shortens the second group of each match. */
function shortenMatches(text: string, pattern: RegExp): string {
  return text.replace(pattern, (_, before: string, accessor: string) => before + shortened(accessor));
}

function shortened(accessor: string): string {
  return accessor.length > accessorLengthMax ? accessor.slice(0, accessorLengthMax) + hidden : accessor;
}

function withShortIds(text: string): string {
  return text.replace(uuid, shortened);
}

/** Redacts the request's secrets from an error message, and cuts a long one. */
export function withoutSecrets(
  text: string,
  request: Pick<HttpRequest, "path" | "search" | "header">,
): string {
  const inQuery = [...`${request.path}&${request.search}`.matchAll(tokenParam)].map(([, , , value = ""]) =>
    decoded(value),
  );
  const inPath = aclPath.exec(request.path)?.[2];
  const bearer = request.header("authorization")?.replace(/^bearer\s+/iu, "");
  const secrets = [request.header("x-consul-token"), bearer, ...inQuery, decoded(inPath ?? "")];

  const replacements = new Map(accessorsOf(request).map((one) => [one, shortened(one)]));
  // An error may quote an ID of the body, where a caller has put a token's secret by mistake.
  const quoted = request.path.startsWith("/v1/acl/") ? clipped(text).match(uuid) : null;
  for (const id of quoted ?? []) replacements.set(id, shortened(id));
  for (const secret of secrets) {
    if (secret !== undefined && secret.length >= secretMin) replacements.set(secret, hidden);
  }
  if (replacements.size > secretsMax) return hidden;
  return replaceInOnePass(clipped(text).replace(filterLiteral, hidden), replacements);
}

/** Prefers the longest value. In several passes, a caller's values could match the replacements and multiply them. */
function replaceInOnePass(text: string, replacements: ReadonlyMap<string, string>): string {
  const values = [...replacements.keys()].filter((value) => text.includes(value));
  if (values.length === 0) return text;

  const escaped = values.sort((a, b) => b.length - a.length).map((value) => RegExp.escape(value));
  return text.replaceAll(new RegExp(escaped.join("|"), "gu"), (value) => replacements.get(value) ?? hidden);
}

/** Returns the decoded `accessor` parameters that are long enough to be shortened. */
function accessorsOf({ path, search }: Url): readonly string[] {
  const matches = [accessorPath.exec(path), ...`${path}&${search}`.matchAll(accessorParam)];
  const values = new Set(matches.map((match) => decoded(match?.[2] ?? "")));
  return [...values].filter((value) => value.length > accessorLengthMax);
}

function decoded(value: string): string {
  try {
    return decodeURIComponent(value.replaceAll("+", " "));
  } catch {
    return value;
  }
}
