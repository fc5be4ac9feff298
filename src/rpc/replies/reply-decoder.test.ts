import { expect, test } from "bun:test";
import { DecodeError } from "../../lib/errors.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { list } from "../../wire/schema/collections.ts";
import { str } from "../../wire/schema/scalars.ts";
import { ReplyDecoder } from "./reply-decoder.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";

test("shares a reply only between equal bytes of one type, and not for long", () => {
  const clock = new ManualClock();
  const decoder = new ReplyDecoder(clock);
  const names = list(str);
  const decode = (last: string, codec = names) =>
    decoder.decode(codec, encodeMsgpack(codec, ["x".repeat(3_000), last])) as readonly string[] | null;
  expect(decode("a")).toBe(decode("a"));
  expect(decode("b")?.[1]).toBe("b");
  expect(decode("b")).not.toBe(decode("b", list(str)));
  const held = decode("c");
  clock.advance(1_000);
  expect(decode("c")).not.toBe(held);
});

test("decodes a run of equal large replies once, and rejects a damaged one", () => {
  const decoder = new ReplyDecoder(new ManualClock());
  const names = list(str);
  const bytesOf = (last: string) =>
    encodeMsgpack(names, [...Array<string>(300).fill("x".repeat(1_000)), last]);
  const decodings = ["a", "a", "a", "b"].map((last) => decoder.decode(names, bytesOf(last)));
  const [first, second, third, other] = decodings.map((work) => completeWork(work));
  expect(second).toBe(first as string[]);
  expect(third).toBe(first as string[]);
  expect([first?.at(-1), other?.at(-1)]).toEqual(["a", "b"]);
  expect(() => completeWork(decoder.decode(names, bytesOf("a").subarray(0, -1)))).toThrow(DecodeError);
});
