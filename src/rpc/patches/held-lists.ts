/** The caller's end of patches: the newest long list of each query that it has sent on one connection. */
import { asSliced, mapSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { Clock } from "../../lib/clock.ts";
import { applyEdits, removedRows } from "../../lib/collections/list-edits.ts";
import { ListBases, type Base } from "../../lib/retention/list-bases.ts";
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import type { ListHeader, ListId } from "../../wire/rpc/patches/headers.ts";
import type { ReplyList } from "../../wire/rpc/patches/reply-list.ts";
import { queryOptions } from "../../wire/structs/common.ts";
import { audienceOf, bytesOf, collectionOf, onEachUse, rowsOf, type ListRequest, type Rows } from "./rows.ts";
import { must } from "../../lib/assert.ts";

interface Held {
  id: ListId;
  base: Base;
  /** Estimated memory of the rows. */
  rowBytes: number;
}

/** One call, from its request to its whole reply. */
export interface ListCall {
  readonly method: RpcMethod<unknown, unknown>;
  readonly request: ListRequest;
  /** The list that the request names. The call is a user of its base. */
  readonly named: Readonly<Held> | undefined;
  readonly holding: Disposable | undefined;
  query: string | undefined;
  /** Set when a response with a long list arrives. */
  header: ListHeader | null;
  /** Gets the key under which the reply's list is held. It is apart, so that a ticket does not keep the call. */
  readonly place: { key: string };
}

interface Whole {
  readonly rows: Rows;
  readonly rowBytes: number;
}

export class HeldLists {
  readonly #clock: Clock;
  readonly #retention: Retention;
  readonly #bases: ListBases;
  readonly #lists: RetainedMap<string, Held>;
  /** The lists of all open connections under this budget. */
  readonly #siblings: Set<RetainedMap<string, Held>>;
  #isClosed = false;

  constructor(clock: Clock, retention: Retention) {
    this.#clock = clock;
    this.#retention = retention;
    this.#bases = ListBases.of(retention);
    this.#lists = retention.map(({ base }) => this.#bases.release(base));
    this.#siblings = retention.derive(retention, HeldLists, () => new Set<RetainedMap<string, Held>>());
    this.#siblings.add(this.#lists);
  }

  /** Chooses the list that a request names. The caller must `end` the call. */
  begin(method: RpcMethod<unknown, unknown>, request: ListRequest, usesBase: boolean): ListCall {
    const query = usesBase && this.#lists.size > 0 ? queryOf(method, request) : undefined;
    const own = query === undefined ? "" : keyOf(query, request.Token ?? "");
    const key = query === undefined || this.#lists.get(own) !== undefined ? own : query;
    const held = this.#lists.get(key);
    const named = held && this.#bases.use(held.base) && { ...held };
    return {
      method,
      request,
      query,
      named,
      holding: this.#lists.hold(key),
      header: null,
      place: { key: "" },
    };
  }

  /** Returns the whole reply, or `undefined` if the patch does not fit the list that the request has named. */
  complete<R>(call: ListCall, reply: R): R | undefined | Promise<R | undefined> {
    const { header, method, named, query = "", request } = call;
    const list = must(method.list, "only the reader of a list begins a call");
    if (header !== null)
      return (method.job ?? this.#clock.slicer).run(this.#complete(call, { header, list, reply }));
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
    this.#siblings.delete(this.#lists);
    this.#lists.clear();
  }

  *#complete<R>(
    call: ListCall,
    { header, list, reply }: { readonly header: ListHeader; readonly list: ReplyList; readonly reply: R },
  ): SlicedWork<R | undefined> {
    const { method, request, named } = call;
    const query = (call.query ??= queryOf(method, request));
    const audience = audienceOf(request, reply);
    const key = (call.place.key = keyOf(query, audience));
    const collection = list.get(reply);
    let sent = yield* asSliced(rowsOf(this.#retention, collection));
    if (header.Base !== null && list.detach !== undefined)
      sent = yield* mapSliced(sent, (row) => list.detach?.(row));
    const built = this.#known(key, header) ?? (yield* this.#rebuild({ named, list }, header, sent));
    // Another call may have stored the list during a pause.
    const whole = this.#known(key, header) ?? built;
    if (whole?.rows.length !== header.Count) {
      this.#lists.delete(key);
      return undefined;
    }
    if (audience === undefined) this.#lists.delete(keyOf(query, request.Token ?? ""));
    if (header.ID === null) this.#lists.delete(key);
    else this.#store(key, whole, { id: header.ID, named: named?.id });
    if (whole.rows === sent) return reply;
    return list.with(reply, yield* asSliced(collectionOf(this.#retention, whole.rows, collection)));
  }

  /** Returns the list if another call has received it already. Their callers then share all that derives from it. */
  #known(key: string, { ID }: ListHeader): Whole | undefined {
    const held = this.#lists.get(key);
    const rows = held?.base.rows;
    return held && rows && isSameId(held.id, ID) ? { rows, rowBytes: held.rowBytes } : undefined;
  }

  *#rebuild(
    { named, list }: Pick<ListCall, "named"> & { readonly list: ReplyList },
    { Base, ID, Splices }: ListHeader,
    sent: Rows,
  ): SlicedWork<Whole | undefined> {
    if (Base === null) {
      const measuring = this.#retention.deriveWork<number>(sent, "bytes", () => bytesOf(list, sent));
      return { rows: sent, rowBytes: yield* asSliced(measuring) };
    }
    const before = named?.base.rows;
    if (named === undefined || before === undefined || !isSameId(named.id, Base)) return undefined;
    const edits = { splices: Splices ?? [], added: sent };
    const rows = applyEdits(before, edits);
    if (rows === undefined || rows === before) return rows && { rows, rowBytes: named.rowBytes };
    const removedBytes = yield* bytesOf(list, removedRows(before, edits));
    if (ID?.Series === Base.Series) this.#bases.supersede(named.base, removedBytes);
    const keptBytes = named.rowBytes - removedBytes;
    // Estimates drift if they are only added up.
    const isDue = keptBytes <= 0 || (ID?.Version ?? 0) % estimateInterval === 0;
    return { rows, rowBytes: isDue ? yield* bytesOf(list, rows) : keptBytes + (yield* bytesOf(list, sent)) };
  }

  #store(
    key: string,
    { rows, rowBytes }: Whole,
    { id, named }: { readonly id: ListId; readonly named: ListId | undefined },
  ): void {
    if (this.#isClosed || !isNewer(this.#lists.get(key), id, named)) return;
    const cost = { rowBytes, isFollowed: named !== undefined };
    let base = this.#bases.retain(rows, cost);
    if (base === undefined) {
      // After a change of servers, the copy from the former one gives way, unless a call uses it.
      for (const lists of this.#siblings) if (lists.get(key)?.base.userCount === 1) lists.delete(key);
      base = this.#bases.retain(rows, cost);
    }
    if (base === undefined) return this.#lists.delete(key);
    // The new base may have evicted the entry. It changes in place, so that waiting calls still hold it.
    const held = this.#lists.get(key);
    if (held === undefined) return this.#lists.set(key, { id, base, rowBytes }, 2 * key.length);
    this.#bases.release(held.base);
    Object.assign(held, { id, base, rowBytes });
  }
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

/** Names the rows that a request selects. Two queries with one name would get longer patches, but right ones. */
function queryOf({ name, namespace = "" }: RpcMethod<unknown, unknown>, request: ListRequest): string {
  const fields = request as Readonly<Record<string, unknown>>;
  let query = `${name} ${namespace} ${request.Source?.Node ?? ""}`;
  for (const field in fields) {
    const value = fields[field];
    if (!value || field === "Source" || (field in queryOptions && field !== "Filter")) continue;
    query += ` ${field}=${JSON.stringify(value)}`;
  }
  return query;
}
