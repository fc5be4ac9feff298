import { expect, test } from "bun:test";
import { messageOf } from "../../../src/lib/errors.ts";
import { seededRng } from "../../../src/lib/rng.ts";
import { Subscriber } from "./subscriber.ts";

const hostname = "127.0.0.1";

/** Serves the responses in order, and then status 400. */
async function subscribe(responses: Response[]): Promise<{ failure: unknown; agents: number[] }> {
  using server = Bun.serve({
    hostname,
    port: 0,
    fetch: () => responses.shift() ?? new Response("bad ID", { status: 400 }),
  });
  const subscriber = new Subscriber({
    addresses: [hostname, hostname, hostname],
    port: Number(server.port),
    firstAgent: 2,
    prefix: "h/",
    folder: "",
    isRoaming: false,
    rng: seededRng(1),
  });
  const failure = await subscriber.run(AbortSignal.timeout(30_000)).catch(messageOf);
  return {
    failure,
    agents: subscriber.subscription.events.flatMap((one) => (one.kind === "connect" ? [one.agent] : [])),
  };
}

test("a steady subscriber retries 429 and 5xx at its agent, and fails on 400", async () => {
  expect(await subscribe([429, 500, 503].map((status) => new Response("", { status })))).toEqual({
    failure: "agent 2 refused a stream: 400 bad ID",
    agents: [2, 2, 2, 2],
  });
});

const row = { Key: "h/a", Value: btoa("v1"), ModifyIndex: 5 };
const render = (event: string, fields = {}): string =>
  `event: ${event}\ndata: ${JSON.stringify({ op: event, index: 5, snapshot: false, key: "h/a", row, ...fields })}\n\n`;

test("accepts a put and a deletion", async () => {
  const body = `id: 5~e\n${render("put")}${render("delete", { row: undefined })}`;
  expect((await subscribe([new Response(body)])).failure).toEndWith("400 bad ID");
});

test.each([
  ["data without a name", render("")],
  ["an unknown name", render("update")],
  ["a wrong op", render("put", { op: "delete" })],
  ["a put without a value", render("put", { row: { ...row, Value: null } })],
  ["a deletion with a row", render("delete")],
  ["an ID without an index", "id: x\n\n"],
  ["a cleared ID", "id: 5\n\nid:\n\n"],
])("rejects %s", async (_, body) => {
  expect((await subscribe([new Response(body)])).failure).toStartWith("malformed");
});
