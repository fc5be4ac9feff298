import { describe, expect, test } from "bun:test";
import { completeWork, isSliced, type MaybeSliced } from "../../lib/async/sliced-work.ts";
import * as fc from "fast-check";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { nodeState } from "../../wire/summaries/nodes.ts";
import { serviceState } from "../../wire/summaries/services.ts";
import { Session } from "../../wire/sessions/structs.ts";
import { ConnectProxyConfig } from "../../wire/definitions/proxy.ts";
import {
  deleteNode,
  ensureNode,
  kvDeleteTree,
  sessionDestroy,
  deleteCheck,
  ensureCheck,
  deleteService,
} from "../testing/at-once.ts";
import { ChangeLog, type Commit } from "../store/change-log.ts";
import { eventsOfTopics, topicRows, type Topic, type TopicEvent, type TopicRow } from "./change-events.ts";
import { kvDelete, kvLock, kvSet, kvUnlock } from "../kv/kv.ts";
import { sessionCreate } from "../sessions/session.ts";
import { StateStore } from "../store/store.ts";
import { ensureService } from "../catalog/services.ts";

function topicEvents(store: StateStore, commits: readonly Commit[], topic: Topic): readonly TopicEvent[] {
  // Health topics share one pass, in which they must not affect each other.
  const others = services.map((service): Topic => ({ kind: "health", service }));
  const [events] = eventsOfTopics(store, commits, [topic, ...others]) ?? [];
  if (events === undefined) throw new Error("too large to replay");
  return completeWork(events);
}

const names = ["Alpha", "beta"];
const services = ["web", "Db"];
type Op = (store: StateStore, index: number) => unknown;

const nodeName = fc.constantFrom(...names);
const serviceName = fc.constantFrom(...services);
const id = fc.constantFrom("one", "two");
const status = fc.constantFrom("passing", "critical");
const key = fc.constantFrom("a/x", "a/y", "a/deep/x", "a/deep/y", "b");
const sessionId = fc.constantFrom(
  "aaaaaaaa-0000-4000-8000-000000000001",
  "bbbbbbbb-0000-4000-8000-000000000002",
);

/** Mutations of every kind, on few names so that they collide. */
const op: fc.Arbitrary<Op> = fc.oneof(
  fc.tuple(nodeName, fc.nat(2)).map(
    ([Name, octet]): Op =>
      (store, index) =>
        ensureNode(store, index, Node.make({ Node: Name, Address: `10.0.0.${octet}`, Datacenter: "dc1" })),
  ),
  fc.tuple(nodeName, id, serviceName).map(
    ([name, ID, DestinationServiceName]): Op =>
      (store, index) =>
        ensureService(
          store,
          index,
          name,
          NodeService.make({
            ID,
            Service: "proxy",
            Kind: "connect-proxy",
            Proxy: ConnectProxyConfig.make({ DestinationServiceName }),
          }),
        ),
  ),
  nodeName.map(
    (name): Op =>
      (store, index) =>
        deleteNode(store, index, name),
  ),
  fc.tuple(nodeName, id, serviceName, fc.nat(2)).map(
    ([name, ID, Service, Port]): Op =>
      (store, index) =>
        ensureService(store, index, name, NodeService.make({ ID, Service, Port })),
  ),
  fc.tuple(nodeName, id).map(
    ([name, service]): Op =>
      (store, index) =>
        deleteService(store, index, name, service),
  ),
  fc.tuple(nodeName, fc.constantFrom("", "one", "two"), status).map(
    ([name, ServiceID, Status]): Op =>
      (store, index) =>
        ensureCheck(
          store,
          index,
          HealthCheck.make({ Node: name, CheckID: `c-${ServiceID}`, ServiceID, Status }),
        ),
  ),
  fc.tuple(nodeName, fc.constantFrom("c-", "c-one")).map(
    ([name, check]): Op =>
      (store, index) =>
        deleteCheck(store, index, name, check),
  ),
  fc.tuple(key, fc.nat(2)).map(
    ([Key, value]): Op =>
      (store, index) =>
        kvSet(store, index, DirEntry.make({ Key: utf8ByteString(Key), Value: new Uint8Array([value]) })),
  ),
  key.map(
    (one): Op =>
      (store, index) =>
        kvDelete(store, index, one),
  ),
  fc.constant<Op>((store, index) => kvDeleteTree(store, index, "a/")),
  fc.tuple(nodeName, sessionId).map(
    ([name, ID]): Op =>
      (store, index) =>
        sessionCreate(store, index, Session.make({ ID, Node: name })),
  ),
  sessionId.map(
    (one): Op =>
      (store, index) =>
        sessionDestroy(store, index, one),
  ),
  fc.tuple(key, sessionId, fc.boolean()).map(
    ([name, Session, isLocking]): Op =>
      (store, index) =>
        (isLocking ? kvLock : kvUnlock)(store, index, DirEntry.make({ Key: utf8ByteString(name), Session })),
  ),
);

