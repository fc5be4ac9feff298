import { expect, test } from "bun:test";
import { encodeGrpcMessage, GrpcCompressedError, GrpcFrames, GrpcTooLongError } from "./framing.ts";
import { parseGrpcTimeout } from "./timeout.ts";

test("reassembles messages from any chunking", () => {
  const sizes = [0, 1, 300, 70_000, 0, 5];
  const framed = sizes.map((size, at) => encodeGrpcMessage(new Uint8Array(size).fill(at)));
  const all = new Uint8Array(Buffer.concat(framed));
  for (const step of [1, 4, 5, 6, 999, all.length]) {
    const frames = new GrpcFrames(70_000);
    const found: [size: number, first: number | undefined][] = [];
    for (let at = 0; at < all.length; at += step) {
      for (const message of frames.push(all.subarray(at, at + step))) {
        found.push([message.length, message[0]]);
      }
    }
    expect(found).toEqual(sizes.map((size, at) => [size, size === 0 ? undefined : at]));
    expect(frames.isPartial).toBe(false);
  }
});

test("rejects an oversized or compressed message from its prefix", () => {
  expect(() => new GrpcFrames(10).push(Uint8Array.of(0, 0, 0, 0, 11))).toThrow(GrpcTooLongError);
  expect(() => new GrpcFrames(10).push(Uint8Array.of(1, 0, 0, 0, 1))).toThrow(GrpcCompressedError);
  const frames = new GrpcFrames(10);
  expect(frames.push(Uint8Array.of(0, 0, 0, 0, 10, 1))).toEqual([]);
  expect(frames.isPartial).toBe(true);
});

test.each([
  ["8S", 8_000],
  ["2980m", 2_980],
  ["1H", 3_600_000],
  ["500u", 0.5],
  ["", undefined],
  ["S", undefined],
  ["123456789S", undefined],
])("the timeout %p is %p ms", (text, expected) => {
  expect(parseGrpcTimeout(text)).toBe(expected);
});

test("does not retain the chunk of a completed message", () => {
  const frames = new GrpcFrames(10);
  const chunk = Buffer.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 2, 7);

  frames.push(chunk);
  chunk.fill(1);

  expect(frames.push(Uint8Array.of(8))).toEqual([Uint8Array.of(7, 8)]);
});
