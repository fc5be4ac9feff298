import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { replay } from "./http-client.ts";
import { sendWithRotation, tokenHeader } from "./token-rotation.ts";
import type { HttpRequest } from "./transport.ts";

test.each([
  ["GET", "/v1/kv/a?index=7&wait=15s", "index=7&wait=3000ms"],
  ["GET", "/v1/kv/a?index=7", "index=7&wait=288000ms"],
  ["GET", "/v1/kv/a?index=7&wait=10s", "index=7&wait=1ms"],
  ["GET", "/v1/kv/a?wait=15s", "wait=15s"],
  ["PUT", "/v1/kv/a?acquire=s&wait=15s&queue=25s", "acquire=s&wait=3000ms&queue=13000ms"],
  ["PUT", "/v1/queue/claim/a?session=s&wait=15s", "session=s&wait=3000ms"],
])("%s %s, denied after 12 s, is repeated with %s", async (method, target, expected) => {
  const [path = "", search] = target.split("?");
  const route = { path, query: Object.fromEntries(new URLSearchParams(search)) };
  const clock = new ManualClock();
  const sent: HttpRequest[] = [];

  await sendWithRotation<HttpRequest>(
    { method, target, route, headers: { [tokenHeader]: "old" }, body: undefined, signal: undefined },
    {
      clock,
      reloadToken: () => "new",
      send: async (request) => {
        sent.push(request);
        clock.advance(12_000);
        return { status: 403, header: () => undefined, body: replay([]) };
      },
    },
  );

  expect(sent.slice(1)).toMatchObject([
    {
      target: `${path}?${expected}`,
      route: { query: Object.fromEntries(new URLSearchParams(expected)) },
      headers: { [tokenHeader]: "new" },
    },
  ]);
});
