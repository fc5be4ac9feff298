/** Tests the stream protocol with two connected sessions and arbitrary interleavings. */
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { assert as claim, must } from "../../lib/assert.ts";
import { grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { ExportedServiceList, ReplicationMessage, resourceUrl } from "../../wire/peering/stream.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import {
  drainMs,
  heartbeatMs,
  PeerSession,
  heartbeatTimeoutMs,
  type ReceivedResource,
  type SessionEffect,
} from "./session.ts";

const urls = Object.values(resourceUrl);

/** One end of a stream and its recorded effects. */
class End {
  readonly session: PeerSession;
  readonly effects: SessionEffect[] = [];
  /** Messages in flight to the other end. */
  readonly sent: ReplicationMessage[] = [];
  readonly storing: ReceivedResource[] = [];
  /** Half-closed. */
  isFinished = false;

  constructor(remoteId: string) {
    this.session = new PeerSession({ remoteId, nowMs: 0 });
    this.take(this.session.begin());
  }

  get isOver(): boolean {
    return this.all("end").length > 0;
  }

  take(effects: readonly SessionEffect[]): void {
    claim(!this.isOver || effects.length === 0, "nothing follows the end");
    for (const effect of effects) {
      this.effects.push(effect);
      if (effect.kind === "send") {
        claim(!this.isFinished, "a side that has ended its part says nothing");
        this.sent.push(effect.message);
      }
      if (effect.kind === "store") this.storing.push(effect.received);
      if (effect.kind === "drain" || effect.kind === "end") this.isFinished = true;
    }
  }

  all<K extends SessionEffect["kind"]>(kind: K): readonly Extract<SessionEffect, { kind: K }>[] {
    return this.effects.filter(
      (effect): effect is Extract<SessionEffect, { kind: K }> => effect.kind === kind,
    );
  }

  count(event: string): number {
    return this.all("note").filter((record) => record.event.kind === event).length;
  }
}

/** Both ends, with the dialing one first, and the clock. */
class World {
  readonly ends = [new End("there"), new End("")] as const;
  nowMs = 0;

  /** Delivers the next message to the other end, or the close after the last one. */
  deliver(from: 0 | 1): void {
    const [end, other] = [this.ends[from], this.ends[from === 0 ? 1 : 0]];
    const message = end.sent.shift();
    if (message !== undefined) return other.take(other.session.receive(message, this.nowMs));
    // The accepting side cannot half-close.
    if (from === 0 ? end.isFinished : end.isOver) other.take(other.session.closed(undefined));
  }

  /** Advances the clock and fires each session's due timers. */
  pass(ms: number): void {
    this.nowMs += ms;
    for (const { session } of this.ends) {
      const end = must(
        this.ends.find((one) => one.session === session),
        "it is one of them",
      );
      while ((session.wakeAtMs ?? Infinity) <= this.nowMs) end.take(session.clock(this.nowMs));
    }
  }

  store(at: 0 | 1, index: number, problem: string | undefined): void {
    const end = this.ends[at];
    const [received] = end.storing.splice(index % Math.max(1, end.storing.length), 1);
    if (received !== undefined) end.take(end.session.stored(received, problem));
  }

  /** Delivers everything in flight until both ends are idle. */
  settle(): void {
    const isBusy = (): boolean => this.ends.some(({ sent, storing }) => sent.length + storing.length > 0);
    // A close arrives after the last message and triggers the other side's close.
    for (let idleTurns = 0; idleTurns < 3; idleTurns = isBusy() ? 0 : idleTurns + 1) {
      for (const at of [0, 1] as const) {
        this.deliver(at);
        this.store(at, 0, undefined);
      }
    }
  }
}

const side = fc.constantFrom<(0 | 1)[]>(0, 1);
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant("deliver" as const), at: side }) },
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constant("tell" as const), at: side, url: fc.constantFrom(...urls) }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant("store" as const),
      at: side,
      which: fc.nat(9),
      ok: fc.boolean(),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("pass" as const), ms: fc.nat(9_000) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("delete" as const), at: side }) },
);

