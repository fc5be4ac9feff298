import { expect, test } from "bun:test";
import { kvChange, type KvChange, type KvStep } from "./changes.ts";
import { HttpClient } from "../http/http-client.ts";
import type { HttpRequest } from "../http/transport.ts";
import { testSettings } from "../testing/fake-agent.ts";

interface Sent {
  readonly target: string;
  readonly operations: readonly { readonly KV: { readonly Verb: string; readonly Key: string } }[];
}

/** Fake agent that rejects any transaction touching a key in `stale`, or one with a `..` segment. */
function agentOf(stale: ReadonlySet<string>): { readonly client: HttpClient; readonly sent: Sent[] } {
  const sent: Sent[] = [];
  const send = async ({ target, body }: HttpRequest): ReturnType<HttpClient["request"]> => {
    const bytes = body instanceof Uint8Array ? body : new Uint8Array();
    const isTransaction = target === "/v1/txn";
    const operations = isTransaction
      ? (JSON.parse(new TextDecoder().decode(bytes)) as Sent["operations"])
      : [];
    sent.push({ target, operations });
    const Errors = operations.flatMap(({ KV }, OpIndex) =>
      stale.has(KV.Key) ? [{ OpIndex, What: `${KV.Key} is stale` }] : [],
    );
    const isInvalid = operations.some(({ KV }) => KV.Key.includes("/../"));
    const answer = isTransaction ? JSON.stringify({ Results: null, Errors }) : "true";
    const reply = isInvalid ? "invalid key" : answer;
    return {
      status: isInvalid ? 400 : Errors.length > 0 ? 409 : 200,
      index: undefined,
      indexText: undefined,
      header: () => undefined,
      body: (async function* () {
        yield await Promise.resolve(new TextEncoder().encode(reply));
      })(),
    };
  };
  return { client: new HttpClient({ send, close: () => undefined }, testSettings), sent };
}

const put = (key: string, more: { readonly length?: number; readonly ttlMs?: number } = {}): KvChange => ({
  kind: "put",
  key,
  value: new Uint8Array(more.length ?? 0),
  flags: 0n,
  expects: 0,
  ttlMs: more.ttlMs,
});

async function refusalsOf(client: HttpClient, steps: readonly KvStep[]): Promise<readonly string[]> {
  const output: string[] = [];
  for await (const part of kvChange(client, steps)) {
    output.push(...part.map(({ step, refusal }) => `${step[0].key} ${refusal ?? "done"}`));
  }
  return output;
}

test("batches changes in transactions of 64 without splitting a step", async () => {
  const { client, sent } = agentOf(new Set());
  const steps = Array.from({ length: 65 }, (_, at): KvStep => [
    put(`b${at}`),
    { kind: "delete", key: `a${at}`, expects: 7 },
  ]);
  expect(await refusalsOf(client, steps)).toHaveLength(65);
  expect(sent.map(({ operations }) => operations.length)).toEqual([64, 64, 2]);
});

test("a rejected change does not block the others", async () => {
  const { client, sent } = agentOf(new Set(["b", "d"]));
  const steps = ["a", "b", "c", "d"].map((key): KvStep => [put(key)]);
  expect(await refusalsOf(client, steps)).toEqual(["a done", "b b is stale", "c done", "d d is stale"]);
  expect(sent.map(({ operations }) => operations.map(({ KV }) => KV.Key).join(""))).toEqual(["abcd", "ac"]);
});

test("sends oversized and TTL changes individually, in order", async () => {
  const { client, sent } = agentOf(new Set());
  const steps = [put("a"), put("large", { length: 500_000 }), put("short", { ttlMs: 1500 }), put("z")];
  await refusalsOf(
    client,
    steps.map((change): KvStep => [change]),
  );
  expect(sent.map(({ target }) => target)).toEqual([
    "/v1/txn",
    "/v1/kv/large?cas=0",
    "/v1/kv/short?cas=0&ttl=1500ms",
    "/v1/txn",
  ]);
});

test("a refused key with a dot segment does not block the others", async () => {
  const { client, sent } = agentOf(new Set());
  const keys = ["a/1", "a/../b", "a/./c", "a/2", "a/3"];
  const steps = keys.map((key): KvStep => [put(key)]);
  const outcomes = (await Array.fromAsync(kvChange(client, steps))).flat();

  expect(outcomes.map(({ refusal }) => refusal ?? "")).toEqual(["", "invalid key", "", "", ""]);
  expect(sent.map(({ operations }) => operations.map(({ KV }) => KV.Key).join())).toEqual([
    "a/1",
    "a/../b",
    "a/./c",
    "a/2,a/3",
  ]);
});
