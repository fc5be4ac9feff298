import { describe, expect, test } from "bun:test";
import type { NodeState, PushNodeState, PushPullMessage } from "../../../wire/gossip/messages.ts";
import { addressOf, aliveOf, TestNode } from "./testing/kit.ts";
import { consulVersions } from "./options.ts";

const quiet = { probeIntervalMs: 3_600_000, gossipNodes: 0 } as const;
const bytes = (label: string): Uint8Array => new TextEncoder().encode(label);
const listed = (name: string, state: NodeState = "alive", o: Partial<PushNodeState> = {}): PushNodeState => ({
  name,
  state,
  address: addressOf(name),
  incarnation: 1,
  meta: new Uint8Array(),
  vsn: consulVersions,
  ...o,
});
const full = (nodes: readonly PushNodeState[], o: Partial<PushPullMessage> = {}): PushPullMessage => ({
  kind: "pushPull",
  join: false,
  nodes,
  userState: bytes("upper"),
  ...o,
});
const from = addressOf("peer");

describe("joining", () => {
  test("sends the local state to the given address and merges the response", () => {
    const n = new TestNode("a", { options: quiet });
    n.delegate.state = bytes("mine");
    const to = addressOf("b");
    const { exchanges } = n.step({ kind: "join", joinId: 5, to, node: "b" });
    expect(exchanges).toEqual([
      {
        exchangeId: 1,
        to,
        node: "b",
        timeoutMs: 10_000,
        message: full([listed("a")], { join: true, userState: bytes("mine") }),
      },
    ]);
    const response = full([listed("b"), listed("c")], { join: true });
    const { outcomes } = n.step({ kind: "exchangeAnswered", exchangeId: 1, message: response });
    expect(outcomes).toEqual([{ kind: "joined", joinId: 5, problem: undefined }]);
    expect(n.delegate.seen).toEqual([
      "joined a",
      "state join=true",
      "mayMerge b,c",
      "joined b",
      "joined c",
      "merge upper join=true",
    ]);
  });

  test.each([
    {
      title: "the peer answers with an error",
      message: { kind: "error", text: "Encryption is configured but remote state is not encrypted" },
      problem: "remote error: Encryption is configured but remote state is not encrypted",
    },
    {
      title: "the peer answers something else",
      message: { kind: "ack", seqNo: 1, payload: null },
      problem: `received invalid msgType (ack), expected pushPullMsg (6) from=${addressOf("b").host}:8301`,
    },
    {
      title: "the peer speaks another version",
      message: full([listed("b", "alive", { vsn: [1, 5, 2, 5, 5, 5] })]),
      problem: "Node 'a' delegate protocol version (4) is incompatible: [5, 5]",
    },
  ] as const)("fails if $title", ({ message, problem }) => {
    const n = new TestNode("a", { options: quiet });
    n.step({ kind: "join", joinId: 5, to: addressOf("b") });
    const { outcomes } = n.step({ kind: "exchangeAnswered", exchangeId: 1, message });
    const [outcome] = outcomes;
    expect(outcome).toEqual({ kind: "joined", joinId: 5, problem });
    expect(n.sees("b")).toBe("unknown");
  });

  test("fails without merging if the delegate rejects", () => {
    const n = new TestNode("a", { options: quiet });
    n.delegate.refuseMerge = "Member 'b' part of wrong datacenter 'dc2'";
    n.step({ kind: "join", joinId: 5, to: addressOf("b") });
    const { outcomes } = n.step({ kind: "exchangeAnswered", exchangeId: 1, message: full([listed("b")]) });
    expect(outcomes).toEqual([
      { kind: "joined", joinId: 5, problem: "Member 'b' part of wrong datacenter 'dc2'" },
    ]);
    expect(n.sees("b")).toBe("unknown");
  });

  test("fails without a response and ignores a second result", () => {
    const n = new TestNode("a", { options: quiet });
    n.step({ kind: "join", joinId: 5, to: addressOf("b") });
    const failed = { kind: "exchangeFailed", exchangeId: 1, reason: "i/o timeout" } as const;
    expect(n.step(failed, failed).outcomes).toEqual([{ kind: "joined", joinId: 5, problem: "i/o timeout" }]);
  });
});

describe("inbound push/pull", () => {
  test("responds with the pre-merge state, then merges", () => {
    const n = new TestNode("a", { options: quiet });
    const { streamReplies } = n.step({
      kind: "pushPullRequest",
      inboundId: 3,
      from,
      message: full([listed("b")], { join: true }),
    });
    expect(streamReplies).toEqual([
      { inboundId: 3, message: full([listed("a")], { join: true, userState: new Uint8Array() }) },
    ]);
    expect(n.sees("b")).toBe("alive 1");
  });

  test("responds even if it rejects the merge, and logs the rejection", () => {
    const n = new TestNode("a", { options: quiet });
    n.delegate.refuseMerge = "no";
    const message = full([listed("b")], { join: true });
    expect(n.step({ kind: "pushPullRequest", inboundId: 3, from, message }).streamReplies.length).toBe(1);
    expect([n.sees("b"), n.logs]).toEqual([
      "unknown",
      [`error: Failed push/pull merge: no from=${from.host}:8301`],
    ]);
  });

  test("runs the delegate's merge check only for joins", () => {
    const n = new TestNode("a", { options: quiet });
    n.delegate.refuseMerge = "no";
    n.step({ kind: "pushPullRequest", inboundId: 3, from, message: full([listed("b")]) });
    expect(n.sees("b")).toBe("alive 1");
  });

  test("does not merge an empty delegate state", () => {
    const n = new TestNode("a", { options: quiet });
    n.step({
      kind: "pushPullRequest",
      inboundId: 3,
      from,
      message: full([], { userState: new Uint8Array() }),
    });
    expect(n.delegate.seen).toEqual(["joined a", "state join=false"]);
  });
});

