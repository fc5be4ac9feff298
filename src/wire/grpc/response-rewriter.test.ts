import { expect, test } from "bun:test";
import { frame, headerFrames } from "../http/testing/http2-frames.ts";
import { createResponseRewriter, declaredLengthName } from "./response-rewriter.ts";

const rewrite = (...frames: readonly Buffer[]): Buffer =>
  Buffer.concat(createResponseRewriter().push(Buffer.concat(frames)));
const block = (hex: string): Buffer => frame([1, 4, 1], Buffer.from(hex.replaceAll(" ", ""), "hex"));

test("rewrites Huffman-coded and indexed names, and keeps later references valid", () => {
  // Status 200; then "a: b", "upgrade: c" and "content-length: 2", which enter the dynamic table.
  const first = block("88 40 0161 0162 40 85b6b9ac1c85 0163 5c 0132");
  const length = `00 19${Buffer.from(declaredLengthName).toString("hex")} 0132`;

  expect(rewrite(first, block("be bf c0"))).toEqual(
    Buffer.concat([block(`88 00 0161 0162 ${length}`), block(`${length} 00 0161 0162`)]),
  );
});

test("drops what exceeds the runtime's limits, but not the target of a redirect", () => {
  const [large, location] = [`a: ${"a".repeat(65_000)}`, `location: /${"a".repeat(2_000)}`];

  const rewritten = rewrite(headerFrames([`b: ${"b".repeat(70_000)}`, large, large, large, location]));

  expect(rewritten.equals(headerFrames([large, large, location]))).toBe(true);
});

test("rejects a flood of one-byte fields", () => {
  const frames = Array.from({ length: 17 }, () => frame([9, 0, 1], Buffer.alloc(16_384, 0x88)));

  expect(() => rewrite(frame([1, 0, 1], Buffer.of()), ...frames, frame([9, 4, 1], Buffer.of()))).toThrow(
    "too many fields",
  );
});

test("drops a field that exceeds the runtime's limit only after Huffman decoding", () => {
  // Status 200, and a value of 45,000 zero bytes, which encode 72,000 digits.
  const start = frame([1, 0, 1], Buffer.from("88000161ffc9de02", "hex"));
  const value = [0, 0, 4].map((flags) => frame([9, flags, 1], Buffer.alloc(15_000)));

  expect(rewrite(start, ...value).equals(block("88"))).toBe(true);
});

/** Puts a `location` of 16,000 bytes into the dynamic table. */
const longLocation = block(`6e 7f817c ${"61".repeat(16_000)}`);

test("exempts only the first location from the limit of a block", () => {
  expect(rewrite(longLocation, block("be".repeat(100))).length).toBeLessThan(150_000);
});

test("limits how far the blocks of one chunk expand, but not those of a connection", () => {
  const rewriter = createResponseRewriter();
  const references = (count: number) => Buffer.concat(Array(count).fill(block("be")));
  rewriter.push(longLocation);

  for (let chunk = 0; chunk < 3; chunk += 1) expect(rewriter.push(references(200))).toHaveLength(400);
  expect(() => rewriter.push(references(300))).toThrow("compressed headers expand");
});

test("rejects padding that is longer than its frame", () => {
  expect(() => rewrite(frame([1, 12, 1], Buffer.of(2, 0x88)))).toThrow("padding longer than the frame");
});
