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
  if (!Key.startsWith(prefix)) throw new Error(`unexpected key ${Key} outside ${prefix}`);
  return { key: Key.slice(prefix.length), value: atob(Value ?? ""), index: ModifyIndex };
}

export function isTransient(status: number): boolean {
  return status >= 500 || status === 429;
}

/** Drops the empty entry with which `get-or-empty` reports a missing key. Such steps must lead their transaction. */
function withoutPlaceholders({ isTxn, steps }: Action, rows: readonly Row[]): readonly Row[] {
  const gets = isTxn ? steps.filter(({ verb }) => verb === "get-or-empty") : [];
  if (gets.some(({ key }, at) => rows[at]?.key !== key))
    throw new Error(`unexpected results of ${JSON.stringify(steps)}: ${JSON.stringify(rows)}`);
  return rows.filter(({ value, index }, at) => at >= gets.length || index !== 0 || value !== "");
}

/** Throws on a response that no fault explains, so that a malformed request cannot pass as unknown. */
export function toResult(action: Action, reply: Exchange, prefix: string): Result {
  if (reply.kind !== "answer") return { outcome: "unknown", rows: [], error: reply.why };
  const { status, body } = reply;
  if (isTransient(status)) return { outcome: "unknown", rows: [], error: `${status} ${body}` };
  const ok = (entries: readonly KvEntry[]): Result => ({
    outcome: "ok",
    rows: withoutPlaceholders(
      action,
      entries.map((entry) => toRow(entry, prefix)),
    ),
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
