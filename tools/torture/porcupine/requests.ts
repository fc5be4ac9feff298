/** Translates between actions and HTTP. */
import type { Exchange, Request } from "../http.ts";
import { isRead, type Action, type Result, type Row } from "./history.ts";

export interface KeySpace {
  readonly prefix: string;
  /** `stale` is a planted fault: the judge treats every read as consistent. */
  readonly readMode: "consistent" | "stale";
}

export interface KvEntry {
  readonly Key: string;
  readonly Value: string | null;
  readonly ModifyIndex: number;
}

export function toRequest(action: Action, { prefix, readMode }: KeySpace): Request {
  if (action.isTxn) {
    const operations = action.steps.map(({ verb, key, value, index }) => ({
      KV: { Verb: verb, Key: prefix + key, Value: value && btoa(value), Index: index },
    }));
    const path = isRead(action) ? `/v1/txn?${readMode}` : "/v1/txn";
    return { method: "PUT", path, body: JSON.stringify(operations) };
  }
  const [{ verb, key, value, index }] = action.steps;
  const query = [
    ...(verb.endsWith("-tree") ? ["recurse"] : []),
    ...(index === undefined ? [] : [`cas=${index}`]),
    ...(isRead(action) ? [readMode] : []),
  ].join("&");
  const path = `/v1/kv/${prefix}${key}${query && `?${query}`}`;
  if (value !== undefined) return { method: "PUT", path, body: value };
  return { method: isRead(action) ? "GET" : "DELETE", path };
}

export function toRow({ Key, Value, ModifyIndex }: KvEntry, prefix: string): Row {
  const key = Key.startsWith(prefix) ? Key.slice(prefix.length) : Key;
  return { key, value: atob(Value ?? ""), index: ModifyIndex };
}

/** Throws on a response that no fault explains, so that a malformed request cannot pass as unknown. */
export function toResult(action: Action, reply: Exchange, prefix: string): Result {
  if (reply.kind !== "answer") return { outcome: "unknown", rows: [], error: reply.why };
  const { status, body } = reply;
  if (status >= 500 || status === 429) return { outcome: "unknown", rows: [], error: `${status} ${body}` };
  // `get-or-empty` reports a missing key as an entry without an index.
  const ok = (entries: readonly KvEntry[]): Result => ({
    outcome: "ok",
    rows: entries.map((entry) => toRow(entry, prefix)).filter(({ index }) => index !== 0),
  });
  if (action.isTxn) {
    if (status === 409) return { outcome: "refused", rows: [] };
    if (status === 200) {
      const { Results } = JSON.parse(body) as { Results: readonly { KV: KvEntry }[] | null };
      return ok((Results ?? []).map(({ KV }) => KV));
    }
  } else if (isRead(action)) {
    if (status === 404) return ok([]);
    if (status === 200) return ok(JSON.parse(body) as readonly KvEntry[]);
  } else if (status === 200) {
    if (body.trim() === "true") return ok([]);
    if (body.trim() === "false") return { outcome: "refused", rows: [] };
  }
  throw new Error(`unexpected response to ${JSON.stringify(action)}: ${status} ${body}`);
}
