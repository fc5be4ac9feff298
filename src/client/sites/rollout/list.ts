/** Lists the unfinished and the remembered roll-outs of sites. Never reads earlier values. */
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { recordsRoot } from "../../../domain/rollouts.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { defaultTxnOpsMax } from "../../../domain/kv-limits.ts";
import type { HttpClient, ReadOptions } from "../../http/http-client.ts";
import { toList, toRecord } from "../../json/shape.ts";
import { fetchList, kvGet, toPair, type KvPair } from "../../kv/kv.ts";
import { sendTxn } from "../../txn/txn.ts";
import { historyName, parseHistory, type FinalOutcome, type PastRollout } from "./history.ts";
import { parseRecord, recordName, RolloutError, runOf, stages, type RolloutRecord } from "./record.ts";
import { stateOfRecord } from "./survey.ts";
import { cutText } from "../../../lib/text/characters.ts";

/** A roll-out, as one site knows it. The fields of its end are "" while it is unfinished. */
export interface SiteRollout extends Omit<PastRollout, "Outcome"> {
  readonly Prefix: string;
  readonly Outcome: FinalOutcome | "unfinished";
  /** Stage of the record; "" if there is none, or if it cannot be read. Merged, the furthest at any site. */
  readonly Stage: RolloutRecord["Stage"] | "";
}

export interface ListedRollout extends SiteRollout {
  /** The sites at which it wrote keys, also if it has reverted them. */
  readonly Changed: readonly string[];
  /** The sites that still have its record, and so need a run. */
  readonly Unfinished: readonly string[];
  /** Fewer sites than it covers have reported it, so it may have changed more. */
  readonly IsPartial: boolean;
}

/** Consul before 1.14 allows half as many. */
const readsPerTxn = defaultTxnOpsMax / 2;
/** Bounds the replies of one site. Fits the full histories of about 1,500 prefixes. */
const readMibMax = 16;
/** Exceeds each text that a roll-out writes. A longer one would widen the rows of all sites. */
const textLengthMax = 400;
/** No command can name such a prefix: it would be refused, or read as another one. */
const impossiblePrefix = /^$|^\/|\/\/|(?:^|\/)\.\.?\//u;

/** Returns the roll-outs to prefixes that begin with `prefix`, as far as the token may read them. */
export async function readRollouts(
  client: HttpClient,
  prefix: string,
  options: Pick<ReadOptions, "signal" | "stale">,
): Promise<readonly SiteRollout[]> {
  return (await refreshRollouts(client, { prefix }, options)).rollouts;
}

export interface RolloutReading {
  readonly rollouts: readonly SiteRollout[];
  /** ACLs may hide others. */
  readonly isFiltered: boolean;
  /** Changes with each write to the records. */
  readonly version: string;
}

/** As `readRollouts`. While nothing has changed since `previous`, it only lists the keys, and returns that object. */
export async function refreshRollouts(
  client: HttpClient,
  { prefix, previous }: { readonly prefix: string; readonly previous?: RolloutReading | undefined },
  options: Pick<ReadOptions, "signal" | "stale">,
): Promise<RolloutReading> {
  const bounded = { ...options, onBytes: replyBound() };
  const { found, index, isFiltered } = await fetchList(client, recordsRoot + prefix, {
    ...bounded,
    query: { keys: "" },
  });
  const keys = found
    .map(String)
    .filter((key) => key.endsWith(`/${recordName}`) || key.endsWith(`/${historyName}`))
    .filter((key) => !impossiblePrefix.test(prefixOf(key)));
  // Without keys, the index is that of the whole store.
  const version = JSON.stringify([keys.length > 0 && index, isFiltered, keys]);
  if (version === previous?.version) return previous;
  const rollouts: SiteRollout[] = [];
  for (let at = 0; at < keys.length; at += readsPerTxn) {
    const pairs = await readPairs(client, keys.slice(at, at + readsPerTxn), bounded);
    rollouts.push(...pairs.flatMap(rolloutsOf).map(withShortTexts));
  }
  return { rollouts, isFiltered, version };
}

