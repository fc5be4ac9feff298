import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { CallerLimits, type CallerRates } from "./caller-limits.ts";
import { plainResponse } from "../respond.ts";
import type { HttpRequest, HttpResponse } from "../types.ts";

/** Creates a rate-limited app with a burst of one request, and records its rejections. */
function setup(rates: Partial<CallerRates>) {
  const refused: string[] = [];
  const metrics = {
    ...noMetrics,
    count: (name: string, _by?: number, labels: readonly { readonly value: string }[] = []) =>
      void refused.push([name, ...labels.map(({ value }) => value)].join(" ")),
  };
  const none = { perClient: undefined, perToken: undefined };
  const limits = new CallerLimits({ clock: new ManualClock(), metrics }, { ...none, ...rates });
  const app = limits.guard(() => plainResponse(200, "answered"));
  const send = async (remoteAddress: string, token = "", path = "/v1/kv/a"): Promise<number> => {
    const request: HttpRequest = {
      method: "GET",
      path,
      search: token === "" ? "" : `token=${token}`,
      header: () => undefined,
      body: () => Promise.resolve(new Uint8Array()),
      signal: new AbortController().signal,
      remoteAddress,
    };
    const response: HttpResponse = await app(request);
    return response.status;
  };
  return { send, refused, limits };
}

test("only the client address that exceeds its rate is rejected", async () => {
  const { send, refused, limits } = setup({ perClient: 0.1 });
  expect([await send("192.0.2.1"), await send("192.0.2.1"), await send("192.0.2.2")]).toEqual([
    200, 429, 200,
  ]);
  expect(refused).toEqual(["http.refused rate"]);
  // Operator endpoints, the web UI and Unix sockets are exempt.
  expect([
    await send("192.0.2.1", "", "/v1/operator/raft/configuration"),
    await send("192.0.2.1", "", "/ui/"),
    await send(""),
    await send(""),
  ]).toEqual([200, 200, 200, 200]);
  limits.configure({ perClient: undefined, perToken: undefined });
  expect(await send("192.0.2.1")).toBe(200);
});

test("a token's limit is shared across client addresses", async () => {
  const { send } = setup({ perToken: 0.1 });
  expect([
    await send("192.0.2.1", "one"),
    await send("192.0.2.2", "one"),
    await send("192.0.2.1", "two"),
  ]).toEqual([200, 429, 200]);
  expect([await send("192.0.2.1"), await send("192.0.2.1")]).toEqual([200, 200]);
});

test.each([
  [{}, true],
  [{ perClient: 1 }, false],
])("with the rates %j, a listener may repeat the response: %p", async (rates, isWanted) => {
  const repeat = { isWanted: true };
  const app = setup(rates).limits.guard(() => plainResponse(200, "answered"));
  await app({ path: "/v1/kv/a", remoteAddress: "192.0.2.1", repeat } as HttpRequest);
  expect(repeat).toEqual({ isWanted });
});
