/** Both ends without a connection, so that a test can reorder and damage the messages. */
import { expect, test } from "bun:test";
import { must } from "../../lib/assert.ts";
import { asSliced, completeWork } from "../../lib/async/sliced-work.ts";
import { noMetrics, type Metrics } from "../../lib/metrics.ts";
import { Retention } from "../../lib/retention/retention.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { features } from "../../wire/gossip/features.ts";
import { RequestHeader } from "../../wire/rpc/framing.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { catalogServices } from "../../wire/rpc/methods.ts";
import type { ListHeader } from "../../wire/rpc/patches/headers.ts";
import { IndexedServices } from "../../wire/structs/catalog.ts";
import { HeldLists } from "./held-lists.ts";
import { isSameRows, rowsOf, type ListRequest } from "./rows.ts";
import { SentLists, type Outgoing } from "./sent-lists.ts";

const method = catalogServices as RpcMethod<unknown, unknown>;

/** Returns a list whose first row has this tag. */
function replyOf(tag: string, length = 20, prefix = "service") {
  const entries = Array.from({ length }, (_, at) => [`${prefix}-${at}`, [at === 0 ? tag : ""]] as const);
  return IndexedServices.make({ Services: Object.fromEntries(entries) });
}

function connect() {
  const [atServer, retention] = [new Retention(100_000), new Retention(100_000)];
  const reasons: unknown[] = [];
  const metrics: Metrics = {
    ...noMetrics,
    count: (_name, _by, labels) => void reasons.push(labels?.[0]?.value),
  };
  const sent = new SentLists(atServer, atServer.listBases, metrics);
  const held = new HeldLists({
    clock: new ManualClock(),
    retention,
    bases: retention.listBases,
    siblings: new Set(),
  });
  /** Serves a request, and returns the function that delivers its reply. */
  const serve = (reply: unknown, request: ListRequest = {}, fields: Partial<RequestHeader> = {}) => {
    const call = held.begin(method, request, true);
    const header = RequestHeader.make({
      FeatureLevel: features.patches.level,
      Base: call.named?.id ?? null,
      ...fields,
    });
    const read = must(sent.begin(header, method, request), "the method has a list");
    const outgoing = completeWork<Outgoing>(sent.patch(read, { reply }));
    sent.end(read);
    return (damage: Partial<ListHeader> = {}) => {
      call.header = outgoing.list === undefined ? null : { ...outgoing.list, ...damage };
      const whole = held.complete(call, outgoing.reply);
      held.end(call);
      return whole;
    };
  };
  return { sent, held, serve, reasons, atServer, retention };
}

test("each long list that goes whole is counted with its reason", () => {
  const { serve, reasons } = connect();
  for (const length of [15, 16]) {
    serve(replyOf("a", length), {}, { FeatureLevel: 0 })();
    serve(replyOf("a", length), { Source: { Node: "n1" } })();
    serve(replyOf("a", length))();
  }
  serve(replyOf("b"))();
  serve(replyOf("b", 20, "other"))();
  serve(replyOf("b"), {}, { Base: { Series: 99, Version: 1 } })();
  serve(replyOf("b", 7_000), {}, { Base: null });
  expect(reasons).toEqual(["older_agent", "near", "no_base", "large_change", "base_lost", "budget"]);
});

test.each([{ Base: { Series: 1, Version: 9 } }, { Splices: [{ at: 99, removedCount: 1, addedCount: 1 }] }])(
  "a patch with %j is refused",
  (damage) => {
    const { serve } = connect();
    serve(replyOf("a"))();
    expect(serve(replyOf("b"))(damage)).toBeUndefined();
  },
);

test("a reply that arrives after a newer one does not replace it", () => {
  const { serve, held } = connect();
  serve(replyOf("a"))();
  const late = serve(replyOf("b"));
  serve(replyOf("c"))();
  expect(late()).toEqual(replyOf("b"));
  expect(held.begin(method, {}, true).named?.id.Version).toBe(3);
  expect(held.begin(method, {}, false).named).toBeUndefined();
});

test("a reply after the end of the connection is not kept", () => {
  const { serve, sent, held, atServer, retention } = connect();
  const deliver = serve(replyOf("a"));
  sent.close();
  held.close();
  deliver();
  serve(replyOf("b"));
  expect([atServer.bytes, retention.bytes]).toEqual([0, 0]);
});

test("a request does not name a base that has been evicted", () => {
  const { serve, retention, reasons } = connect();
  serve(replyOf("a"))();
  retention.listBases.release(retention.listBases.retain([], { rowBytes: 50_000, isFollowed: true }));
  for (const tag of ["b", "c"]) expect(serve(replyOf(tag))()).toEqual(replyOf(tag));
  expect(reasons).toEqual(["no_base", "no_base"]);
});

test("a base serves only its own method, and a method without a list has none", () => {
  const { serve, sent } = connect();
  serve(replyOf("a"))();
  const header = RequestHeader.make({
    FeatureLevel: features.patches.level,
    Base: { Series: 1, Version: 1 },
  });
  const { list: _, ...plain } = method;
  expect(sent.begin(header, { ...method, name: "Other.List" }, {})?.base).toBeUndefined();
  expect(sent.begin(header, plain, {})).toBeUndefined();
});

test("tokens with the same keys but different contents each get their own rows", () => {
  const { serve } = connect();
  for (const Token of ["a", "b", "a", "b"]) {
    const reply = { ...replyOf(Token), ResultsFilteredByACLs: true };
    expect(serve(reply, { Token })()).toEqual(reply);
  }
  expect(completeWork(isSameRows([1], [1, 2]))).toBe(false);
});

test("a server completes a patch whose base is evicted during the comparison", () => {
  const { serve, sent, atServer } = connect();
  serve(replyOf("a", 5_000));
  const header = RequestHeader.make({
    FeatureLevel: features.patches.level,
    Base: { Series: 1, Version: 1 },
  });
  const [read, reply] = [must(sent.begin(header, method, {}), "the method has a list"), replyOf("b", 5_000)];
  completeWork(rowsOf(atServer, reply.Services));
  const work = asSliced<Outgoing>(sent.patch(read, { reply }));
  expect(work.next().done).toBe(false);
  atServer.listBases.recharge(must(read.base, "the base is kept"), 100_000);
  expect(completeWork<Outgoing>(work).list?.Splices).toHaveLength(1);
});
