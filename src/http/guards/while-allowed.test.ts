import { expect, test } from "bun:test";
import { unknownToken } from "../../acl/access.ts";
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { testAgent } from "../../agent/testing/kit.ts";
import type { RoutedRequest } from "../types.ts";
import { whileAllowed } from "./while-allowed.ts";

const request = {
  path: "/v1/agent/monitor",
  query: { get: () => "secret" },
  signal: new AbortController().signal,
} as unknown as RoutedRequest;
const denyAll = (): Authorizer => mayOnly(() => false);
const deleted = (): never => {
  throw unknownToken();
};

test.each([
  ["keeps its permission", "extend-cache", "first second", () => allowAll],
  ["loses its permission", "extend-cache", "first", denyAll],
  ["is deleted", "extend-cache", "first", deleted],
  // A lookup for each line would start an RPC, so only the timer checks.
  ["loses its permission", "async-cache", "first second", denyAll],
] as const)("a token that %s between two lines, with %s, receives %j", async (...row) => {
  const [, downPolicy, expected, later] = row;
  let resolve = (): Authorizer => allowAll;
  const access = testAccess(() => resolve());
  const { agent } = testAgent({ access: { ...access, settings: { ...access.settings, downPolicy } } });
  const lines = whileAllowed(agent, request, async function* open() {
    yield "first";
    resolve = later;
    yield "second";
  });
  expect((await Array.fromAsync(lines)).join(" ")).toBe(expected);
});
