/** Host interface and response helpers shared by the cloud auto-join providers. */
import { ProconsulError } from "../../lib/errors.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import { withRetries, type HttpReply, type RetryPolicy, type Sleeper } from "../../lib/http-retry.ts";
import { textAt, tryParseJson } from "../../lib/text/json-path.ts";
import type { Log } from "../../lib/log.ts";
import type { VendorCall, VendorHost } from "../../ports/vendor-host.ts";

/** CA, client certificate and key in PEM. "" means none. */
export interface CloudTls {
  readonly authority?: string;
  readonly certificate?: string;
  readonly key?: string;
  /** Name to verify, if it differs from the URL's host. */
  readonly serverName?: string;
  readonly skipsVerify?: boolean;
}

export interface CloudCall extends VendorCall {
  readonly tls?: CloudTls;
  /** Overrides the environment's proxies. */
  readonly proxy?: string;
  /** Secrets in the body, to redact from error messages. Header values are always redacted. */
  readonly secrets?: readonly string[];
}

/** The only access to the outside world, so that tests can replace it. */
export interface CloudHost extends VendorHost {
  /** Rejects with a `ProconsulError`, also for an oversized response. Does not follow redirects. */
  readonly call: (call: CloudCall) => Promise<HttpReply>;
  /** Rejects with `FileError`. */
  readBytes(path: string): Promise<Uint8Array>;
  readonly sleeper: Sleeper;
  readonly log: Log;
}

/** Returns a host that adds `options` to each call; headers are merged. */
export function withCallOptions(host: CloudHost, options: Partial<CloudCall>): CloudHost {
  return {
    ...host,
    call: (call) => host.call({ ...call, ...options, headers: { ...call.headers, ...options.headers } }),
  };
}

/** Returns a host that repeats each call by `policy`. */
export function withCallRetries<Host extends CloudHost>(host: Host, policy: RetryPolicy): Host {
  return { ...host, call: (call) => withRetries(() => host.call(call), policy, host.sleeper) };
}

const metadataTimeoutMs = 5_000;

/** Returns a host for the metadata service of this machine: without proxies, with a short timeout. */
export function metadataHost(host: CloudHost): CloudHost {
  return withCallOptions(host, { bypassProxy: true, timeoutMs: metadataTimeoutMs });
}

/** Returns `undefined` for a file that cannot be read. */
export function readOptionalFile(host: CloudHost, path: string): Promise<string | undefined> {
  return host.readFile(path).catch((error: unknown) => {
    if (error instanceof FileError) return undefined;
    throw error;
  });
}

/** Returns a setting's value, or "" if it is missing. */
export type Setting = (name: string) => string;

/** Returns a required setting. Throws `DiscoveryError`. */
export function requiredSetting(setting: Setting, name: string): string {
  const value = setting(name);
  if (value === "") throw new DiscoveryError(`${name} is missing`);
  return value;
}

/** Returns the addresses of the agents that match the settings. Rejects with a `ProconsulError`. */
export type Discover = (setting: Setting, host: CloudHost) => Promise<readonly string[]>;

/** Discovery failed, or its settings are invalid. */
export class DiscoveryError extends ProconsulError {
  readonly code = "discovery";
}

/** Guards against endless pagination. */
const pagesMax = 1_000;

/** Collects the addresses of all pages. `read` receives the page token, initially "", and returns the next. */
export async function allPages(
  read: (page: string) => Promise<{ readonly found: readonly string[]; readonly next: string }>,
): Promise<readonly string[]> {
  const all: string[] = [];
  let page = "";
  for (let count = 0; count < pagesMax; count += 1) {
    const { found, next } = await read(page);
    all.push(...found);
    if (next === "" || next === page) return all;
    page = next;
  }
  throw new DiscoveryError(`the response has more than ${pagesMax} pages`);
}

export interface JsonReply {
  readonly json: unknown;
  /** Names are lower case. */
  readonly headers: Readonly<Record<string, string>>;
}

/** Parses a 2xx reply. Throws a `DiscoveryError` with the cloud's reason for any other. */
export function jsonOf(call: CloudCall, reply: HttpReply): unknown {
  const response = tryParseJson(reply.body);
  if (reply.status < 200 || reply.status > 299) throw responseError(call, reply, reasonIn(response));
  if (response === undefined) throw new DiscoveryError(`${hostOf(call)} did not return JSON`);
  return response;
}

/** Like `requestJson`, with the reply's headers. */
export async function requestJsonReply(host: CloudHost, call: CloudCall): Promise<JsonReply> {
  const reply = await host.call(call);
  return { json: jsonOf(call, reply), headers: reply.headers };
}

/** Returns the body of a 200 reply. Rejects with a `ProconsulError`. */
export async function requestText(host: CloudHost, call: CloudCall): Promise<string> {
  const reply = await host.call(call);
  if (reply.status !== 200) throw responseError(call, reply, "");
  return reply.body;
}

export async function requestJson(host: CloudHost, call: CloudCall): Promise<unknown> {
  return (await requestJsonReply(host, call)).json;
}

/** Builds a Basic authentication header. Source: RFC 7617, with UTF-8. */
export function basicAuthHeader(name: string, password: string): { readonly Authorization: string } {
  return { Authorization: `Basic ${new TextEncoder().encode(`${name}:${password}`).toBase64()}` };
}

/** Ignores the failure of a best-effort request, such as a logout. */
export async function bestEffort(done: Promise<unknown>): Promise<void> {
  await done.catch((error: unknown) => {
    if (!(error instanceof ProconsulError)) throw error;
  });
}

export function getJson(
  host: CloudHost,
  url: string,
  headers: Readonly<Record<string, string>>,
): Promise<unknown> {
  return requestJson(host, {
    method: "GET",
    url,
    headers: { Accept: "application/json", ...headers },
    body: "",
  });
}

const reasonCharactersMax = 300;

/** Builds the error for a rejected request from the response's reason. */
export function responseError(call: CloudCall, { status }: HttpReply, reason: string): DiscoveryError {
  // Some APIs echo the request, including its secrets.
  const sent = Object.values(call.headers).flatMap((value) => value.split(/[\s,=]+/u));
  const secrets = [...sent.filter((word) => word.length > 15), ...(call.secrets ?? [])];
  const line = redactSecrets(reason, secrets).replace(/\s+/gu, " ").trim().slice(0, reasonCharactersMax);
  return new DiscoveryError(`${hostOf(call)} returned status ${status}${line === "" ? "" : `: ${line}`}`);
}

/** Replaces secrets with "hidden". Matches whole words only, since a short secret may occur inside others. */
export function redactSecrets(text: string, secrets: readonly string[]): string {
  const hide = (found: string, start: number, input: string): string =>
    /\w/u.test(input.charAt(start - 1) + input.charAt(start + found.length)) ? found : "hidden";
  return secrets.reduce((left, secret) => (secret === "" ? left : left.replaceAll(secret, hide)), text);
}

function hostOf({ url }: CloudCall): string {
  return new URL(url).host;
}

/** JSON paths at which clouds put their error message. */
const errorMessagePaths = [
  ["error", "message"],
  ["error_description"],
  ["message"],
  ["Message"],
  ["errors", "0", "reason"],
  ["errors", "0"],
  ["error"],
] as const;

function reasonIn(response: unknown): string {
  for (const fieldPath of errorMessagePaths) {
    const detail = textAt(response, ...fieldPath);
    if (detail !== "") return detail;
  }
  return "";
}

/** Returns `[text]`, or `[]` for an empty string. */
export function nonEmpty(text: string): readonly string[] {
  return text === "" ? [] : [text];
}
