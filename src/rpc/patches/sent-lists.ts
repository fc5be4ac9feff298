/**
 * The server's end of patches: the long lists that it has sent on one connection.
 *
 * A patch is the difference between the endpoint's full reply and a list that this connection has received. The peer
 * could compute it from two full replies, so it reveals nothing more, whatever has happened in between.
 */
import { assert } from "../../lib/assert.ts";
import { asSliced, type MaybeSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { removedRows, type ListEdits } from "../../lib/collections/list-edits.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { sharedEdits, type Base, type ListBases } from "../../lib/retention/list-bases.ts";
import { estimateBytes } from "../../lib/retention/reply-size.ts";
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import { features } from "../../wire/gossip/features.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import type { RequestHeader } from "../../wire/rpc/framing.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import type { ListHeader, ListId, WholeReason } from "../../wire/rpc/patches/headers.ts";
import type { ReplyList } from "../../wire/rpc/patches/reply-list.ts";
import { audienceOf, collectionOf, isLong, onEachUse, rowsOf, type ListRequest, type Rows } from "./rows.ts";

/** A header is encoded at once, and for each caller. */
const splicesMax = 4_096;
/** Versions of a series that the peer may yet name. */
const versionsMax = 16;

interface Series {
  readonly id: number;
  readonly method: string;
  readonly audience: string | undefined;
  /** Oldest first. */
  readonly versions: Map<number, Base>;
  latest: number;
}

/** A read in progress. It keeps the base that its request names, until `SentLists.end`. */
export interface ListRead {
  readonly method: RpcMethod<unknown, unknown>;
  readonly list: ReplyList;
  readonly request: ListRequest;
  /** Set if the reply always goes whole. */
  readonly exclusion: WholeReason | undefined;
  readonly baseId: ListId | null;
  readonly base: Base | undefined;
  readonly holding: Disposable | undefined;
}

/** A reply as it is sent. */
export interface Outgoing {
  readonly reply: unknown;
  readonly list?: ListHeader | undefined;
  readonly dependency?: Dependency | undefined;
}

export class SentLists {
  readonly #retention: Retention;
  readonly #bases: ListBases;
  readonly #metrics: Metrics;
  readonly #series: RetainedMap<number, Series>;
  #lastId = 0;
  #isClosed = false;

  constructor(retention: Retention, bases: ListBases, metrics: Metrics) {
    this.#retention = retention;
    this.#bases = bases;
    this.#metrics = metrics;
    this.#series = retention.map((series) => this.#releaseBefore(series, Infinity), { isProtected: true });
  }

  /** Returns `undefined` if the method has no list. */
  begin(header: RequestHeader, method: RpcMethod<unknown, unknown>, given: unknown): ListRead | undefined {
    const { list } = method;
    if (list === undefined) return undefined;
    const request = given as ListRequest;
    const exclusion = exclusionOf(header, request);
    const { Base: baseId } = header;
    const series = baseId && this.#series.get(baseId.Series);
    if (baseId === null || series?.method !== method.name) {
      return { method, list, request, exclusion, baseId, base: undefined, holding: undefined };
    }
    // A peer always names its newest version, and its requests arrive in order.
    this.#releaseBefore(series, baseId.Version);
    const base = this.#bases.use(series.versions.get(baseId.Version));
    return { method, list, request, exclusion, baseId, base, holding: this.#series.hold(series.id) };
  }

  /** Names the list of a full reply, and replaces it by a patch if that is shorter. */
  patch(read: ListRead, full: Outgoing): MaybeSliced<Outgoing> {
    const collection = read.list.get(full.reply);
    if (read.exclusion !== undefined) {
      if (isLong(collection)) this.#countWhole(read.exclusion);
      return full;
    }
    const rows = rowsOf(this.#retention, collection);
    return "length" in rows && !isLong(rows) ? full : this.#patch(read, full, rows);
  }

  end({ base, holding }: ListRead): void {
    this.#bases.release(base);
    holding?.[Symbol.dispose]();
  }

  close(): void {
    this.#isClosed = true;
    this.#series.clear();
  }

  *#patch(read: ListRead, full: Outgoing, found: MaybeSliced<Rows>): SlicedWork<Outgoing> {
    const { list } = read;
    const rows = yield* asSliced(found);
    const before = read.base?.rows;
    const edits =
      before && (yield* asSliced(sharedEdits(this.#retention, [before, rows], (row) => list.keyOf(row))));

    const isShorter =
      edits !== undefined && edits.added.length < rows.length && edits.splices.length <= splicesMax;
    const added = isShorter
      ? yield* asSliced(collectionOf(this.#retention, edits.added, list.get(full.reply)))
      : undefined;

    if (edits !== undefined) this.#chargeRemoved(read.base, edits);
    const kept = before !== undefined && edits?.splices.length === 0 ? before : rows;
    const ID = this.#add(read, kept, audienceOf(read.request, full.reply));
    if (!isShorter) this.#countWhole(edits === undefined ? missingBaseReason(read, ID) : "large_change");

    return {
      reply: added === undefined ? full.reply : list.with(full.reply, added),
      list: {
        ID,
        Count: rows.length,
        Base: isShorter ? read.baseId : null,
        Splices: isShorter ? edits.splices : null,
      },
      dependency: full.dependency && this.#keptBy(full.dependency, ID?.Series ?? 0),
    };
  }

  #countWhole(reason: WholeReason): void {
    this.#metrics.count("rpc.whole_lists", 1, [{ name: "reason", value: reason }]);
  }

  #keptBy(dependency: Dependency, series: number): Dependency {
    return onEachUse(dependency, () => this.#series.get(series));
  }

  /** The state store no longer owns the rows that a change has removed. */
  #chargeRemoved(base: Base | undefined, edits: ListEdits<unknown>): void {
    const rows = base?.rows;
    if (base === undefined || rows === undefined || edits.splices.length === 0) return;
    const bytes = this.#retention.derive(edits, "removed", () => estimateBytes(removedRows(rows, edits)));
    if (bytes > base.bytes) this.#bases.recharge(base, bytes);
  }

  #add({ method, baseId }: ListRead, rows: Rows, audience: string | undefined): ListId | null {
    if (this.#isClosed) return null;
    // A reply that another server has sent whole has rows of its own.
    const rowBytes = method.job?.source?.bytes ?? 0;
    const base = this.#bases.retain(rows, { rowBytes, isFollowed: baseId !== null });
    if (base === undefined) return null;

    let series = baseId === null ? undefined : this.#series.get(baseId.Series);
    if (series?.method !== method.name || series.audience !== audience) {
      this.#lastId += 1;
      series = { id: this.#lastId, method: method.name, audience, versions: new Map(), latest: 0 };
      this.#series.set(series.id, series, audience?.length);
    }

    if (series.versions.get(series.latest) === base) {
      this.#bases.release(base);
    } else {
      series.latest += 1;
      series.versions.set(series.latest, base);
    }

    this.#releaseBefore(series, series.latest - versionsMax + 1);
    assert(series.versions.size <= versionsMax, "a series releases its versions in order");
    return { Series: series.id, Version: series.latest };
  }

  #releaseBefore({ versions }: Series, end: number): void {
    for (const [version, base] of versions) {
      if (version >= end) return;
      versions.delete(version);
      this.#bases.release(base);
    }
  }
}

function exclusionOf({ FeatureLevel }: RequestHeader, { Source }: ListRequest): WholeReason | undefined {
  if (FeatureLevel < features.patches.level) return "older_agent";
  // Each caller has an order of its own, which follows the coordinates.
  return (Source?.Node ?? "") === "" ? undefined : "near";
}

function missingBaseReason({ baseId }: ListRead, keptAs: ListId | null): WholeReason {
  if (keptAs === null) return "budget";
  return baseId === null ? "no_base" : "base_lost";
}
