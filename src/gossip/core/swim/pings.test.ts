import { expect, test } from "bun:test";
import { must } from "../../../lib/assert.ts";
import type { AckMessage } from "../../../wire/gossip/messages.ts";
import { addressOf, sent, TestNode } from "./testing/kit.ts";

function ping(node: TestNode, pingId: number): AckMessage {
  const relays = [{ address: addressOf("c"), node: "c" }];
  const effects = node.step({ kind: "ping", pingId, to: addressOf("b"), node: "b", relays, timeoutMs: 700 });
  const { seqNo, message } = must(effects.streamPings[0], "it pings by TCP");
  // An agent that has moved to another cluster recognizes its former pool by the source.
  expect(message).toMatchObject({ node: "b", source: node.address });
  expect(sent(effects)[0]).toMatchObject({
    to: addressOf("c"),
    message: { kind: "indirectPing", seqNo, node: "b", target: addressOf("b") },
  });
  return { kind: "ack", seqNo, payload: null };
}

test("the first matching ack ends a ping, by TCP or from a relay", () => {
  const node = new TestNode("a");
  const [first, second] = [ping(node, 1), ping(node, 2)];
  const response = { kind: "streamPingAnswered", seqNo: first.seqNo } as const;
  expect(
    node.step({ ...response, message: second }, { ...response, message: { kind: "error", text: "no" } })
      .outcomes,
  ).toEqual([]);
  expect(node.step({ ...response, message: first }).outcomes).toEqual([
    { kind: "pinged", pingId: 1, isAcked: true },
  ]);
  expect(node.receive(first, second).outcomes).toEqual([{ kind: "pinged", pingId: 2, isAcked: true }]);
});

test("each ping fails at its own deadline", () => {
  const node = new TestNode("a");
  ping(node, 1);
  node.pass(13);
  ping(node, 2);
  const failed = (pingId: number): unknown[] => [{ kind: "pinged", pingId, isAcked: false }];
  const steps = [686, 1, 12, 1].map((ms): unknown => node.pass(ms).flatMap(({ outcomes }) => outcomes));
  expect(steps).toEqual([[], failed(1), [], failed(2)]);
});