const topics: readonly Topic[] = [
  { kind: "kv", prefix: "a/" },
  { kind: "key", key: "a/x" },
  { kind: "checks", state: "any" },
  { kind: "checks", state: "critical" },
  { kind: "checks", state: "not-passing" },
  { kind: "catalog" },
  { kind: "health", service: "web" },
  { kind: "health", service: "db" },
];

type Rows = Map<string, unknown>;

function rowId(row: TopicRow): string {
  return "node" in row ? `${row.kind} ${row.node} ${row.key}` : row.key;
}

function rowsOf(store: StateStore, topic: Topic): Rows {
  return new Map(completeWork(topicRows(store, topic)).map((row) => [rowId(row), row.row]));
}

/** Projects a row to its list summary. */
function lineOf(changed: TopicRow): unknown {
  if (changed.kind === "service-state") return completeWork(serviceState(changed.key, changed.row ?? []));
  if (changed.kind === "node-state" && changed.row !== undefined) return nodeState(changed.row);
  return changed.row;
}

function applied(rows: Rows, changed: TopicRow): void {
  if (changed.row === undefined) rows.delete(rowId(changed));
  else rows.set(rowId(changed), changed.row);
}

const sorted = (rows: Rows): unknown => [...rows].sort(([a], [b]) => (a < b ? -1 : 1));

