import { expect, test } from "bun:test";
import { Retention } from "../../lib/retention/retention.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { patchEncoder } from "./patch-bodies.ts";

test.each<[string, object, object, number]>([
  ["the same fields", { a: 1 }, { a: 1 }, 1],
  ["another value", { a: 1 }, { a: 2 }, 2],
  ["a further field", { a: 1 }, { a: 1, b: 1 }, 2],
  ["a missing field", { a: 1, b: 1 }, { a: 1 }, 2],
  ["many bytes", { a: "a".repeat(9_000) }, { a: "a".repeat(9_000) }, 2],
  ["an omitted list", { long: 1 }, { long: 1 }, 2],
])("a second patch with %s", (...[, first, second, expected]) => {
  const [retention, splices] = [new Retention(), {}];
  let count = 0;
  const encode = (writer: MsgpackWriter, reply: object): void => {
    count += 1;
    writer.text(JSON.stringify(reply));
    if ("long" in reply) writer.omit([], { encode });
  };
  const codec = { encode };
  for (const reply of [first, second]) {
    const writer = Object.assign(new MsgpackWriter(), { omittedLists: [] });
    patchEncoder(retention, splices, codec).encode(writer, reply);
    expect(Buffer.from(writer.take()).toString()).toEndWith(JSON.stringify(reply));
  }
  expect(count).toBe(expected);
});
