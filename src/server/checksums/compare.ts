/** Compares the checksums of two servers. Pure. */
import { compareLogs, firstConflict, type Chain } from "../../domain/checksums/compare-logs.ts";
import {
  DataComparison,
  type LogEnd,
  type ServerChecksums,
  type TableChecksum,
  type TokenSpan,
} from "../../wire/checksums/structs.ts";

/** Compares states only if both servers run one release and have captured the same index. */
export function compareServers(own: ServerChecksums, other: ServerChecksums): DataComparison {
  const logs = compareLogs(own.Log ?? [], other.Log ?? []);
  const StateIndex =
    own.Release === other.Release && own.State?.Index === other.State?.Index ? (own.State?.Index ?? 0) : 0;
  return DataComparison.make({
    ID: other.ID,
    LogEqualThrough: logs.kind === "equal" ? logs.through : 0,
    ...(logs.kind === "different" && { LogDiffersFrom: logs.from, LogDiffersThrough: logs.through }),
    StateIndex,
    StateDifferences:
      StateIndex === 0 ? [] : compareTables(own.State?.Tables ?? [], other.State?.Tables ?? []),
  });
}

/** One server's checksums from before a request to a peer, and from after the reply. */
export interface OwnChecksums {
  readonly before: ServerChecksums;
  readonly after: ServerChecksums;
}

/**
 * Compares the positions in two logs, which needs no common token and no common checkpoint. The logs are known to be
 * equal through `equalThrough`.
 */
export function comparePositions(
  { before, after }: OwnChecksums,
  other: ServerChecksums,
  equalThrough = 0,
): Partial<DataComparison> {
  const index = firstConflict(after.Chains ?? [], other.Chains ?? []);
  if (index < Infinity) return { LogEqualThrough: 0, LogDiffersFrom: index, LogDiffersThrough: index };

  const term =
    termBeyond(other.Chains ?? [], after.LeaderEnd) ?? termBeyond(before.Chains ?? [], other.LeaderEnd);
  if (term === undefined) return {};
  const from = Math.min(Math.max(term.First, equalThrough + 1), term.Index);
  return { LogEqualThrough: 0, LogDiffersFrom: from, LogDiffersThrough: term.Index };
}

/**
 * Only a term's leader makes its entries, so a server with more of them has followed another leader of that term.
 * Returns the term's range through the leader's end in that case. `leaderEnd` must be newer than `chains`.
 */
function termBeyond(chains: readonly Chain[], leaderEnd: LogEnd | null): Chain | undefined {
  const [first, ...later] = chains.filter(({ Term }) => Term === leaderEnd?.Term);
  if (leaderEnd === null || first === undefined) return undefined;
  return (later.at(-1) ?? first).Index > leaderEnd.Index ? { ...first, Index: leaderEnd.Index } : undefined;
}

/**
 * Compares two servers with different management tokens, which cannot read each other's checksums. Each leader writes
 * a new token, so either one server lags, or they held both tokens at one index and their logs differ.
 */
export function compareTokens(own: TokenSpan, other: TokenSpan): Partial<DataComparison> {
  const index = Math.max(own.From, other.From);
  if (own.Index === 0 || other.Index === 0 || index > Math.min(own.Through, other.Through)) return {};
  return {
    LogDiffersFrom: Math.min(own.Index, other.Index),
    LogDiffersThrough: Math.max(own.Index, other.Index),
  };
}

/**
 * Adds the known differences that a new comparison has not covered. One of the logs lasts while they are equal only
 * before it. One of the states lasts until they are compared again, or one of them is replaced.
 */
export function withUnrefuted(
  fresh: DataComparison,
  known: DataComparison,
  hasSameStates: boolean,
): DataComparison {
  const { LogDiffersFrom, LogDiffersThrough, StateIndex, StateDifferences } = known;
  const keepsLog = fresh.LogEqualThrough > 0 && fresh.LogEqualThrough < LogDiffersFrom;
  const keepsState = fresh.StateIndex === 0 && hasSameStates;

  return {
    ...fresh,
    ...(keepsLog && { LogEqualThrough: 0, LogDiffersFrom, LogDiffersThrough }),
    ...(keepsState && { StateIndex, StateDifferences }),
  };
}

function compareTables(
  own: readonly TableChecksum[],
  other: readonly TableChecksum[],
): DataComparison["StateDifferences"] {
  const tables = new Map([...own, ...other].map(({ Table, IsOptional }) => [Table, IsOptional]));
  return [...tables].flatMap(([Table, IsOptional]) => {
    const [ours, theirs] = [own, other].map((all) => all.find((one) => one.Table === Table));
    if (ours?.Sum === theirs?.Sum && ours?.Records === theirs?.Records) return [];
    return [{ Table, IsOptional, Records: theirs?.Records ?? 0, OwnRecords: ours?.Records ?? 0 }];
  });
}

/** Describes the differences that call for an operator; "" if there are none. */
export function describeMismatch(comparison: DataComparison): string {
  const { LogDiffersFrom: from, LogDiffersThrough: through, StateIndex, StateDifferences } = comparison;
  const tables = (StateDifferences ?? []).flatMap(({ Table, IsOptional }) => (IsOptional ? [] : [Table]));
  const where = from === through ? `at index ${from}` : `between the indexes ${from} and ${through}`;
  return [
    ...(from === 0 ? [] : [`their logs differ ${where}`]),
    ...(tables.length === 0 ? [] : [`their states at index ${StateIndex} differ in ${tables.join(", ")}`]),
  ].join(", and ");
}

export function isMismatch(comparison: DataComparison): boolean {
  return describeMismatch(comparison) !== "";
}
