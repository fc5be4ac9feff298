import { expect, test } from "bun:test";
import { denoWarning } from "./fresh-connections.ts";

test("only a Deno before 2.9.6 gets a warning", () => {
  const versions = ["1.46.3", "2.8.0", "2.9.6", "2.10.0", "3.0.0", undefined];
  expect(versions.filter((one) => denoWarning(one) !== undefined)).toEqual(["1.46.3", "2.8.0"]);
});
