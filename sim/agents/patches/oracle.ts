/** Compares each list that arrives, and each shared selection of rows, with one that is computed in full. */
import { must } from "../../../src/lib/assert.ts";
import { joinWork, shareWork } from "../../../src/lib/async/shared-work.ts";
import { afterWork, asSliced, completeWork } from "../../../src/lib/async/sliced-work.ts";
import { sameBytes } from "../../../src/lib/bytes/same-bytes.ts";
import { ListBases, type Base } from "../../../src/lib/retention/list-bases.ts";
import { Retention } from "../../../src/lib/retention/retention.ts";
import { HeldLists, type ListCall } from "../../../src/rpc/patches/held-lists.ts";
import { SentLists, type Outgoing } from "../../../src/rpc/patches/sent-lists.ts";
import { AclFilter } from "../../../src/server/acl-filter.ts";
import { CheckedLists } from "../../../src/server/checked-lists.ts";
import { encodeMsgpack } from "../../../src/wire/schema/codec.ts";
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import type { Context } from "../applications/context.ts";
import { patched } from "../scenario.ts";

/** A reply's serial number travels in the header's row count, as a multiple of this. */
const serialUnit = 1_024;

/** A long list that a caller has received. */
export interface Delivery {
  readonly hop: "agent" | "follower" | "datacenter";
  readonly connection: HeldLists;
  readonly query: string;
  readonly isPatch: boolean;
}

interface Owner {
  readonly host: SimHost;
  readonly life: SimHost["life"];
  readonly bases: Set<Base>;
}

export class Oracle {
  readonly deliveries: Delivery[] = [];
  /** Gives a few patches a wrong row count, so that their callers must read again. */
  damagesPatches = false;
  readonly #context: Context;
  readonly #owners = new Map<ListBases, Owner>();
  /** The encoded replies of the endpoints, by serial number. */
  readonly #fullReplies: Uint8Array[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  /** Observes all agents until it is disposed. Call it before they start. */
  install(): Disposable {
    const hooks = [
      ...this.#trackBases(),
      this.#recordReplies(),
      this.#compareReplies(),
      ...this.#recordDeliveries(),
      ...this.#compareSelections(),
    ];
    return { [Symbol.dispose]: () => hooks.forEach((hook) => hook[Symbol.dispose]()) };
  }

  /** Names a running agent with a base that still has a user. */
  baseProblem(): string | undefined {
    for (const { host, life, bases } of this.#owners.values()) {
      const { length } = [...bases].filter(({ userCount }) => userCount > 0);
      if (host.life === life && length > 0) return `${host.name} has not released ${length} bases`;
    }
    return undefined;
  }

  #trackBases(): readonly Disposable[] {
    const [context, owners] = [this.#context, this.#owners];
    return [
      patched(
        Retention.prototype,
        "sweepWith",
        (sweepWith) =>
          function (this: Retention, clock) {
            const host = context.cluster.hosts.find(({ life }) => life?.clock === clock);
            if (host !== undefined) owners.set(this.listBases, { host, life: host.life, bases: new Set() });
            return sweepWith.call(this, clock);
          },
      ),
      patched(
        ListBases.prototype,
        "retain",
        (retain) =>
          function (this: ListBases, ...given) {
            const base = retain.apply(this, given);
            if (base === undefined) context.count("refusedBases");
            else owners.get(this)?.bases.add(base);
            return base;
          },
      ),
    ];
  }

