import { expect, test } from "bun:test";
import { Retention } from "../../lib/retention/retention.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { healthChecksInState } from "../../wire/rpc/methods.ts";
import { HealthCheck, IndexedHealthChecks } from "../../wire/structs/catalog.ts";
import { startTestRpcServer, testMethod } from "../testing/kit.ts";
import { SharedBodies } from "./shared-bodies.ts";

function start(retention = new Retention()) {
  const bodies = new SharedBodies(retention);
  const encoded: object[] = [];
  const encode = (writer: MsgpackWriter, reply: object): void => {
    encoded.push(reply);
    writer.text(JSON.stringify(reply));
    if ("long" in reply) writer.omit([], { encode });
  };

  const defaultCodec = { encode };
  const send = (reply: object, { isSparse = false, codec = defaultCodec } = {}): void => {
    const writer = Object.assign(new MsgpackWriter(), { omittedLists: [], isSparse });
    bodies.encoderFor(codec).encode(writer, reply);
    expect(Buffer.from(writer.take()).toString()).toEndWith(JSON.stringify(reply));
  };
  return { send, encode, encoded };
}

const [a, b, c] = ["a", "b", "c"].map((Node) => HealthCheck.make({ Node })) as [
  HealthCheck,
  HealthCheck,
  HealthCheck,
];

test.each<[string, object, object, "shared" | "encoded again"]>([
  ["the same fields", { a: 1 }, { a: 1 }, "shared"],
  ["another value", { a: 1 }, { a: 2 }, "encoded again"],
  ["a further field", { a: 1 }, { a: 1, b: 1 }, "encoded again"],
  ["a missing field", { a: 1, b: 1 }, { a: 1 }, "encoded again"],
  ["a copy of the list", { rows: [a, b] }, { rows: [a, b] }, "shared"],
  ["another row", { rows: [a, b] }, { rows: [a, c] }, "encoded again"],
  ["another order", { rows: [a, b] }, { rows: [b, a] }, "encoded again"],
  ["a further row", { rows: [a] }, { rows: [a, b] }, "encoded again"],
  ["a missing row", { rows: [a, b] }, { rows: [a] }, "encoded again"],
  ["a nil list", { rows: [] }, { rows: null }, "encoded again"],
  ["many bytes", { a: "a".repeat(70_000) }, { a: "a".repeat(70_000) }, "encoded again"],
  ["an omitted list", { long: 1 }, { long: 1 }, "encoded again"],
])("a second reply with %s", (...[, first, second, expected]) => {
  const { send, encoded } = start();
  send(first);
  send(second);
  expect(encoded).toEqual(expected === "shared" ? [first] : [first, second]);
});

test("each codec, and its sparse form, has a body of its own", () => {
  const { send, encode, encoded } = start();
  const forms = [{}, { isSparse: true }, { codec: { encode } }];
  for (const form of [...forms, ...forms]) send({ Index: 1 }, form);
  expect(encoded).toHaveLength(3);
});

test.each([
  ["the budget", 200_000, 10],
  ["their number", 100_000_000, 33],
])("bodies are bounded by %s", (_, budget, count) => {
  const retention = new Retention(budget);
  const { send, encoded } = start(retention);
  const replies = Array.from({ length: count }, (__, Index) => ({ Index, text: "a".repeat(10_000) }));

  for (const reply of [...replies, ...replies]) send(reply);
  expect(retention.bytes).toBeWithin(60_000, budget);
  expect(encoded.length).toBeGreaterThan(1.5 * count);
});

test.each([
  ["watchers share a short list with those that see the same rows", 1, 3],
  ["plain reads share nothing", 0, 6],
])("%s", async (_, MinQueryIndex, expected) => {
  const views: Record<string, readonly HealthCheck[]> = { all: [a, b, c], left: [a, b], right: [a, c] };
  const replyFor = (token: string) =>
    IndexedHealthChecks.make({ Index: 2, HealthChecks: [...(views[token] ?? [])] });
  let count = 0;
  const encode = (writer: MsgpackWriter, reply: IndexedHealthChecks): void => {
    count += 1;
    IndexedHealthChecks.encode(writer, reply);
  };
  const method = { ...healthChecksInState, reply: { ...IndexedHealthChecks, encode } };
  const { pool, server } = await startTestRpcServer({
    methods: [testMethod(method, async ({ Token }) => replyFor(Token))],
    retention: new Retention(),
  });

  for (const Token of [...Object.keys(views), ...Object.keys(views)]) {
    const request = { ...method.request.zero, Token, MinQueryIndex };
    expect(await pool.call(server, { method, request })).toEqual(replyFor(Token));
  }
  expect(count).toBe(expected);
});
