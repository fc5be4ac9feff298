import { expect, test } from "bun:test";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { encodeMsgpack } from "../wire/schema/codec.ts";
import { list } from "../wire/schema/collections.ts";
import { str } from "../wire/schema/scalars.ts";
import { ReplyDecoder } from "./reply-decoder.ts";

test("shares a reply only between equal bytes of one type, and not for long", () => {
  const clock = new ManualClock();
  const decoder = new ReplyDecoder(clock);
  const names = list(str);
  const decode = (last: string, codec = names) =>
    decoder.decode(codec, encodeMsgpack(codec, ["x".repeat(3_000), last]));
  expect(decode("a")).toBe(decode("a"));
  expect(decode("b")?.[1]).toBe("b");
  expect(decode("b")).not.toBe(decode("b", list(str)));
  const held = decode("c");
  clock.advance(1_000);
  expect(decode("c")).not.toBe(held);
});