  #recordReplies(): Disposable {
    const replies = this.#fullReplies;
    return patched(
      SentLists.prototype,
      "patch",
      (patch) =>
        function (this: SentLists, read, full) {
          const bytes = encodeMsgpack(read.method.reply, full.reply);
          return afterWork<Outgoing, Outgoing>(patch.call(this, read, full), ({ list, ...outgoing }) => ({
            ...outgoing,
            list: list && { ...list, Count: list.Count + serialUnit * (replies.push(bytes) - 1) },
          }));
        },
    );
  }

  #compareReplies(): Disposable {
    const [context, replies] = [this.#context, this.#fullReplies];
    const rng = context.cluster.rng.fork("damage");
    const damages = (): boolean => this.damagesPatches && rng.chance(1, 40);
    return patched(
      HeldLists.prototype,
      "complete",
      (complete) =>
        function <R>(this: HeldLists, call: ListCall, reply: R) {
          const { header, method } = call;
          if (header === null) {
            if (call.named !== undefined) context.count("shrunkLists");
            return (complete<R>).call(this, call, reply);
          }
          const expected = must(replies[Math.floor(header.Count / serialUnit)], "a server has sent the list");
          const isDamaged = header.Base !== null && damages();
          call.header = { ...header, Count: (header.Count % serialUnit) + Number(isDamaged) };
          const compare = (whole: R | undefined): R | undefined => {
            if (whole === undefined) {
              context.count(isDamaged ? "forcedRereads" : "rereads");
              if (!isDamaged && call.named?.base.rows !== undefined)
                context.cluster.fail(new Violation(`a patch does not fit its base: ${call.query}`));
            } else if (sameBytes(encodeMsgpack(method.reply, whole), expected))
              context.count(header.Base === null ? "wholeLists" : method.name);
            else context.cluster.fail(new Violation(`the reply differs from the full one: ${call.query}`));
            return whole;
          };
          const result = (complete<R>).call(this, call, reply);
          return result instanceof Promise ? result.then(compare) : compare(result);
        },
    );
  }

  /** The end of a call releases its base, which identifies the agent. */
  #recordDeliveries(): readonly Disposable[] {
    const [context, owners, deliveries] = [this.#context, this.#owners, this.deliveries];
    let host: SimHost | undefined;
    return [
      patched(
        ListBases.prototype,
        "release",
        (release) =>
          function (this: ListBases, base) {
            host = owners.get(this)?.host;
            release.call(this, base);
          },
      ),
      patched(
        HeldLists.prototype,
        "end",
        (end) =>
          function (this: HeldLists, call) {
            end.call(this, call);
            if (call.header === null || host === undefined) return;
            const [hop, isPatch] = [hopTo(host), call.header.Base !== null];
            deliveries.push({ hop, isPatch, connection: this, query: call.query ?? "" });
            context.cluster.log(`LIST at ${host.name}: ${call.query} ${JSON.stringify(call.header)}`);
            if (isPatch) context.count(`${hop}Patches`);
          },
      ),
    ];
  }

  /** Without a followed list and a filter's text, a selection shares nothing. */
  #compareSelections(): readonly Disposable[] {
    const context = this.#context;
    return [
      patched(
        AclFilter.prototype,
        "rows",
        (rows) =>
          function <T>(this: AclFilter, ...[found, selection]: Parameters<typeof rows<T>>) {
            const { may, filter } = selection;
            if (filter === undefined) return (rows<T>).call(this, found, selection);
            const all = shareWork(found);
            const fresh = (rows<T>).call(this, joinWork(all), { may, filter: (row) => filter(row) });
            return afterWork<readonly T[], readonly T[]>(
              (rows<T>).call(this, joinWork(all), selection),
              (selected) => {
                context.count("filters");
                if (!isSameList(selected, completeWork<readonly T[]>(fresh)))
                  context.cluster.fail(
                    new Violation(`a shared filter differs from a fresh one: ${filter.text}`),
                  );
                return selected;
              },
            );
          },
      ),
      patched(
        CheckedLists.prototype,
        "check",
        (check) =>
          function* <T>(this: CheckedLists, ...[all, given]: Parameters<typeof check<T>>) {
            let checkCount = 0;
            const isReadable = (row: T): boolean => {
              checkCount += 1;
              return given.isReadable(row);
            };
            const readable = yield* asSliced((check<T>).call(this, all, { ...given, isReadable }));
            if (checkCount < all.length) context.count("incrementalChecks");
            if (
              !isSameList(
                readable,
                all.filter((row) => given.isReadable(row)),
              )
            )
              context.cluster.fail(
                new Violation(`an ACL check differs from a fresh one: ${JSON.stringify(given.list.key)}`),
              );
            return readable;
          },
      ),
    ];
  }
}

function hopTo({ isServer, plan, index }: SimHost): Delivery["hop"] {
  if (!isServer) return "agent";
  return plan.datacenters?.[index] === "dc1" ? "follower" : "datacenter";
}

function isSameList(one: readonly unknown[], other: readonly unknown[]): boolean {
  return one.length === other.length && one.every((row, at) => row === other[at]);
}