test("in any order, each resource is answered once, and a deletion ends both sides", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const world = new World();
      const deleted = new Set<number>();
      const sentCounts = [0, 0];
      for (const one of steps) {
        if (one.kind === "pass") {
          // Messages arrive within one heartbeat interval.
          for (const at of [0, 1] as const) while (world.ends[at].sent.length > 0) world.deliver(at);
          world.pass(one.ms);
          continue;
        }
        const end = world.ends[one.at];
        if (one.kind === "deliver") world.deliver(one.at);
        if (one.kind === "store") world.store(one.at, one.which, one.ok ? undefined : "no room");
        if (one.kind === "delete") {
          if (!end.isFinished) deleted.add(one.at);
          end.take(end.session.delete(world.nowMs));
        }
        // Only subscribed types are sent.
        if (one.kind !== "tell" || end.isFinished || !end.all("follow").some(({ url }) => url === one.url)) {
          continue;
        }
        end.take(end.session.publish({ url: one.url, id: "x", message: new Uint8Array() }));
        sentCounts[one.at] = (sentCounts[one.at] ?? 0) + 1;
      }
      world.settle();
      for (const at of [0, 1] as const) {
        const [end, other] = [world.ends[at], world.ends[at === 0 ? 1 : 0]];
        const followed = end.all("follow").map(({ url }) => url);
        expect(new Set(followed).size).toBe(followed.length);
        for (const { error } of end.all("end")) expect(error).toBeUndefined();
        expect(end.isOver).toBe(deleted.size > 0);
        expect(end.all("terminate").length).toBe(deleted.size > 0 && !deleted.has(at) ? 1 : 0);
        if (deleted.size > 0) continue;
        expect(other.count("stored") + other.count("unstored")).toBe(sentCounts[at] ?? 0);
        // The initial subscriptions also count as acknowledgements.
        expect(end.count("acknowledged") - followed.length + end.count("refused")).toBe(sentCounts[at] ?? 0);
      }
    }),
    { numRuns: 125 },
  );
});

const sent = (effects: readonly SessionEffect[]): readonly ReplicationMessage[] =>
  effects.flatMap((effect) => (effect.kind === "send" ? [effect.message] : []));
const errorOf = (effects: readonly SessionEffect[]): unknown =>
  effects.flatMap((effect) => (effect.kind === "end" ? [effect.error] : []))[0];
const send = (url: string, more: object = {}): ReplicationMessage =>
  ReplicationMessage.make({
    Request: { PeerID: "", ResponseNonce: "", ResourceURL: url, Error: null, ...more },
  });

test("both sides subscribe to services and trust bundles; only the dialer to addresses", () => {
  const request = (remoteId: string): unknown =>
    sent(new PeerSession({ remoteId, nowMs: 0 }).begin()).map(({ Request }) => [
      Request?.PeerID,
      Request?.ResourceURL,
    ]);
  const both = [resourceUrl.service, resourceUrl.serviceList, resourceUrl.trustBundle];
  expect(request("")).toEqual(both.map((url) => ["", url]));
  expect(request("there")).toEqual([...both, resourceUrl.serverAddresses].map((url) => ["there", url]));
});

test("a dialed peer counts as connected at its first message, and a not-leader error is no failure", () => {
  const connected = { kind: "note", event: { kind: "connected" } } as const;
  const session = new PeerSession({ remoteId: "there", nowMs: 0 });
  expect(session.begin()).not.toContainEqual(connected);
  expect(session.receive(send(resourceUrl.service), 0)).toContainEqual(connected);
  expect(session.receive(send(resourceUrl.service), 0)).not.toContainEqual(connected);
  expect(new PeerSession({ remoteId: "", nowMs: 0 }).begin()).toContainEqual(connected);
  const endOf = (status: "failedPrecondition" | "permissionDenied"): readonly string[] =>
    new PeerSession({ remoteId: "there", nowMs: 0 })
      .closed(new GrpcError(status, ""))
      .map(({ kind }) => kind);
  expect(endOf("failedPrecondition")).toEqual(["end"]);
  expect(endOf("permissionDenied")).toEqual(["note", "end"]);
});

