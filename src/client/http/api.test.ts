import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { listOf, objectOf, text } from "../json/reader.ts";
import { FakeAgent } from "../testing/fake-agent.ts";
import { call, callIndexed, send } from "./api.ts";
import type { HttpClient } from "./http-client.ts";

/** Returns a client whose every request yields `body`. */
function clientOf(body: string): { readonly client: HttpClient; readonly requests: readonly string[] } {
  const agent = new FakeAgent(new ManualClock());
  agent.deliver = async () => ({
    status: 200,
    header: (name) => (name === "x-consul-index" ? "7" : undefined),
    body: (async function* () {
      yield new TextEncoder().encode(body);
    })(),
  });
  return { client: agent.client(), requests: agent.requests };
}

const to = listOf(objectOf({ Node: text }));

test("fills the path and the query, and decodes the response", async () => {
  const { client, requests } = clientOf('[{"Node":"a","Other":1}]');
  const query = { tag: ["x", "y"], limit: 0, cached: true, near: undefined, leader: false };
  const found = await callIndexed(client, "GET /v1/catalog/service/{service}", {
    service: "a b$&",
    query,
    stale: true,
    to,
  });
  expect(found).toMatchObject({ value: [{ Node: "a" }], index: "7" });
  expect(requests).toEqual(["GET /v1/catalog/service/a%20b$&?cached=&limit=0&stale=&tag=x&tag=y"]);
});

test("a call that disagrees with the table does not compile", async () => {
  const { client } = clientOf("[]");
  // @ts-expect-error The path variable is missing.
  await call(client, "GET /v1/session/node/{node}", { to });
  // @ts-expect-error Sessions have no such field.
  await call(client, "GET /v1/session/list", { to: listOf(objectOf({ Nod: text })) });
  // @ts-expect-error The route has no such parameter.
  expect(await rejection(send(client, "GET /v1/session/list", { query: { tag: "x" } }))).toThrow(TypeError);
  // @ts-expect-error The path has no such method.
  expect(await rejection(send(client, "DELETE /v1/session/list", {}))).toThrow(TypeError);
});
