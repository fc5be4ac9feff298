/**
 * Request logging with Consul's messages: every request at debug level, failures as errors. Tokens and values are
 * redacted from URLs and error messages.
 */
import type { Clock } from "../lib/clock.ts";
import { renderDuration } from "../lib/duration.ts";
import { quoteGo } from "../lib/go/quote.ts";
import type { Log, LogFields } from "../lib/log.ts";
import { once } from "../lib/once.ts";
import { commonNames } from "../wire/api/operation.ts";
import { areas, entriesOf } from "../wire/api/table.ts";
import type { HttpRequest } from "./types.ts";

const hidden = "<hidden>";
/** ACL paths that end in a token or its ID. `self` is not a secret. */
const aclPath = /^(\/v1\/acl\/(?:create|update|destroy|info|clone|list|token)\/)(?!self$)(.+)$/u;
/** Matches `token` in any case and percent-encoding, also after a mistyped separator. */
const tokenParam = /(^|[&?;])((?:t|%74)(?:o|%6f)(?:k|%6b)(?:e|%65)(?:n|%6e)=)([^&]*)/giu;
/** Match the `accessor` parameters of the route table, where a caller may put the token's secret by mistake. */
const accessorPath = /^(\/v1\/acl\/(?:record|token)\/)([^/]+)/u;
const accessorParam = /((?:^|[&?;])(?:a|%61)(?:c|%63){2}(?:e|%65)(?:s|%73){2}(?:o|%6f)(?:r|%72)=)([^&]*)/giu;
const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/giu;
/** Enough to identify a token. */
const accessorLengthMax = 8;
/** The reason of a failed attempt is a worker's output. It needs `key:read`, and the log only `agent:read`. */
const queuePath = /^\/v1\/queue\//u;
const reasonParam = /((?:^|&)reason=)[^&]*/gu;
/** Their text is compared with stored values, such as a token's secret, or is a check's output. */
const valueParams: ReadonlySet<string> = new Set(["filter", "match", "search", "note"]);
/** The value of any other parameter is hidden: it may be a token under a wrong name. */
const shownParams = once((): ReadonlySet<string> => {
  const declared = areas.flatMap(entriesOf).flatMap(({ operation }) => Object.keys(operation.query ?? {}));
  return new Set([...commonNames, ...declared].filter((name) => !valueParams.has(name)));
});
/** A name, also after a mistyped separator. */
const paramName = /(?:^|[?;])([^=?;]+)=/gu;
/** A name with or without a value. A token ends up there if its `=` is missing or encoded. */
const anyParamName = /(?:^|[&?;])[^=&?;]+/gu;
/** The errors of a filter that quote a literal, up to the end of the message. Consul's servers have the same. */
const filterLiteral = /(?<=Failed to (?:coerce value|compile regular expression) )".*/su;
/** Shorter secrets are not redacted: they would match parts of ordinary words. */
const secretMin = 6;
/** With more secrets and accessors in one request, its error message is hidden as a whole. */
const secretsMax = 64;
/** Longest URL and error message in a log line. Any caller chooses them, and escaping multiplies their size. */
const loggedLengthMax = 4096;

/** Cuts a text before a word, so that no part of a token or a password escapes its redaction. */
function clipped(text: string): string {
  if (text.length <= loggedLengthMax) return text;
  return `${text.slice(0, loggedLengthMax).replace(/\S{0,256}$/u, "")}... (${text.length} characters)`;
}

export function redactedUrl({ path, search }: Pick<HttpRequest, "path" | "search">): string {
  const shown = redactedPath(path).replace(aclPath, `$1${hidden}`);
  return search === "" ? shown : `${shown}?${redactedQuery({ path, search })}`;
}

/** Shortens an accessor ID, and redacts the parameters that a missing `?` has left in the path. */
export function redactedPath(path: string): string {
  const shown = path.includes("=") ? redactedParams(path) : path;
  return shown.startsWith("/v1/acl/") ? shortenMatches(withoutValues(shown), accessorPath) : shown;
}