test("heartbeats keep a stream alive, and their absence times it out", () => {
  const session = new PeerSession({ remoteId: "", nowMs: 0 });
  expect(session.wakeAtMs).toBe(heartbeatMs);
  expect(session.clock(heartbeatMs)).toEqual([
    { kind: "send", message: ReplicationMessage.make({ Heartbeat: {} }) },
  ]);
  session.receive(ReplicationMessage.make({ Heartbeat: {} }), 50_000);
  for (let atMs = 2 * heartbeatMs; atMs < 50_000 + heartbeatTimeoutMs; atMs += heartbeatMs) {
    expect(errorOf(session.clock(atMs))).toBeUndefined();
  }
  expect(errorOf(session.clock(50_000 + heartbeatTimeoutMs))).toMatchObject({ message: "heartbeat timeout" });
  expect(session.wakeAtMs).toBeUndefined();
});

test("draining times out if the peer does not close", () => {
  const session = new PeerSession({ remoteId: "", nowMs: 0 });
  session.delete(5_000);
  expect(session.wakeAtMs).toBe(5_000 + drainMs);
  expect(session.clock(5_000 + drainMs)).toEqual([{ kind: "end", error: undefined }]);
});

test.each([
  ["an unknown kind", send("type.googleapis.com/x"), "unknown resource URL: type.googleapis.com/x"],
  ["another link", send(resourceUrl.service, { PeerID: "y" }), 'got="y" expected="x"'],
  ["an answer to nothing", send(resourceUrl.service, { ResponseNonce: "1" }), "must not contain a nonce"],
  [
    "a refusal of nothing",
    send(resourceUrl.service, { Error: { Code: 13, Message: "" } }),
    "must not contain an error",
  ],
])("a request for %s ends the stream", (_, message, text) => {
  const error = errorOf(new PeerSession({ remoteId: "x", nowMs: 0 }).receive(message, 0));
  expect(error).toMatchObject({ status: grpcStatus.invalidArgument });
  expect(String(error)).toContain(text);
});

test.each([
  ["of an unknown kind", { ResourceURL: "x" }, 'unknown resource type "x"'],
  ["without a nonce", { Nonce: "" }, "without a nonce"],
  ["with another operation", { Operation: 2 }, "unsupported operation: 2"],
  ["without content", { Resource: null }, "with no content"],
  ["that is another message", { Resource: { TypeURL: "x", Value: null } }, 'Any typeUrl "x"'],
])("a resource %s is rejected without ending the stream", (_, changed, text) => {
  const url = resourceUrl.service;
  const Resource = { TypeURL: url, Value: new Uint8Array() };
  const good = { Nonce: "00000001", ResourceURL: url, ResourceID: "db", Resource, Operation: 1 };
  const session = new PeerSession({ remoteId: "", nowMs: 0 });
  const effects = session.receive(ReplicationMessage.make({ Response: { ...good, ...changed } }), 0);
  expect(errorOf(effects)).toBeUndefined();
  const [refusal] = sent(effects);
  expect(refusal?.Request?.Error).toMatchObject({ Code: grpcStatus.invalidArgument });
  expect(refusal?.Request?.Error?.Message).toContain(text);
});

test("service lists update the imported and exported services", () => {
  const message = structMessage(ExportedServiceList).encode({ Services: ["db", "web"] });
  const resource = { url: resourceUrl.serviceList, id: "exported-service-list", message };
  const session = new PeerSession({ remoteId: "", nowMs: 0 });
  const services = ["db", "web"];
  expect(session.publish(resource)).toContainEqual({ kind: "note", event: { kind: "exports", services } });
  const stored = session.stored({ resource, nonce: "1" }, undefined);
  expect(stored).toContainEqual({ kind: "note", event: { kind: "imports", services } });
});