describe("subscribers of a topic", () => {
  test("see every state of the topic, from any starting index", async () => {
    await fc.assert(
      fc.property(fc.array(op, { minLength: 1, maxLength: 30 }), fc.nat(30), (ops, startAt) => {
        const store = new StateStore();
        const states = [topics.map((topic) => rowsOf(store, topic))];
        ops.forEach((one, at) => {
          one(store, at + 1);
          store.commit();
          states.push(topics.map((topic) => rowsOf(store, topic)));
        });
        const start = Math.min(startAt, ops.length);
        const commits = store.changes.since(start) ?? [];
        topics.forEach((topic, which) => {
          const rows: Rows = new Map(states[start]?.[which]);
          const events = topicEvents(store, commits, topic);
          for (let index = start + 1; index <= ops.length; index += 1) {
            for (const event of events) if (event.index === index) applied(rows, event.changed);
            expect(sorted(rows)).toEqual(sorted(states[index]?.[which] ?? new Map()));
          }
        });
      }),
      { numRuns: 75 },
    );
  });

  test.each<Topic>([
    { kind: "services" },
    { kind: "nodes" },
    { kind: "folder", prefix: "a/" },
    { kind: "folder", prefix: "" },
    { kind: "locks" },
  ])("see the current rows of $kind $prefix, from any starting index", async (topic) => {
    const lines = (store: StateStore): Rows =>
      new Map(completeWork(topicRows(store, topic)).map((row) => [row.key, lineOf(row)]));
    await fc.assert(
      fc.property(fc.array(op, { minLength: 1, maxLength: 30 }), fc.nat(30), (ops, startAt) => {
        const store = new StateStore();
        const start = Math.min(startAt, ops.length);
        let rows = lines(store);
        ops.forEach((one, at) => {
          one(store, at + 1);
          store.commit();
          if (at + 1 === start) rows = lines(store);
        });
        const commits = store.changes.since(start) ?? [];
        for (const { changed } of topicEvents(store, commits, topic)) {
          if (changed.row === undefined) rows.delete(changed.key);
          else rows.set(changed.key, lineOf(changed));
        }
        expect(sorted(rows)).toEqual(sorted(lines(store)));
      }),
      { numRuns: 75 },
    );
  });

  test("receive a service summary only when a check changes status", () => {
    const store = new StateStore();
    const check = (index: number, Status: string, Output: string): void => {
      ensureCheck(
        store,
        index,
        HealthCheck.make({ Node: "a", CheckID: "c", ServiceID: "w", Status, Output }),
      );
      store.commit();
    };
    ensureNode(store, 1, Node.make({ Node: "a" }));
    ensureService(store, 1, "a", NodeService.make({ ID: "w", Service: "web" }));
    store.commit();
    check(2, "passing", "1 ms");
    check(3, "passing", "2 ms");
    check(4, "critical", "no answer");
    const eventsAfter = (index: number): unknown =>
      topicEvents(store, store.changes.since(index) ?? [], { kind: "services" }).map((event) => event.index);
    expect([eventsAfter(1), eventsAfter(2), eventsAfter(4)]).toEqual([[4], [4], []]);
  });

  test("receive session events, and events for the keys deleted or released with them", () => {
    const store = new StateStore();
    const ids = ["aaaaaaaa-0000-4000-8000-000000000001", "bbbbbbbb-0000-4000-8000-000000000002"] as const;
    ensureNode(store, 1, Node.make({ Node: "a" }));
    sessionCreate(store, 2, Session.make({ ID: ids[0], Node: "a", Behavior: "delete" }));
    sessionCreate(store, 3, Session.make({ ID: ids[1], Node: "a" }));
    kvLock(store, 4, DirEntry.make({ Key: utf8ByteString("gone"), Session: ids[0] }));
    kvLock(store, 5, DirEntry.make({ Key: utf8ByteString("freed"), Session: ids[1] }));
    store.commit();
    deleteNode(store, 6, "a");
    store.commit();
    const commits = store.changes.since(5) ?? [];
    const eventsOf = (topic: Topic): unknown =>
      topicEvents(store, commits, topic).map(({ changed: { kind, key: name, row } }) => [
        kind,
        name,
        row === undefined ? "gone" : "there",
      ]);
    expect(eventsOf({ kind: "sessions" })).toEqual(ids.map((one) => ["session", one, "gone"]));
    expect(eventsOf({ kind: "kv", prefix: "" })).toEqual([
      ["key", "gone", "gone"],
      ["key", "freed", "there"],
    ]);
  });

  test("get no replay of a node that flaps under many instances, but do get its last change", () => {
    const store = new StateStore();
    let index = 0;
    const commit = (write: Op): void => {
      write(store, (index += 1));
      store.commit();
    };
    commit((rows, at) => ensureNode(rows, at, Node.make({ Node: "n", Address: "10.0.0.1" })));
    for (let one = 0; one < 100; one += 1) {
      commit((rows, at) => ensureService(rows, at, "n", NodeService.make({ ID: `w${one}`, Service: "web" })));
    }
    const start = index;
    for (let one = 0; one < 200; one += 1) {
      const Status = one % 2 === 0 ? "passing" : "critical";
      const check = HealthCheck.make({ Node: "n", CheckID: "c", Status, Output: "x".repeat(4_000) });
      commit((rows, at) => ensureCheck(rows, at, check));
    }
    const replay = (from: number): number | undefined => {
      const found = eventsOfTopics(store, store.changes.since(from) ?? [], [
        { kind: "health", service: "web" },
      ]);
      return completeWork(found?.[0])?.length;
    };
    expect([replay(start), replay(index - 10), replay(index - 1)]).toEqual([undefined, 1_000, 100]);
  });

  test("receive one event per row and commit", () => {
    const store = new StateStore();
    ensureNode(store, 1, Node.make({ Node: "a" }));
    ensureService(store, 1, "a", NodeService.make({ ID: "w", Service: "web" }));
    ensureCheck(store, 1, HealthCheck.make({ Node: "a", CheckID: "c", ServiceID: "w", Status: "passing" }));
    store.commit();
    const events = topicEvents(store, store.changes.since(0) ?? [], { kind: "health", service: "web" });
    expect(events.map(({ index, changed }) => [index, changed.kind, changed.key])).toEqual([
      [1, "instance", "w"],
    ]);
  });
});

