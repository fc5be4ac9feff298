/** Requests to object stores: retries, ranged downloads and short-lived credentials. */
import { createHash } from "node:crypto";
import type { Element } from "@xmldom/xmldom";
import { BackupError, UnavailableBackup } from "../../../ports/backup-store.ts";
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { withRetries, type HttpReply, type RetryPolicy } from "../../../lib/http-retry.ts";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import { responseError, type CloudHost } from "../host.ts";
import { parseXml } from "../xml.ts";

export interface Transfer {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** CA certificates in PEM, in place of the system's. */
  readonly authority?: string;
}

export interface TransferReply extends Omit<HttpReply, "body"> {
  readonly body: Uint8Array;
}

export interface StorageHost extends CloudHost {
  /** Like `call`, for binary bodies. Rejects with `NetworkError`. */
  transfer(request: Transfer): Promise<TransferReply>;
  /** Bytes per request. S3 requires at least 5 MiB, and Google a multiple of 256 KiB. */
  readonly partBytes: number;
}

/** `body` is the text of `bytes`, or the network error if `status` is 0. */
export interface StorageReply extends HttpReply {
  readonly request: Transfer;
  readonly bytes: Uint8Array;
  /** True if an earlier attempt failed, which may still have taken effect. */
  readonly isRetry: boolean;
}

export const noBody: Uint8Array = new Uint8Array(0);

/** The statuses that all three vendors ask clients to retry; 0 is a network error. */
const transientStatuses: readonly number[] = [0, 408, 429, 500, 502, 503, 504];

export const storageRetries: RetryPolicy = {
  retriesMax: 4,
  firstMs: 500,
  maxMs: 30_000,
  isTransient: ({ status }) => transientStatuses.includes(status),
};

/** Sends a request until its reply is not transient. `build` runs for each attempt, since signatures expire. */
export function send(
  host: StorageHost,
  build: () => Promise<Transfer>,
  policy = storageRetries,
): Promise<StorageReply> {
  let attemptCount = 0;
  const attempt = async (): Promise<StorageReply> => {
    const request = await build();
    attemptCount += 1;
    const isRetry = attemptCount > 1;

    try {
      const { status, headers, body: bytes } = await host.transfer(request);
      return {
        request,
        status,
        headers,
        bytes,
        isRetry,
        get body() {
          return new TextDecoder().decode(bytes);
        },
      };
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      return { request, status: 0, headers: {}, bytes: noBody, isRetry, body: error.message };
    }
  };

  return withRetries(attempt, policy, host.sleeper);
}

export function isSuccess({ status }: HttpReply): boolean {
  return status >= 200 && status <= 299;
}

/**
 * Reports whether the last request of an upload stored `bytes`. A store may refuse a retry because the first attempt
 * succeeded: the upload is closed, or the bucket forbids overwriting.
 */
export async function isCommitted(
  reply: StorageReply,
  bytes: Uint8Array,
  read: () => Promise<Uint8Array>,
): Promise<boolean> {
  if (isSuccess(reply)) return true;
  return reply.isRetry && !storageRetries.isTransient(reply) && isStored(bytes, read);
}

/** Compares the content, since the name may belong to an older backup. Returns false if the object is unreadable. */
export async function isStored(bytes: Uint8Array, read: () => Promise<Uint8Array>): Promise<boolean> {
  try {
    return Buffer.compare(await read(), bytes) === 0;
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    return false;
  }
}

/** Builds the error for a failed request. `reason` comes from the reply, and is stripped of the request's secrets. */
export function transferError(reply: StorageReply, reason: string): BackupError {
  const { request } = reply;
  if (reply.status === 0) return new BackupError(`${new URL(request.url).host}: ${reply.body}`);
  return new BackupError(responseError({ ...request, body: "" }, reply, reason).message);
}

/** Parses a reply whose root element must be `name`. Throws `BackupError`: a proxy's page is not an empty list. */
export function xmlReply(reply: StorageReply, name: string): Element {
  const root = parseXml(reply.body);
  if (root?.localName !== name) throw transferError(reply, `the reply is not a ${name}`);
  return root;
}

