import { expect, test } from "bun:test";
import { stringifyExact } from "./stringify-exact.ts";

test("writes a bigint as a number with all its digits", () => {
  expect(stringifyExact(2n ** 64n - 1n)).toBe("18446744073709551615");
  expect(stringifyExact({ a: [-(2n ** 63n), "#:1"] }, 1)).toBe(
    '{\n "a": [\n  -9223372036854775808,\n  "#:1"\n ]\n}',
  );
});
