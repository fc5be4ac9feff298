/**
 * Writes many entries in order, in as few requests as possible.
 *
 * Source for the limits: Consul's documentation of `/v1/txn` (128 operations) and `txn_max_req_len` (512 KiB).
 */
import { ProconsulError } from "../../lib/errors.ts";
import { StatusError } from "../http/errors.ts";
import { readRequest, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import { kvPut, type KvWrite, type WithheldItem } from "./kv.ts";
import { markCounters } from "./counter-marks.ts";
import { restoreMembers } from "./changes.ts";
import { isRefusal } from "../http/receipts.ts";

/** An entry without conditions. */
export type KvEntry = Omit<KvWrite, "condition" | "ttlMs"> & {
  /** Expiry time in Unix milliseconds. */
  readonly expiresAtMs?: number | undefined;
  readonly item?: WithheldItem | undefined;
  readonly isCounter?: boolean | undefined;
};

interface Options extends Pick<ReadOptions, "signal"> {
  /** Converts expiry times to TTLs. */
  readonly wallMs: () => number;
}

const operationsMax = 128;
const bodyBytesMax = 512 * 1024;
/** Up to this many entries are written individually. That is fast, and each gets its own index, as in Consul. */
const singlyMax = 16;
const encoder = new TextEncoder();

/** A write that failed; all entries before `from` are written, none after `to` is. */
export class KvImportError extends ProconsulError {
  readonly code = "client-kv-import";
  /** The first entry that is not known to be written. */
  readonly from: KvEntry;
  /** The last entry of the failed request, which may have been applied without a response. */
  readonly to: KvEntry;

  constructor(part: readonly [KvEntry, ...KvEntry[]], cause: ProconsulError) {
    super(cause.message, { cause });
    this.from = part[0];
    this.to = part.at(-1) ?? part[0];
  }
}

/** Writes `entries` in order and yields them, part by part, once they are written. Rejects with `KvImportError`. */
export async function* kvImport(
  client: HttpClient,
  entries: readonly KvEntry[],
  options: Options,
): AsyncGenerator<readonly KvEntry[]> {
  for (const part of entries.length > singlyMax ? parts(entries) : entries.map(single)) {
    yield* write(client, part, options);
  }
}

type Part = readonly [KvEntry, ...KvEntry[]];

function single(entry: KvEntry): Part {
  return [entry];
}

/** Splits entries into batches that fit one request. */
function* parts(entries: readonly KvEntry[]): Generator<Part> {
  let part: [KvEntry, ...KvEntry[]] | undefined;
  let bytes = 0;
  for (const entry of entries) {
    const size = encoder.encode(operation(entry)).length + 1;
    const fits = part !== undefined && part.length < operationsMax && bytes + size < bodyBytesMax;
    if (part !== undefined && fits && isPlain(entry) && isPlain(part[0])) {
      part.push(entry);
      bytes += size;
      continue;
    }
    if (part !== undefined) yield part;
    part = [entry];
    bytes = size + 2;
  }
  if (part !== undefined) yield part;
}

/**
 * Reports whether an entry may go into a transaction. Only a plain write handles namespaces and TTLs, and rejects a
 * leading slash.
 */
function isPlain({ key, namespace, expiresAtMs }: KvEntry): boolean {
  return namespace === undefined && expiresAtMs === undefined && !key.startsWith("/");
}

/**
 * Consul redirects a path with `//`, `.` or `..` to the cleaned one, and so do proxies. A body keeps the key.
 * Only a transaction carries the state of an item.
 */
function needsTransaction(entry: KvEntry): boolean {
  if (entry.item !== undefined) return true;
  return isPlain(entry) && /\/\/|(?:^|\/)\.\.?(?:\/|$)/u.test(entry.key);
}

/** One operation of a transaction. Flags are 64-bit, which `JSON.stringify` cannot write. */
function operation({ key, value, flags, item }: KvEntry, ttlMs?: number): string {
  const verb = item === undefined ? '"set"' : `"restore"${restoreMembers(item, ttlMs)}`;
  return `{"KV":{"Verb":${verb},"Key":${JSON.stringify(key)},"Value":"${value.toBase64()}","Flags":${flags}}}`;
}

/**
 * Writes a batch, bisecting on rejection down to the offending entry. All earlier entries are then written, and the
 * error is that of a plain write. This also copes with a lower request size limit.
 */
async function* write(client: HttpClient, part: Part, options: Options): AsyncGenerator<readonly KvEntry[]> {
  const [first, ...others] = part;
  const ttlMs = first.expiresAtMs === undefined ? undefined : first.expiresAtMs - options.wallMs();
  try {
    if (others.length === 0 && !needsTransaction(first)) {
      await kvPut(client, { ...first, ttlMs, condition: { kind: "always" } }, options);
    } else await transact(client, part, { ...options, ttlMs });
    await markCounters(client, part, options);
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    const isRefused = error instanceof StatusError && isRefusal(error.status);
    if (others.length === 0 || !isRefused) throw new KvImportError(part, error);
    const half = Math.ceil(part.length / 2);
    yield* write(client, [first, ...part.slice(1, half)], options);
    const [next, ...rest] = part.slice(half);
    if (next !== undefined) yield* write(client, [next, ...rest], options);
    return;
  }
  yield part;
}

/** An entry with a namespace or a TTL is alone in its part. */
async function transact(
  client: HttpClient,
  part: Part,
  options: Options & Pick<KvWrite, "ttlMs">,
): Promise<void> {
  const body = encoder.encode(`[${part.map((entry) => operation(entry, options.ttlMs)).join(",")}]`);
  const { namespace } = part[0];
  const query = namespace === undefined ? {} : { ns: namespace };
  await client.send({ ...apiRoute("PUT /v1/txn"), query, body, ...readRequest(options) });
}