async function readPairs(
  client: HttpClient,
  keys: readonly string[],
  options: Pick<ReadOptions, "signal" | "stale" | "onBytes">,
): Promise<readonly KvPair[]> {
  const reads = keys.map((Key) => ({ KV: { Verb: "get-or-empty", Key } }));
  const { body, errors } = await sendTxn(client, reads, options);
  if (errors[0] === undefined) return toList(body["Results"]).map((result) => toPair(toRecord(result)["KV"]));
  // Consul before 1.14 lacks the verb.
  if (!hasCode(errors[0].What, codes.unknownKvVerb)) throw new RolloutError(errors[0].What);
  const pairs: KvPair[] = [];
  for (const key of keys) {
    const pair = await kvGet(client, key, options);
    if (pair !== undefined) pairs.push(pair);
  }
  return pairs;
}

/** Returns a counter of received bytes, which throws `RolloutError` beyond the bound. */
function replyBound(): (count: number) => void {
  let total = 0;
  return (count) => {
    total += count;
    if (total > readMibMax * 1024 * 1024) {
      throw new RolloutError(`the records under ${recordsRoot} exceed ${readMibMax} MiB`);
    }
  };
}

function prefixOf(key: string): string {
  return key.slice(recordsRoot.length, key.lastIndexOf("/") + 1);
}

/** Keeps the prefix whole, because a printed command names it. */
function withShortTexts(rollout: SiteRollout): SiteRollout {
  const shortened = Object.entries(rollout).flatMap(([name, value]) =>
    typeof value === "string" && value.length > textLengthMax
      ? [[name, `${cutText(value, textLengthMax)}…`] as const]
      : [],
  );
  return { ...rollout, ...Object.fromEntries(shortened), Prefix: rollout.Prefix };
}

function rolloutsOf({ Key, Value }: KvPair): readonly SiteRollout[] {
  const Prefix = prefixOf(Key);
  if (Value.length === 0) return [];
  if (Key.endsWith(historyName)) return parseHistory(Value).map((past) => ({ ...past, Prefix, Stage: "" }));
  const open = { Prefix, Outcome: "unfinished", EndedBy: "", EndedAt: "" } as const;
  try {
    const record = parseRecord(Value);
    const { ID, Reason, By, Directory, StartedAt, Sites, Gates, Stage } = record;
    const about = {
      Run: runOf(record),
      SiteCount: Sites.length,
      HasChanged: stateOfRecord(record) !== "unchanged",
    };
    return [{ ...open, ...about, ID, Reason, By, Directory, StartedAt, Gates, Stage }];
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const unknown = { ID: "", Run: "", By: "", Directory: "", StartedAt: "", SiteCount: 0, Gates: [] };
    return [{ ...open, ...unknown, Stage: "", Reason: "its record cannot be read", HasChanged: false }];
  }
}

const stageOrder = ["", ...stages];

/** Merges the sites' views of each run, newest first. A run that has ended at any site has that outcome. */
export function mergeRollouts(bySite: ReadonlyMap<string, readonly SiteRollout[]>): readonly ListedRollout[] {
  const runs = new Map<
    string,
    {
      shown: SiteRollout;
      stage: SiteRollout["Stage"];
      changed: Set<string>;
      unfinished: string[];
      reports: number;
    }
  >();
  const rank = ({ Outcome }: SiteRollout): number =>
    Outcome === "unfinished" ? 0 : Outcome === "reverted" ? 2 : 1;

  for (const [site, rollouts] of bySite) {
    for (const one of rollouts) {
      const name = JSON.stringify([one.Prefix, one.Run]);
      const run = runs.getOrInsertComputed(name, () => ({
        shown: one,
        stage: one.Stage,
        changed: new Set<string>(),
        unfinished: [],
        reports: 0,
      }));

      if (rank(one) > rank(run.shown)) run.shown = one;
      if (stageOrder.indexOf(one.Stage) > stageOrder.indexOf(run.stage)) run.stage = one.Stage;
      run.reports += 1;
      if (one.HasChanged) run.changed.add(site);
      if (one.Outcome === "unfinished") run.unfinished.push(site);
    }
  }

  return [...runs.values()]
    .map(({ shown, stage, changed, unfinished, reports }) => ({
      ...shown,
      Stage: stage,
      HasChanged: changed.size > 0,
      Changed: [...changed],
      Unfinished: unfinished,
      IsPartial: reports < shown.SiteCount,
    }))
    .reverse()
    .sort((a, b) => Number(a.StartedAt < b.StartedAt) - Number(a.StartedAt > b.StartedAt));
}
