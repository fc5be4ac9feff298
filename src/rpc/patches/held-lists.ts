/**
 * The caller's end of patches: the newest long list of each query that it has sent on one connection.
 *
 * A token with hidden rows has an entry of its own. Entries share a base if a comparison finds the same rows in both,
 * so sharing never changes a reply.
 */
import { asSliced, mapSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { Clock } from "../../lib/clock.ts";
import { applyEdits, removedRows } from "../../lib/collections/list-edits.ts";
import type { Base, ListBases } from "../../lib/retention/list-bases.ts";
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import type { ListHeader, ListId } from "../../wire/rpc/patches/headers.ts";
import type { ReplyList } from "../../wire/rpc/patches/reply-list.ts";
import { Groups } from "./groups.ts";
import {
  audienceOf,
  bytesOf,
  collectionOf,
  isSameRows,
  onEachUse,
  queryOf,
  rowsOf,
  sumOfKeys,
  type ListRequest,
  type Rows,
} from "./rows.ts";
import { assert, must } from "../../lib/assert.ts";

interface Summary {
  /** Estimated memory of the rows. */
  readonly rowBytes: number;
  /** See `sumOfKeys`. Computed only where rows may be hidden. */
  readonly keySum: number | undefined;
}

interface Whole extends Summary {
  readonly rows: Rows;
}

interface Held extends Summary {
  readonly query: string;
  readonly id: ListId;
  readonly base: Base;
}

/** One call, from its request to its whole reply. */
export interface ListCall {
  readonly method: RpcMethod<unknown, unknown>;
  readonly request: ListRequest;
  /** The list that the request names. The call is a user of its base. */
  readonly named: Held | undefined;
  readonly holding: Disposable | undefined;
  query: string | undefined;
  /** Set when a response with a long list arrives. */
  header: ListHeader | null;
  /** Gets the key under which the reply's list is held. It is apart, so that a ticket does not keep the call. */
  readonly place: { key: string };
}

export interface HeldListsDeps {
  readonly clock: Clock;
  readonly retention: Retention;
  readonly bases: ListBases;
  /** The lists of a pool's open connections. Each adds and removes itself. */
  readonly siblings: Set<HeldLists>;
}

export class HeldLists {
  readonly #clock: Clock;
  readonly #retention: Retention;
  readonly #bases: ListBases;
  readonly #siblings: Set<HeldLists>;
  readonly #lists: RetainedMap<string, Held>;
  /** Indexes the lists that have a `keySum`: by query, and by query and sum. */
  readonly #similar = new Groups<Held>();
  #isClosed = false;

  constructor({ clock, retention, bases, siblings }: HeldListsDeps) {
    this.#clock = clock;
    this.#retention = retention;
    this.#bases = bases;
    this.#siblings = siblings.add(this);
    const release = (held: Held): void => {
      this.#unindex(held);
      bases.release(held.base);
    };
    this.#lists = retention.map(release, { isProtected: true });
  }

  /** Names the token's own list, or else the shared one, or else another token's. The caller must `end` the call. */
  begin(method: RpcMethod<unknown, unknown>, request: ListRequest, usesBase: boolean): ListCall {
    const call: ListCall = {
      method,
      request,
      query: undefined,
      named: undefined,
      holding: undefined,
      header: null,
      place: { key: "" },
    };
    if (!usesBase || this.#lists.size === 0) return call;

    const query = queryOf(method, request);
    call.query = query;
    const ownKey = keyOf(query, request.Token ?? "");
    const key = this.#lists.get(ownKey) === undefined ? query : ownKey;
    const held = this.#lists.get(key) ?? this.#similar.latest(query);
    if (held?.base.rows === undefined) return call;

    this.#bases.use(held.base);
    return { ...call, named: { ...held }, holding: this.#lists.hold(key) };
  }

  /** Returns the whole reply, or `undefined` if the patch does not fit the list that the request has named. */
  complete<R>(call: ListCall, reply: R): R | undefined | Promise<R | undefined> {
    const { header, method, named, query = "", request } = call;
    const list = must(method.list, "only the reader of a list begins a call");
    if (header !== null) {
      return (method.job ?? this.#clock.slicer).run(this.#complete(call, { header, list, reply }));
    }
    if (named === undefined) return reply;
    this.#lists.delete(keyOf(query, request.Token ?? ""));
    if (audienceOf(request, reply) === undefined) this.#lists.delete(query);
    return reply;
  }

  end({ named, holding }: ListCall): void {
    this.#bases.release(named?.base);
    holding?.[Symbol.dispose]();
  }

  /** Returns a dependency whose uses keep the call's list. */
  keptBy(dependency: Dependency, { header, place }: ListCall): Dependency {
    return header === null ? dependency : onEachUse(dependency, () => this.#lists.get(place.key));
  }

  close(): void {
    this.#isClosed = true;
    this.#siblings.delete(this);
    this.#lists.clear();
  }

  *#complete<R>(
    call: ListCall,
    { header, list, reply }: { readonly header: ListHeader; readonly list: ReplyList; readonly reply: R },
  ): SlicedWork<R | undefined> {
    const { method, request, named } = call;
    call.query ??= queryOf(method, request);
    const { query } = call;
    const audience = audienceOf(request, reply);
    const key = keyOf(query, audience);
    call.place.key = key;

    const collection = list.get(reply);
    let sent = yield* asSliced(rowsOf(this.#retention, collection));
    if (header.Base !== null && list.detach !== undefined) {
      sent = yield* mapSliced(sent, (row) => list.detach?.(row));
    }

    let built = this.#known(key, header) ?? (yield* this.#rebuild({ named, list }, header, sent));
    if (built !== undefined && audience !== undefined) built = yield* this.#share(query, list, built);
    // Another call may have stored the list during a pause.
    const whole = this.#known(key, header) ?? built;
    if (whole?.rows.length !== header.Count) {
      this.#lists.delete(key);
      return undefined;
    }

    if (audience === undefined) this.#lists.delete(keyOf(query, request.Token ?? ""));
    if (header.ID === null) this.#lists.delete(key);
    else this.#store(key, whole, { query, id: header.ID, named: named?.id });

    if (whole.rows === sent) return reply;
    return list.with(reply, yield* asSliced(collectionOf(this.#retention, whole.rows, collection)));
  }

  /** Returns the list if another call has received it already. Their callers then share all that derives from it. */
  #known(key: string, { ID }: ListHeader): Whole | undefined {
    const held = this.#lists.get(key);
    const rows = held?.base.rows;
    return held && rows && isSameId(held.id, ID) ? { ...held, rows } : undefined;
  }

  /** Returns another token's list in place of `built` if it has the same rows. */
  *#share(query: string, list: ReplyList, built: Whole): SlicedWork<Whole> {
    const keySum = built.keySum ?? (yield* sumOfKeys(list, built.rows));
    const latest = (): Rows | undefined => this.#similar.latest(groupOf(query, keySum))?.base.rows;
    const first = latest();
    if (first !== undefined && (yield* isSameRows(first, built.rows))) {
      return { ...built, keySum, rows: first };
    }
    // Another token may have stored this version during the comparison with the former one.
    const second = latest();
    const isSame = second !== undefined && second !== first && (yield* isSameRows(second, built.rows));
    return { ...built, keySum, rows: isSame ? second : built.rows };
  }

  *#rebuild(
    { named, list }: Pick<ListCall, "named"> & { readonly list: ReplyList },
    { Base, ID, Splices }: ListHeader,
    sent: Rows,
  ): SlicedWork<Whole | undefined> {
    if (Base === null) {
      const measuring = this.#retention.deriveWork<number>(sent, "bytes", () => bytesOf(list, sent));
      return { rows: sent, rowBytes: yield* asSliced(measuring), keySum: undefined };
    }

    const before = named?.base.rows;
    if (named === undefined || before === undefined || !isSameId(named.id, Base)) return undefined;
    const edits = { splices: Splices ?? [], added: sent };
    const rows = applyEdits(before, edits);
    if (rows === undefined) return undefined;

    if (rows === before) {
      // A token whose permissions have changed may have superseded this base, which stays current for others.
      this.#bases.recharge(named.base, named.rowBytes);
      return { ...named, rows };
    }

    const removed = removedRows(before, edits);
    const removedBytes = yield* bytesOf(list, removed);
    if (ID?.Series === Base.Series) this.#bases.recharge(named.base, removedBytes);
    const keptBytes = named.rowBytes - removedBytes;

    // Estimates drift if they are only added up.
    const isDue = keptBytes <= 0 || (ID?.Version ?? 0) % estimateInterval === 0;
    return {
      rows,
      rowBytes: isDue ? yield* bytesOf(list, rows) : keptBytes + (yield* bytesOf(list, sent)),
      keySum:
        named.keySum === undefined
          ? undefined
          : named.keySum - (yield* sumOfKeys(list, removed)) + (yield* sumOfKeys(list, sent)),
    };
  }

  #store(
    key: string,
    { rows, rowBytes, keySum }: Whole,
    { query, id, named }: Pick<Held, "query" | "id"> & { readonly named: ListId | undefined },
  ): void {
    if (this.#isClosed || !isNewer(this.#lists.get(key), id, named)) return;

    const cost = { rowBytes, isFollowed: named !== undefined };
    let base = this.#bases.retain(rows, cost);
    if (base === undefined) {
      // After a change of servers, the copy from the former one gives way, unless a call uses it.
      for (const other of this.#siblings) {
        if (other.#lists.get(key)?.base.userCount === 1) other.#lists.delete(key);
      }
      base = this.#bases.retain(rows, cost);
    }
    if (base === undefined) return this.#lists.delete(key);

    // The new base may have evicted the entry. It changes in place, so that waiting calls still hold it.
    const held = this.#lists.get(key);
    assert(
      held?.base.rows === undefined || held.id.Series !== id.Series || held.id.Version < id.Version,
      "the held version of a series only rises",
    );

    const replaced = held?.base;
    if (held !== undefined) this.#unindex(held);
    const stored = Object.assign(held ?? {}, { query, id, base, rowBytes, keySum });
    for (const name of groupsOf(stored)) this.#similar.add(name, stored);
    if (held === undefined) this.#lists.set(key, stored, 2 * key.length);
    this.#bases.release(replaced);
  }

  #unindex(held: Held): void {
    for (const name of groupsOf(held)) this.#similar.delete(name, held);
  }
}

function groupsOf({ query, keySum }: Held): readonly string[] {
  return keySum === undefined ? [] : [query, groupOf(query, keySum)];
}

function groupOf(query: string, keySum: number): string {
  return `${query}\0${keySum}`;
}

/** Versions between two estimates of a whole list. */
const estimateInterval = 64;

/** Concurrent first reads begin a series each, and the first one stays. A server that has lost it begins another. */
function isNewer(held: Held | undefined, id: ListId, named: ListId | undefined): boolean {
  if (held?.base.rows === undefined) return true;
  return held.id.Series === id.Series ? id.Version > held.id.Version : held.id.Series === named?.Series;
}

function isSameId(one: ListId, other: ListId | null): boolean {
  return one.Series === other?.Series && one.Version === other.Version;
}

function keyOf(query: string, audience: string | undefined): string {
  return audience === undefined ? query : `${query}\0${audience}`;
}
