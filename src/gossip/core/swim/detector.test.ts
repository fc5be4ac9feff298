/** Tests protocol reference, gossip-memberlist section 6: probes, indirect probes and local health. */
import { describe, expect, test } from "bun:test";
import type { GossipMessage } from "../../../wire/gossip/messages.ts";
import type { SwimEffects } from "./effects.ts";
import { addressOf, aliveOf, sent, TestNode } from "./testing/kit.ts";

/** Disables gossip rounds, so that only probes send packets. One probe per second. */
const options = { gossipNodes: 0, retransmitMult: 1 } as const;

/** Creates a node that knows the given peers. */
function knowing(names: readonly string[], o = {}): TestNode {
  const n = new TestNode("a", { options: { ...options, ...o } });
  n.receive(...names.map((name) => aliveOf(name)));
  return n;
}

const isStateUpdate = ({ kind }: GossipMessage): boolean => kind === "alive" || kind === "dead";
const probes = (effects: readonly SwimEffects[]): { to: string; message: GossipMessage }[] =>
  sent(...effects)
    .filter(({ message }) => !isStateUpdate(message))
    .map(({ to, message }) => ({ to: to.host, message }));
const kinds = (effects: readonly SwimEffects[]): string[] =>
  probes(effects).map(({ message }) => message.kind);

/** Advances to the next ping and returns its sequence number and target. */
function nextPing(n: TestNode): { seqNo: number; to: string; node: string } {
  for (let ms = 0; ms < 20_000; ms += 1) {
    const { wakeAtMs } = n.swim.internals();
    const found = probes(n.pass(Math.max(wakeAtMs - n.nowMs, 0)));
    for (const { to, message } of found) {
      if (message.kind === "ping") return { seqNo: message.seqNo, to, node: message.node };
    }
  }
  throw new Error("no ping came");
}

