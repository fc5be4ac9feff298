/** The status of mirrors, which only the leader knows. */
import { mirrorStates, restoreWarningMs } from "../../domain/mirrors.ts";
import { recordsRoot } from "../../domain/rollouts.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import type { SourceFeed } from "../../ports/mirror-source.ts";
import { kvs } from "../../state/kv/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import { MirrorStatus, type StoredMirror } from "../../wire/mirrors/structs.ts";
import { countKeys } from "./core.ts";
import { sequencePrefix } from "../../domain/sequence-keys.ts";
import { coversKey, isWithinRecords, targetKeyOf } from "../../state/mirrors/mirrors.ts";
import { queueGroup } from "../../state/queues/item-state.ts";
import { unescapeKey } from "../../state/store/escape-key.ts";

/** Bounds the lag that a source reports, so that it fits a duration. */
const upstreamLagSecondsMax = 100 * 24 * 60 * 60;

/** A halted mirror earlier in the chain, as the source reported it at `wallMs`. */
export interface Upstream {
  readonly feed: SourceFeed;
  readonly wallMs: number;
}

interface RunReport {
  readonly observed: Partial<MirrorStatus>;
  readonly lagMs: number;
  readonly upstream: Upstream | undefined;
  /** Exclusions below which the source has no key. */
  readonly unmatched: readonly ByteString[];
  readonly feedsError: string;
}

interface Reporter {
  status(stored: StoredMirror): MirrorStatus;
}

/** Counts the ready items of the queues that a mirror covers. O(those queues). */
function countReadyItems(scope: Scope, mirror: StoredMirror): number {
  const head = queueGroup("ready", "");
  const start = queueGroup("ready", mirror.TargetPrefix);
  let total = 0;
  for (const [group, count] of kvs.counts(scope).withPrefix(start)) {
    if (coversKey(mirror, sequencePrefix(unescapeKey(group.slice(head.length))))) total += count;
  }
  return total;
}

/** Combines the stored row with the report of its run, if it has one. */
export function statusOf(
  scope: Scope,
  mirror: StoredMirror,
  { wallMs, run }: { readonly wallMs: number; readonly run?: RunReport },
): MirrorStatus {
  const { PausedAt, Deletion, Progress, SourceRestoredAt } = mirror;
  const haltedAt = PausedAt || Deletion?.Time;
  const upstream = run?.upstream;
  const upstreamLagMs =
    upstream &&
    Math.min(upstream.feed.LagSeconds ?? 0, upstreamLagSecondsMax) * 1000 + wallMs - upstream.wallMs;
  const lagMs = haltedAt === undefined ? Math.max(run?.lagMs ?? 0, upstreamLagMs ?? 0) : wallMs - haltedAt;

  const status = MirrorStatus.make({
    State: "connecting",
    SourceIndex: Progress.SourceIndex,
    LastSync: Progress.SyncedAt,
    ...run?.observed,
    ...(haltedAt !== undefined && { State: PausedAt === 0 ? "stopped" : "paused" }),
    Keys: countKeys(mirror, kvs.scan(scope)),
    ReadyItems: countReadyItems(scope, mirror),
    Lag: Math.max(0, Math.floor(lagMs)) * millisecondNs,
    Deletion,
    // The source chooses the text.
    UpstreamState:
      upstream === undefined ? "" : (mirrorStates.find((one) => one === upstream.feed.State) ?? "failing"),
    SourceRestoredAt,
  });

  // An exclusion may exist to protect local keys.
  const unmatched = (run?.unmatched ?? []).filter(
    (one) => kvs.scan(scope).countWithPrefix(targetKeyOf(mirror, one)) === 0,
  );
  const warnings = [...warningsOf(mirror, status, { wallMs, unmatched })];
  if (run?.feedsError) warnings.push(`the mirror cannot check if its source is current: ${run.feedsError}`);
  return warnings.length === 0 ? status : { ...status, Warnings: warnings };
}

function* warningsOf(
  mirror: StoredMirror,
  { State, Keys, Pending, UpstreamState, SourceRestoredAt }: MirrorStatus,
  { wallMs, unmatched }: { readonly wallMs: number; readonly unmatched: readonly ByteString[] },
): Generator<string> {
  if (UpstreamState !== "") {
    yield `the source is itself a copy, and a mirror that feeds it is ${UpstreamState}`;
  }
  if (SourceRestoredAt !== 0 && wallMs - SourceRestoredAt < restoreWarningMs) {
    const time = new Date(SourceRestoredAt).toISOString().replace(/\.\d+/u, "");
    yield `the source was restored from a snapshot, so keys may have returned to earlier values (noticed at ${time})`;
  }
  if (isWithinRecords(mirror)) yield `the keys under ${recordsRoot} belong to one site, and are never copied`;
  else if (State === "following" && Keys === 0 && Pending === 0) {
    yield `the prefix ${quoteGoBytes((mirror.Prefix || "/") as ByteString)} matches no key to copy at the source`;
  }
  for (const one of unmatched) {
    yield `the exclusion ${quoteGoBytes(one)} matches no key at the source${/[*?,]/u.test(one) ? ": it is one prefix, without wildcards" : ""}`;
  }
}

export class MirrorStatuses {
  /** The runs of each namespace, by name. */
  readonly #byNamespace = new Map<string, ReadonlyMap<string, Reporter>>();

  /** `runs` is read until the result is disposed. */
  register(namespace: string, runs: ReadonlyMap<string, Reporter>): Disposable {
    this.#byNamespace.set(namespace, runs);
    return { [Symbol.dispose]: () => void this.#byNamespace.delete(namespace) };
  }

  of(scope: Scope, mirror: StoredMirror, wallMs: number): MirrorStatus {
    const run = this.#byNamespace.get(scope.namespace)?.get(mirror.Name);
    return run?.status(mirror) ?? statusOf(scope, mirror, { wallMs });
  }
}