describe("the change log", () => {
  const put = (log: ChangeLog, index: number, bytes = 1): void =>
    log.append(index, [
      { table: "kvs", key: "k", before: undefined, after: DirEntry.make({ Value: new Uint8Array(bytes) }) },
    ]);
  const indexes = (log: ChangeLog, from: number): number[] | undefined =>
    log.since(from)?.map(({ index }) => index);
  /** Simulates a subscriber that polls at every change. */
  const putFollowed = (log: ChangeLog, index: number, bytes = 1): void => {
    log.since(log.lastIndex);
    put(log, index, bytes);
  };

  test("returns the commits after an index, or undefined if some were evicted", () => {
    const log = new ChangeLog({ changesMax: 3, bytesMax: 1000 });
    for (const index of [5, 7, 9, 12, 20]) putFollowed(log, index);
    expect(indexes(log, 7)).toEqual([9, 12, 20]);
    expect(indexes(log, 8)).toEqual([9, 12, 20]);
    expect(indexes(log, 19)).toEqual([20]);
    expect(indexes(log, 20)).toEqual([]);
    expect(indexes(log, 6)).toBeUndefined();
  });

  test("respects the byte limit", () => {
    const log = new ChangeLog({ changesMax: 1000, bytesMax: 10 });
    for (let index = 1; index <= 3000; index += 1) putFollowed(log, index, 4);
    expect(indexes(log, 2997)).toBeUndefined();
    expect(indexes(log, 2998)).toEqual([2999, 3000]);
  });

  test("retains as much without subscribers as with them", () => {
    const log = new ChangeLog({ changesMax: 160, bytesMax: 100_000 });
    for (let index = 1; index <= 1000; index += 1) put(log, index);
    expect(indexes(log, 839)).toBeUndefined();
    expect(indexes(log, 840)).toHaveLength(160);
  });

  test("counts the bytes of every kind of row", () => {
    const store = new StateStore(undefined, new ChangeLog({ changesMax: 1000, bytesMax: 100_000 }));
    ensureNode(store, 1, Node.make({ Node: "n" }));
    for (let index = 1; index <= 100; index += 1) {
      const Output = String(index).padEnd(9000, "x");
      ensureCheck(store, index, HealthCheck.make({ Node: "n", CheckID: "c", Output }));
      store.commit();
    }
    expect(indexes(store.changes, 88)).toBeUndefined();
    expect(indexes(store.changes, 90)).toHaveLength(10);
  });

  test("after a restore, no earlier index can be resumed", () => {
    const log = new ChangeLog();
    for (const index of [5, 6, 7]) put(log, index);
    log.restart(3);
    expect([log.lastIndex, log.epoch]).toEqual([3, 1]);
    put(log, 9);
    expect(indexes(log, 7)).toBeUndefined();
    expect(indexes(log, 8)).toEqual([9]);
  });

  test("a rolled-back command leaves no trace", () => {
    const store = new StateStore();
    store.atomically(
      () => ensureNode(store, 4, Node.make({ Node: "a" })),
      () => true,
    );
    kvSet(store, 5, DirEntry.make({ Key: utf8ByteString("k") }));
    store.commit();
    expect(store.changes.since(0)?.map(({ changes }) => changes.map(({ table }) => table))).toEqual([
      ["kvs"],
    ]);
  });
});

test.each(["services", "nodes"] as const)(
  "long summaries of %s pause, and show the state at the call",
  (kind) => {
    const store = new StateStore();
    const eventsAfter = (count: number): MaybeSliced<TopicEvent[]> => {
      const index = store.changes.lastIndex + 1;
      ensureNode(store, index, Node.make({ Node: "a" }));
      for (let at = 0; at < count; at += 1) {
        ensureService(store, index, "a", NodeService.make({ ID: `s${at}`, Service: "web" }));
        ensureCheck(store, index, HealthCheck.make({ Node: "a", CheckID: `c${at}`, ServiceID: `s${at}` }));
      }
      store.commit();
      return eventsNow();
    };
    const eventsNow = (): MaybeSliced<TopicEvent[]> =>
      eventsOfTopics(store, store.changes.since(0) ?? [], [{ kind }])?.[0] ?? [];
    expect(eventsAfter(3)).toHaveLength(1);
    const expected = completeWork(eventsAfter(400));
    const paused = eventsNow();
    deleteNode(store, 3, "a");
    store.commit();
    expect([isSliced(paused), expected[0]?.changed.row === undefined]).toEqual([true, false]);
    expect(completeWork(paused)).toEqual(expected);
  },
);
