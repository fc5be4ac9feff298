import { expect, test } from "bun:test";
import { sameBytes } from "./same-bytes.ts";

test.each([1, 32, 33, 5000])(
  "%d bytes differ in their last one, also as views of a larger buffer",
  (length) => {
    const buffer = new Uint8Array(2 * length + 1);
    const [a, b] = [buffer.subarray(1, length + 1), buffer.subarray(length + 1)];
    buffer[0] = 9;
    expect(sameBytes(a, b)).toBe(true);
    b[length - 1] = 1;
    expect(sameBytes(a, b)).toBe(false);
  },
);