describe("a probe", () => {
  test("pings one node per interval, after a random initial delay, and names source and target", () => {
    const n = knowing(["b"]);
    const ping = nextPing(n);
    expect(n.nowMs).toBeLessThan(1_000);
    expect(ping).toEqual({ seqNo: 1, to: addressOf("b").host, node: "b" });
    const startMs = n.nowMs;
    n.receive({ kind: "ack", seqNo: 1, payload: null });
    expect(nextPing(n).seqNo).toBe(2);
    expect(n.nowMs - startMs).toBe(1_000);
  });

  test("reports the RTT of a direct ack to the delegate", () => {
    const n = knowing(["b"]);
    const { seqNo } = nextPing(n);
    n.pass(20);
    n.receive({ kind: "ack", seqNo, payload: Uint8Array.of(7) });
    expect(n.delegate.rtts).toEqual([{ name: "b", rttMs: 20, payload: Uint8Array.of(7) }]);
    expect([n.sees("b"), n.swim.status().healthScore]).toEqual(["alive 1", 0]);
  });

  test("succeeds on an indirect ack without reporting an RTT", () => {
    const n = knowing(["b", "c"]);
    const { seqNo, node } = nextPing(n);
    n.pass(600);
    n.receive({ kind: "ack", seqNo, payload: null });
    n.pass(399);
    expect([n.delegate.rtts, n.sees(node), n.swim.status().healthScore]).toEqual([[], "alive 1", 0]);
  });

  test("without an ack sends three indirect pings and a TCP ping, then suspects the target", () => {
    const n = knowing(["b", "c", "d", "e", "f"]);
    const { seqNo, node, to } = nextPing(n);
    n.pass(499);
    const [help, ...rest] = n.pass(1).filter(({ datagrams }) => datagrams.length > 0);
    expect(rest).toEqual([]);
    const indirectPings = probes(help === undefined ? [] : [help]);
    expect(indirectPings.map(({ message }) => message)).toEqual(
      Array.from({ length: 3 }, () => ({
        kind: "indirectPing",
        seqNo,
        node,
        target: addressOf(node),
        nack: true,
        source: addressOf("a"),
        sourceNode: "a",
      })),
    );
    expect(new Set(indirectPings.map((one) => one.to)).size).toBe(3);
    expect(indirectPings.map((one) => one.to)).not.toContain(to);
    expect(help?.streamPings).toEqual([
      {
        seqNo,
        to: addressOf(node),
        node,
        message: { kind: "ping", seqNo, node, source: addressOf("a"), sourceNode: "a" },
        timeoutMs: 500,
      },
    ]);
    n.pass(499);
    expect(n.sees(node)).toBe("alive 1");
    n.pass(1);
    expect(n.sees(node)).toBe("suspect 1");
    expect(n.logs).toContain(`info: Suspect ${node} has failed, no acks received`);
  });

  test("caps its timeout at the interval, and missed nacks raise the health score", () => {
    const n = knowing(["b", "c", "d", "e"], { probeTimeoutMs: 5_000 });
    const { node } = nextPing(n);
    expect(kinds(n.pass(999))).toEqual([]);
    const last = n.pass(1);
    expect(kinds(last).filter((kind) => kind === "indirectPing").length).toBe(3);
    expect(last.flatMap(({ streamPings }) => streamPings)).toEqual([]);
    expect([n.sees(node), n.swim.status().healthScore]).toEqual(["suspect 1", 3]);
    // A health score of 3 stretches the next probe to four intervals.
    const startMs = n.nowMs;
    while (n.swim.status().healthScore === 3) n.pass(1);
    expect(n.nowMs - startMs).toBe(4_000);
  });

  test("is disabled by an interval of 0", () => {
    const n = knowing(["b"], { probeIntervalMs: 0 });
    expect(kinds(n.pass(60_000))).toEqual([]);
  });

  test("falls back to TCP only if that is enabled and the target supports it", () => {
    const old = knowing([]);
    old.receive(aliveOf("b", { vsn: [1, 2, 2, 2, 5, 4] }));
    const off = knowing(["b"], { streamPings: false });
    for (const n of [old, off]) {
      nextPing(n);
      expect(n.pass(900).flatMap(({ streamPings }) => streamPings)).toEqual([]);
    }
  });

  test("acked only over TCP succeeds at the deadline, with a warning", () => {
    const n = knowing(["b"]);
    const { seqNo } = nextPing(n);
    n.pass(600);
    n.step({ kind: "streamPingAnswered", seqNo, message: { kind: "ack", seqNo, payload: null } });
    n.pass(400);
    expect(n.sees("b")).toBe("alive 1");
    expect(n.logs.at(-1)).toBe(
      "warn: Was able to connect to b over TCP but UDP probes failed, network may be misconfigured",
    );
  });

  test.each([
    {
      message: { kind: "ack", seqNo: 77, payload: null },
      log: "error: Failed fallback TCP ping: Sequence number from ack (77) doesn't match ping (1)",
    },
    {
      message: { kind: "error", text: "no" },
      log: "error: Failed fallback TCP ping: Unexpected msgType (error) from ping",
    },
  ] as const)("fails on an invalid TCP response", ({ message, log }) => {
    const n = knowing(["b"]);
    const { seqNo } = nextPing(n);
    n.pass(600);
    n.step({ kind: "streamPingAnswered", seqNo, message });
    n.pass(400);
    expect([n.sees("b"), n.logs.includes(log)]).toEqual(["suspect 1", true]);
  });

  test("logs TCP errors, except a failure to connect", () => {
    const n = knowing(["b"]);
    const { seqNo } = nextPing(n);
    n.pass(600);
    n.step({ kind: "streamPingFailed", seqNo, reason: undefined });
    n.step({ kind: "streamPingFailed", seqNo, reason: "EOF" });
    expect(n.logs.filter((line) => line.startsWith("error"))).toEqual([
      "error: Failed fallback TCP ping: EOF",
    ]);
  });

  test("of a suspect carries the suspect message and no other broadcasts", () => {
    const n = knowing(["b"], { suspicionMult: 60 });
    n.receive({ kind: "suspect", node: "b", from: "c", incarnation: 3 });
    n.pass(10);
    const { seqNo } = nextPing(n);
    expect(seqNo).toBe(1);
    const again = new TestNode("a", { options: { ...options, suspicionMult: 60 } });
    again.receive(aliveOf("b"), { kind: "suspect", node: "b", from: "c", incarnation: 3 });
    const packets = again.pass(1_000).flatMap(({ datagrams }) => datagrams);
    expect(packets.length).toBe(1);
    expect(packets[0]?.crc).toBe(true);
    expect(sent({ ...again.step(), datagrams: packets }).map(({ message }) => message)).toEqual([
      { kind: "ping", seqNo: 1, node: "b", source: addressOf("a"), sourceNode: "a" },
      { kind: "suspect", node: "b", from: "a", incarnation: 3 },
    ]);
  });

  test("suspects the incarnation that it started with, so a refutation in between wins", () => {
    const n = knowing(["b"]);
    nextPing(n);
    n.pass(700);
    n.receive(aliveOf("b", { incarnation: 2 }));
    n.pass(300);
    expect(n.sees("b")).toBe("alive 2");
  });

  test("skips dead nodes, left nodes and the local node", () => {
    const n = knowing(["b", "c", "d"]);
    n.receive(
      { kind: "dead", node: "b", from: "x", incarnation: 1 },
      { kind: "dead", node: "c", from: "c", incarnation: 1 },
    );
    const met = new Set<string>();
    for (let turn = 0; turn < 8; turn += 1) {
      const { seqNo, node } = nextPing(n);
      met.add(node);
      n.receive({ kind: "ack", seqNo, payload: null });
    }
    expect([...met]).toEqual(["d"]);
  });

  test("reaps long-dead nodes at the end of a round", () => {
    const n = knowing(["b", "c", "d"]);
    n.receive(
      { kind: "dead", node: "b", from: "x", incarnation: 1 },
      { kind: "dead", node: "c", from: "c", incarnation: 1 },
    );
    const seen: string[] = [];
    for (let second = 0; second < 33; second += 1) {
      const { seqNo } = nextPing(n);
      n.receive({ kind: "ack", seqNo, payload: null });
      seen.push(`${n.sees("b")}, ${n.sees("c")}`);
    }
    expect([seen[28], seen[32]]).toEqual(["dead 1, left 1", "unknown, unknown"]);
    expect(n.swim.status().counts).toEqual({ alive: 2, suspect: 0, dead: 0, left: 0 });
  });

  test("that overruns a tick is followed immediately by the next", () => {
    const n = knowing(["b", "c"], { indirectChecks: 0 });
    n.receive({ kind: "suspect", node: "a", from: "x", incarnation: 1 });
    expect(n.swim.status().healthScore).toBe(1);
    nextPing(n);
    const startMs = n.nowMs;
    n.pass(1_999);
    expect(n.counted.filter((name) => name === "memberlist.degraded.probe").length).toBe(1);
    nextPing(n);
    expect(n.nowMs - startMs).toBe(2_000);
  });

  test("does not make up for missed ticks", () => {
    const n = knowing(["b"]);
    const { seqNo } = nextPing(n);
    n.receive({ kind: "ack", seqNo, payload: null });
    n.nowMs = (n.nowMs + 10_300) as typeof n.nowMs;
    expect(kinds([n.step()])).toEqual(["ping"]);
    expect(n.swim.internals().wakeAtMs - n.nowMs).toBeGreaterThan(0);
  });
});