/** Downloads an object in ranges, so that a broken connection costs one range. `toError` describes an error reply. */
export async function download(
  { partBytes }: StorageHost,
  get: (range: string) => Promise<StorageReply>,
  toError: (reply: StorageReply) => Error,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  for (let at = 0; ;) {
    const reply = await get(`bytes=${at}-${at + partBytes - 1}`);
    // An empty object has no satisfiable range.
    if (reply.status === 416 && at === 0) return noBody;
    if (!isSuccess(reply)) throw downloadError(reply, toError(reply));
    // A server may ignore the range and send everything.
    if (reply.status !== 206) return reply.bytes;
    const [, first, total] = /^bytes (\d+)-\d+\/(\d+)$/u.exec(reply.headers["content-range"] ?? "") ?? [];
    if (Number(first) !== at || reply.bytes.length === 0) {
      throw transferError(reply, "the reply is not the requested range");
    }
    parts.push(reply.bytes);
    at += reply.bytes.length;
    if (at >= Number(total)) return joinBytes(parts);
  }
}

function downloadError({ status }: StorageReply, error: Error): Error {
  if (status === 404) return new UnavailableBackup("absent", error.message);
  // The error codes of S3 and Azure. Google's archive class is readable.
  return /\b(?:InvalidObjectState|BlobArchived|BlobBeingRehydrated)\b/u.test(error.message)
    ? new UnavailableBackup("archived", error.message)
    : error;
}

/** Splits an upload into parts, without copying. */
export function partsOf({ partBytes }: StorageHost, bytes: Uint8Array): readonly Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / partBytes) }, (_, at) =>
    bytes.subarray(at * partBytes, (at + 1) * partBytes),
  );
}

/** Returns the value of `Content-MD5`, with which the store rejects a damaged upload. */
export function contentMd5(bytes: Uint8Array): string {
  return createHash("md5").update(bytes).digest("base64");
}

/** Renders a query with its `?`, and without empty values. Signatures require `%20` for a space. */
export function queryOf(parameters: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(parameters).filter(([, value]) => value !== "");
  return pairs
    .map(([name, value], at) => `${at === 0 ? "?" : "&"}${name}=${encodeURIComponent(value)}`)
    .join("");
}

/** Metadata services guarantee their credentials for this long. */
const credentialsValidMs = 300_000;
/** Age at which credentials are loaded again. */
const credentialsMs = 120_000;

/** Reuses the result of `load` for the requests of one backup. Valid credentials outlast a failed reload. */
export function cachedCredentials<Value>(
  host: Pick<CloudHost, "wallMs">,
  load: () => Promise<Value>,
): () => Promise<Value> {
  let cached: { readonly value: Value; readonly atMs: number } | undefined;
  const ageMs = (): number => Math.abs(host.wallMs() - (cached?.atMs ?? Infinity));

  return async () => {
    if (cached !== undefined && ageMs() <= credentialsMs) return cached.value;

    try {
      cached = { value: await load(), atMs: host.wallMs() };
    } catch (error) {
      if (cached === undefined || ageMs() >= credentialsValidMs || !(error instanceof ProconsulError)) {
        throw error;
      }
    }
    return cached.value;
  };
}

/** Returns a host on which the non-empty `variables` override the environment. */
export function withVariables(host: CloudHost, variables: Readonly<Record<string, string>>): CloudHost {
  return { ...host, environment: (name) => variables[name] || host.environment(name) };
}

/** Returns an endpoint as a URL without a trailing slash. A bare host name means HTTPS. */
export function endpointUrl(endpoint: string): string {
  const url = (endpoint.includes("://") ? endpoint : `https://${endpoint}`).replace(/\/+$/u, "");
  // The message omits the URL, which may hold a password.
  if (!/^https?:\/\/[^?#@]+$/u.test(url) || !URL.canParse(url)) {
    throw new BackupError("the endpoint must be an http:// or https:// URL without credentials or a query");
  }
  return url;
}