function redactedParams(text: string): string {
  return shortenMatches(text.replace(tokenParam, `$1$2${hidden}`), accessorParam);
}

function withoutValues(text: string): string {
  return text.replace(/[^&]+/gu, (param) => {
    for (const { 0: start, 1: name = "", index } of param.matchAll(paramName)) {
      if (!shownParams().has(decoded(name).toLowerCase())) return param.slice(0, index) + start + hidden;
    }
    return param;
  });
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

export function redactedQuery({ path, search }: Pick<HttpRequest, "path" | "search">): string {
  const shown = redactedParams(withoutValues(search)).replace(anyParamName, withShortIds);
  // A caller may have given a token's secret as the ID of a policy or role.
  if (path.startsWith("/v1/acl/")) return withShortIds(shown);
  return queuePath.test(path) ? shown.replace(reasonParam, `$1${hidden}`) : shown;
}

/** The address of a client with its port, if it has one. */
export function remoteOf({ remoteAddress, remotePort }: HttpRequest): string {
  const host = remoteAddress.includes(":") ? `[${remoteAddress}]` : remoteAddress;
  return remotePort === undefined ? host : `${host}:${remotePort}`;
}

export class RequestLog {
  readonly #log: Log;
  readonly #clock: Clock | undefined;
  readonly #warned = new Set<string>();

  constructor(log: Log, clock: Clock | undefined) {
    this.#log = log;
    this.#clock = clock;
  }

  /** Reports whether `begin` may log this request. */
  wants(request: HttpRequest): boolean {
    return this.#log.wants("debug") || request.search.includes("token=");
  }

  /** Returns a callback that logs the finished request, or `undefined` if debug logging is off. */
  begin(request: HttpRequest): (() => void) | undefined {
    if (request.search.includes("token=") && this.#log.wants("warn")) this.#warnOfToken(request);
    if (!this.#log.wants("debug")) return undefined;
    const clock = this.#clock;
    const startMs = clock?.monotonicMs() ?? 0;
    return () => {
      const latency = clock === undefined ? undefined : renderDuration((clock.monotonicMs() - startMs) * 1e6);
      this.#log.debug("Request finished", { ...about(request), latency });
    };
  }

  /** Logs a failed request. If the client has disconnected, logs at debug level only. */
  failed(request: HttpRequest, text: string): void {
    const fields = { ...about(request), error: withoutSecrets(text, request) };
    if (request.signal.aborted) this.#log.debug("Request cancelled", fields);
    else this.#log.error("Request error", fields);
  }

  /** Logs the first request with each problem. */
  warnOnce(request: HttpRequest, problem: string): void {
    if (this.#warned.has(problem)) return;
    this.#warned.add(problem);
    this.#log.warn("Request has doubtful input, which is logged only once", { ...about(request), problem });
  }

  /** Logs a malformed query string, given the regular expression match that found the error. */
  undecodable(request: HttpRequest, { 0: found, index }: RegExpExecArray): void {
    const error =
      found === ";"
        ? "invalid semicolon separator in query"
        : `invalid URL escape ${quoteGo(request.search.slice(index, index + 3))}`;
    this.#log.error("Failed to decode query", { from: about(request)["from"], error });
  }

  #warnOfToken(request: HttpRequest): void {
    if (new RegExp(tokenParam.source, "iu").test(request.search)) {
      this.#log.warn("This request used the token query parameter, which is deprecated", {
        logUrl: clipped(redactedUrl(request)),
      });
    }
  }
}

function about(request: HttpRequest): LogFields {
  return { method: request.method, url: clipped(redactedUrl(request)), from: remoteOf(request) };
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

  const escaped = values
    .sort((a, b) => b.length - a.length)
    .map((value) => value.replaceAll(/[$()*+.?[\\\]^{|}]/gu, "\\$&"));
  return text.replaceAll(new RegExp(escaped.join("|"), "gu"), (value) => replacements.get(value) ?? hidden);
}

/** Returns the decoded `accessor` parameters that are long enough to be shortened. */
function accessorsOf({ path, search }: Pick<HttpRequest, "path" | "search">): readonly string[] {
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