describe("the local health score", () => {
  /** Returns the score after one failed probe with `nackCount` nacks, starting from 0. */
  function afterFailure(names: readonly string[], nackCount: number, vsn?: readonly number[]): number {
    const n = knowing(names);
    if (vsn !== undefined) for (const name of names) n.receive(aliveOf(name, { vsn, incarnation: 2 }));
    const { seqNo } = nextPing(n);
    n.pass(600);
    for (let i = 0; i < nackCount; i += 1) n.receive({ kind: "nack", seqNo });
    n.pass(400);
    return n.swim.status().healthScore;
  }

  test.each([
    { title: "three helpers, none of which answers", names: ["b", "c", "d", "e"], nackCount: 0, score: 3 },
    { title: "three helpers, one nack", names: ["b", "c", "d", "e"], nackCount: 1, score: 2 },
    { title: "three helpers, three nacks", names: ["b", "c", "d", "e"], nackCount: 3, score: 0 },
    { title: "more nacks than helpers", names: ["b", "c", "d", "e"], nackCount: 9, score: 0 },
    { title: "one helper, none left to ask", names: ["b", "c"], nackCount: 0, score: 1 },
    { title: "nobody to ask", names: ["b"], nackCount: 0, score: 1 },
  ])("after a failed probe with $title it is $score", ({ names, nackCount, score }) => {
    expect(afterFailure(names, nackCount)).toBe(score);
  });

  test("expects no nacks from peers with old protocol versions", () => {
    expect(afterFailure(["b", "c", "d", "e"], 0, [1, 3, 2, 2, 5, 4])).toBe(1);
  });

  test("decreases after a successful probe", () => {
    const n = knowing(["b"]);
    n.receive({ kind: "suspect", node: "a", from: "x", incarnation: 1 });
    expect(n.swim.status().healthScore).toBe(1);
    const { seqNo } = nextPing(n);
    n.receive({ kind: "ack", seqNo, payload: null });
    expect(n.swim.status().healthScore).toBe(0);
  });
});

