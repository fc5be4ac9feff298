import { expect, test } from "bun:test";
import { messageOf } from "../../../src/lib/errors.ts";
import { seededRng } from "../../../src/lib/rng.ts";
import { Clients } from "./clients.ts";

const hostname = "127.0.0.1";
const deps = { addresses: [hostname], prefix: "h/", readMode: "consistent" } as const;

test.each<[number, string, boolean]>([
  [500, "no leader", true],
  [400, "bad request", false],
  [409, "{}", false],
  [200, "{", false],
  [200, "{}", false],
])("after %d %s, the fence retries: %p", async (status, body, isRetried) => {
  const responses = [new Response(body, { status })];
  const Results = [{ KV: { Key: "h/a/fence", Value: null, ModifyIndex: 7 } }];
  using server = Bun.serve({
    hostname,
    port: 0,
    fetch: () => responses.shift() ?? Response.json({ Results }),
  });
  const clients = new Clients({ ...deps, port: Number(server.port), rng: seededRng(1) });
  expect(await clients.fence().catch(messageOf)).toEqual(isRetried ? 7 : expect.any(String));
});

function refuse({ url, method }: Request): Response {
  if (url.includes("/v1/txn")) return new Response("{}", { status: 409 });
  return method === "GET" ? new Response("", { status: 404 }) : new Response("false");
}

test("clients that have reached the cap continue when more answers are awaited", async () => {
  using server = Bun.serve({ hostname, port: 0, fetch: refuse });
  const clients = new Clients({ ...deps, port: Number(server.port), answersMax: 0, rng: seededRng(1) });
  const ending = new AbortController();
  const running = clients.run(ending.signal);
  await clients.awaitAnswers(10, ending.signal);
  ending.abort();
  await running;
  // The other two clients may each have a request in flight.
  expect(clients.answerCount).toBeWithin(10, 13);
});