describe("merging", () => {
  test.each([
    { known: false, state: "alive", after: "alive 1" },
    { known: false, state: "suspect", after: "unknown" },
    { known: false, state: "dead", after: "unknown" },
    { known: false, state: "left", after: "unknown" },
    { known: true, state: "alive", after: "alive 1" },
    { known: true, state: "suspect", after: "suspect 1" },
    { known: true, state: "dead", after: "suspect 1" },
    { known: true, state: "left", after: "left 1" },
  ] as const)("a node (known: $known) listed as $state is $after", ({ known, state, after }) => {
    const n = new TestNode("a", { options: quiet });
    if (known) n.receive(aliveOf("b"));
    n.step({ kind: "pushPullRequest", inboundId: 1, from, message: full([listed("b", state)]) });
    expect(n.sees("b")).toBe(after);
  });

  test("a remote dead state becomes a suspicion from the local node", () => {
    const n = new TestNode("a", { options: quiet });
    n.receive(aliveOf("b"));
    n.step({ kind: "pushPullRequest", inboundId: 1, from, message: full([listed("b", "dead")]) });
    const [item] = n.swim
      .internals()
      .dissemination.queue.view()
      .filter(({ name }) => name === "b");
    expect(new TextDecoder().decode(item?.bytes)).toContain('"from":"a"');
  });

  test("refutes a remote state that lists the local node as dead", () => {
    const n = new TestNode("a", { options: quiet });
    n.step({
      kind: "pushPullRequest",
      inboundId: 1,
      from,
      message: full([listed("a", "dead", { incarnation: 8 })]),
    });
    expect(n.sees("a")).toBe("alive 9");
  });
});

describe("periodic push/pull", () => {
  test("picks one random alive node and logs a failure", () => {
    const n = new TestNode("a", { options: quiet });
    n.receive(aliveOf("b"), aliveOf("c"), aliveOf("d"));
    n.receive(
      { kind: "dead", node: "c", from: "x", incarnation: 1 },
      { kind: "dead", node: "d", from: "d", incarnation: 1 },
    );
    const calls = n.pass(90_000).flatMap(({ exchanges }) => exchanges);
    expect(calls.map(({ node, message }) => [node, message.join])).toEqual([
      ["b", false],
      ["b", false],
    ]);
    n.step({ kind: "exchangeFailed", exchangeId: 2, reason: "i/o timeout" });
    expect(n.logs).toEqual(["error: Push/Pull with b failed: i/o timeout"]);
  });

  test("runs soon after a join, then backs off to the normal interval", () => {
    const n = new TestNode("a", { options: quiet });
    n.receive(aliveOf("b"));
    n.pass(200_000);
    const join = (joinId: number): number =>
      n.step({ kind: "join", joinId, to: addressOf("b"), node: "b" }).exchanges[0]?.exchangeId ?? 0;
    n.step({ kind: "exchangeFailed", exchangeId: join(1), reason: "i/o timeout" });
    // A join that failed changes nothing.
    expect(n.pass(60_000).flatMap(({ exchanges }) => exchanges).length).toBe(2);
    n.step({ kind: "exchangeAnswered", exchangeId: join(2), message: full([], { join: true }) });
    const gapsMs: number[] = [];
    let lastMs: number = n.nowMs;
    while (gapsMs.length < 7) {
      if (n.pass(100).some(({ exchanges }) => exchanges.length > 0)) {
        gapsMs.push(n.nowMs - lastMs);
        lastMs = n.nowMs;
      }
    }
    for (const [at, leastMs] of [1_000, 2_000, 4_000, 8_000].entries()) {
      expect(gapsMs[at]).toBeGreaterThanOrEqual(leastMs - 100);
      expect(gapsMs[at]).toBeLessThanOrEqual(2 * leastMs + 100);
    }
    expect(gapsMs.slice(5)).toEqual([30_000, 30_000]);
  });

  test("is rarer in a large pool", () => {
    const n = new TestNode("a", { options: { ...quiet, suspicionMult: 4 } });
    n.receive(...Array.from({ length: 99 }, (_, i) => aliveOf(`n${i}`)));
    n.pass(60_000);
    const before = n.nowMs;
    const calls = n.pass(360_000).flatMap(({ exchanges }) => exchanges);
    // 100 nodes: every 90 s.
    expect([calls.length, n.nowMs - before]).toEqual([4, 360_000]);
  });

  test("is skipped without peers", () => {
    const n = new TestNode("a", { options: quiet });
    expect(n.pass(300_000).flatMap(({ exchanges }) => exchanges)).toEqual([]);
  });
});
