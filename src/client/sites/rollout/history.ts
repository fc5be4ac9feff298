/** The finished roll-outs to a prefix at one site, in the key `_rollouts/PREFIX/.history`. It holds no values. */
import { recordsRoot } from "../../../domain/rollouts.ts";
import { DecodeError, unlessThrown } from "../../../lib/errors.ts";
import { parseExactJson } from "../../../lib/text/exact-json.ts";
import { flag, listOf, number, objectOf, text, type Read } from "../../json/reader.ts";
import type { KvOperation } from "../../kv/batch.ts";
import { kvGet } from "../../kv/kv.ts";
import { runOf, type RolloutRecord, type SiteTarget } from "./record.ts";
import { cutText } from "../../../lib/text/characters.ts";

export const historyName = ".history";
/** A site forgets earlier ones. */
export const pastRolloutsMax = 20;
const reasonLengthMax = 300;

export type FinalOutcome = "completed" | "reverted" | "abandoned";

const toPast = objectOf({
  ID: text,
  Run: text,
  /** A later release may write others. */
  Outcome: (value) => text(value) as FinalOutcome,
  /** Cause of a revert. */
  Reason: text,
  By: text,
  Directory: text,
  StartedAt: text,
  EndedBy: text,
  EndedAt: text,
  SiteCount: number,
  Gates: listOf(text),
  /** The roll-out wrote keys at this site. */
  HasChanged: flag,
});
export type PastRollout = Read<typeof toPast>;

export type Ending = Pick<PastRollout, "Outcome" | "Reason" | "EndedBy" | "EndedAt">;

export interface StoredHistory {
  /** Oldest first. */
  readonly entries: readonly PastRollout[];
  /** 0 if the key is missing. */
  readonly index: number;
}

export function historyKey(prefix: string): string {
  return recordsRoot + prefix + historyName;
}

/** A damaged history counts as empty, so that it blocks no roll-out. The next one replaces it. */
export async function readHistory({
  client,
  prefix,
  signal,
}: Omit<SiteTarget, "renew">): Promise<StoredHistory> {
  const pair = await kvGet(client, historyKey(prefix), { consistent: true, signal });
  return { entries: pair === undefined ? [] : parseHistory(pair.Value), index: pair?.ModifyIndex ?? 0 };
}

export function parseHistory(bytes: Uint8Array): readonly PastRollout[] {
  const past = unlessThrown(DecodeError, () =>
    listOf(toPast)(parseExactJson(new TextDecoder().decode(bytes))),
  );
  return past?.slice(-pastRolloutsMax) ?? [];
}

/** Returns an operation that fails if the history has changed. */
export function historyGuard(prefix: string, { index }: StoredHistory): KvOperation {
  return { verb: index === 0 ? "check-not-exists" : "check-index", key: historyKey(prefix), index };
}

export function historyAppend(
  prefix: string,
  { entries, index }: StoredHistory,
  past: PastRollout,
): KvOperation {
  const value = new TextEncoder().encode(JSON.stringify([...entries, past].slice(-pastRolloutsMax)));
  return { verb: "cas", key: historyKey(prefix), value, index };
}

/** The site's own stage overrides the outcome, so that an entry is true of its site. */
export function pastOf(record: RolloutRecord, ending: Ending): PastRollout {
  const { ID, Stage, By, Directory, StartedAt, Sites, Gates, EarlierDigest } = record;
  const Outcome = Stage === "reverted" ? "reverted" : Stage === "done" ? "completed" : ending.Outcome;
  const Reason = cutText(record.Reason || ending.Reason, reasonLengthMax);
  const about = {
    By,
    Directory,
    StartedAt,
    SiteCount: Sites.length,
    Gates,
    HasChanged: EarlierDigest !== "",
  };
  return { ID, Run: runOf(record), ...ending, Outcome, Reason, ...about };
}

/** Returns the latest roll-out with one of these IDs, if it was reverted. */
export function findReverted(
  entries: readonly PastRollout[],
  ...ids: readonly string[]
): PastRollout | undefined {
  const last = entries.findLast(({ ID }) => ids.includes(ID));
  return last?.Outcome === "reverted" ? last : undefined;
}