describe("handling pings", () => {
  test("acks to the ping's source address, with the delegate's payload", () => {
    const n = new TestNode("a", { options });
    const source = { host: "10.8.8.8", port: 9 };
    const response = n.receive({ kind: "ping", seqNo: 9, node: "a", source });
    const [first] = sent(response);
    expect(first).toEqual({
      to: source,
      message: { kind: "ack", seqNo: 9, payload: new TextEncoder().encode("coordinate") },
    });
    const old = sent(
      n.receive(
        { kind: "ping", seqNo: 9, node: "" },
        { kind: "ping", seqNo: 8, node: "a", source: { host: "1.1.1.1", port: 0 } },
      ),
    );
    expect(old.map(({ to }) => to)).toEqual([addressOf("elsewhere"), addressOf("elsewhere")]);
  });

  test("a ping for another node is dropped, by UDP and TCP", () => {
    const n = new TestNode("a", { options });
    expect(n.receive({ kind: "ping", seqNo: 9, node: "b" }).datagrams).toEqual([]);
    const ping = { kind: "ping", seqNo: 9, node: "b" } as const;
    expect(n.step({ kind: "streamPing", inboundId: 4, message: ping }).streamReplies).toEqual([
      { inboundId: 4, message: undefined },
    ]);
    expect(
      n.step({ kind: "streamPing", inboundId: 5, message: { ...ping, node: "a" } }).streamReplies,
    ).toEqual([{ inboundId: 5, message: { kind: "ack", seqNo: 9, payload: null } }]);
  });
});

describe("relaying indirect pings", () => {
  const requester = addressOf("asker");
  const indirectPing = {
    kind: "indirectPing",
    seqNo: 70,
    node: "t",
    target: addressOf("t"),
    nack: true,
    source: requester,
  } as const;
  const helper = (o = {}): TestNode => new TestNode("a", { options: { ...options, ...o } });
  const requestRelay = (n: TestNode, o = {}): { seqNo: number; to: string } => {
    const [first] = probes([n.receive({ ...indirectPing, ...o })]);
    if (first?.message.kind !== "ping") throw new Error("the helper probes");
    expect(first.message).toMatchObject({ node: "t", source: addressOf("a"), sourceNode: "a" });
    return { seqNo: first.message.seqNo, to: first.to };
  };

  test("forwards the ack with the requester's sequence number and no payload", () => {
    const n = helper();
    const { seqNo, to } = requestRelay(n);
    expect(to).toBe(addressOf("t").host);
    const response = sent(n.receive({ kind: "ack", seqNo, payload: Uint8Array.of(1) }));
    expect(response).toEqual([{ to: requester, message: { kind: "ack", seqNo: 70, payload: null } }]);
    expect(kinds(n.pass(2_000))).toEqual([]);
  });

  test("sends a nack after the probe timeout and drops a late ack", () => {
    const n = helper();
    const { seqNo } = requestRelay(n);
    expect(kinds(n.pass(499))).toEqual([]);
    expect(sent(...n.pass(1))).toEqual([{ to: requester, message: { kind: "nack", seqNo: 70 } }]);
    expect(sent(n.receive({ kind: "ack", seqNo, payload: null }))).toEqual([]);
  });

  test("sends no nack unless requested", () => {
    const n = helper();
    requestRelay(n, { nack: false });
    expect(kinds(n.pass(2_000))).toEqual([]);
  });

  test("responds to the packet's sender if the message has no source", () => {
    const n = helper();
    const [first] = probes([
      n.receive({ kind: "indirectPing", seqNo: 5, node: "t", target: addressOf("t"), nack: true }),
    ]);
    expect(first?.to).toBe(addressOf("t").host);
    expect(sent(...n.pass(500)).map(({ to }) => to)).toEqual([addressOf("elsewhere")]);
  });

  test("port 0 of the target means this node's own bind port", () => {
    const n = helper();
    const [response] = sent(n.receive({ ...indirectPing, target: { host: "10.7.7.7", port: 0 } }));
    expect(response?.to).toEqual({ host: "10.7.7.7", port: 8301 });
  });

  test("limits concurrent relays", () => {
    const n = helper({ relaysMax: 2 });
    const messages = [indirectPing, indirectPing, indirectPing];
    expect(kinds([n.receive(...messages)])).toEqual(["ping", "ping"]);
    expect(n.counted).toContain("memberlist.relays.refused");
  });
});
