/** Tests which writes are repeated, and with which token, against a scripted `fetch`. */
import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../runtime/testing/until.ts";
import { Consul } from "../consul.ts";
import type { ConsulError } from "../errors.ts";
import type { ConsulOptions } from "../options.ts";

type Outcome = "refused" | "lost" | readonly [status: number, text: string];

const backoff = { initialMs: 1, maxMs: 1 };
const noLeader = [500, "No cluster leader"] as const;

function respond(outcome: Outcome): Response {
  if (typeof outcome === "string") throw new Error(outcome === "lost" ? "ECONNRESET" : "ECONNREFUSED");
  return new Response(outcome[1], { status: outcome[0] });
}

/** Probes and writes take their outcomes in order. The last one stays. */
function scripted(
  probes: (Outcome | { receipts?: string })[],
  writes: Outcome[],
  options: ConsulOptions = {},
) {
  const sent: URL[] = [];
  const next = <T>(list: T[]): T => (list.length > 1 ? list.shift() : list[0]) as T;
  const fetch = async (url: string, { method }: RequestInit): Promise<Response> => {
    if (method !== "GET") return (sent.push(new URL(url)), respond(next(writes)));
    const probe = next(probes);
    if (typeof probe === "string" || Array.isArray(probe)) return respond(probe as Outcome);
    const { receipts = "" } = probe as { receipts?: string };
    return Response.json(true, { headers: { "X-Proconsul-Receipts": receipts } });
  };
  const keys = () => sent.map((url) => url.searchParams.get("idempotency-key"));
  return { consul: new Consul({ address: "a:1", fetch, backoff, ...options }), sent, keys };
}

const failure = (call: Promise<unknown>) => call.catch((error: unknown) => error) as Promise<ConsulError>;
const all = { receipts: "all" };

test("a write keeps its key through a restart and an election", async () => {
  const outage = Array.from({ length: 10 }, () => "refused" as const);
  const { consul, keys } = scripted(
    [all, ...outage, noLeader, all],
    ["lost", noLeader, [502, ""], [200, "7"]],
  );
  expect(await consul.counter("n").add()).toBe(7);
  expect([keys().length, new Set(keys()).size]).toEqual([4, 1]);
});

test("a repetition has its age, but not one after a refused connection", async () => {
  const { consul, sent } = scripted([all], ["refused", "lost", [200, "7"]]);
  await consul.counter("n").add();
  const ages = sent.map((url) => url.searchParams.get("idempotency-age"));
  expect(ages).toEqual([null, null, expect.stringMatching(/^\d+ms$/u) as string]);
});

test.each([
  [422, "The idempotency key was already used: the transaction was applied at index 7", "RESULT_LOST"],
  [422, "The idempotency key was already used for a different request", "BAD_REQUEST"],
  [500, "rpc error making call: The write may have been applied: the servers", "OUTCOME_UNKNOWN"],
] as const)("status %d with %s ends the repetition, and offers no key", async (status, text, expected) => {
  const { consul, sent } = scripted([all], ["lost", [status, text]]);
  const { code, retryable, idempotencyKey } = await failure(consul.counter("n").add());
  expect([code, retryable, idempotencyKey, sent.length]).toEqual([expected, false, undefined, 2]);
});

test.each<[string, (consul: Consul) => Promise<unknown>]>([
  ["a TTL", ({ kv }) => kv.put("a", "1", { ttlMs: 1_000 })],
  ["an idempotency key", ({ kv }) => kv.delete("a", { idempotencyKey: "k" })],
  ["a read at an index", (consul) => consul.get("/v1/kv/{key}", { key: "a", at: "7" })],
  [
    "a sticky removal",
    (consul) => consul.put("/v1/catalog/deregister", { sticky: true, body: { Node: "n" } }),
  ],
])("%s is refused at a Consul agent", async (_, call) => {
  const { consul, sent } = scripted([[404, ""]], [[200, "true"]]);
  expect([(await failure(call(consul))).code, sent]).toEqual(["NOT_SUPPORTED", []]);
});

test("a check-and-set passes a Consul agent, and a TTL a blocked probe", async () => {
  expect(await scripted([[404, ""]], [[200, "true"]]).consul.kv.put("a", "1", { cas: 0 })).toBe(true);
  expect(await scripted([[403, ""]], [[200, "true"]]).consul.kv.put("a", "1", { ttlMs: 1 })).toBe(true);
});

test("a write whose response was lost goes to the next address", async () => {
  const { consul, sent } = scripted([all], ["lost", [200, "7"]], { address: ["a:1", "b:1"] });
  await consul.counter("n").add();
  expect(sent.map(({ host }) => host)).toEqual(["a:1", "b:1"]);
});

test.each([
  ["the agent does not vouch for receipts", [{}], {}],
  ["it does so only after its restart", [{}, all], {}],
  ["it comes back without receipts", [all, {}], {}],
  ["it comes back as Consul", [all, [404, ""]], {}],
  ["retries is 0", [all], { retries: 0 }],
] as const)("a write is sent once, and its error has the key, if %s", async (_, probes, options) => {
  const { consul, keys } = scripted([...probes], ["lost", [200, "7"]], options);
  const { code, retryable, idempotencyKey } = await failure(consul.counter("n").add());
  expect([code, retryable, idempotencyKey] as unknown[]).toEqual(["ECONNRESET", true, ...keys()]);
});

test("a plain write or a deletion with a key is repeated only where receipts are kept", async () => {
  for (const [probe, count] of [
    [{}, 1],
    [all, 2],
  ] as const) {
    const put = scripted([probe], ["lost", [200, "true"]]);
    const deletion = scripted([probe], ["lost", [200, "true"]]);
    await failure(put.consul.kv.put("a", "1", { idempotencyKey: "k" }));
    await failure(deletion.consul.kv.delete("a", { idempotencyKey: "k" }));
    expect([put.sent.length, deletion.sent.length]).toEqual([count, count]);
  }
});

test("a lock operation is not repeated, since it ignores the key", async () => {
  const { consul, sent } = scripted([all], ["lost", [200, "true"]]);
  const error = await failure(
    consul.put("/v1/kv/{key}", { key: "a", acquire: "s", body: "" }, { idempotencyKey: "k" }),
  );
  expect([sent.length, error.code, error.idempotencyKey]).toEqual([1, "ECONNRESET", undefined]);
});

test.each(["jobs?a=1&queue=mail", "users?page=1&limit=10", "a&add=1", "a&renew=1"])(
  "a write of the key %s is sent once, also to Consul",
  async (key) => {
    const { consul, keys } = scripted([[404, ""]], ["lost", [200, "true"]], { address: ["a:1", "b:1"] });
    expect([(await failure(consul.kv.put(key, "1"))).code, keys()]).toEqual(["ECONNRESET", [null]]);
  },
);

test("a path without a template is treated like its route", async () => {
  const { consul, keys } = scripted([all], ["lost", [200, "7"]]);
  const put = consul.put as unknown as (path: string, parameters: object) => Promise<unknown>;
  await put("/v1/kv/n", { add: 1 });
  expect([keys().length, new Set(keys()).size, keys().includes(null)]).toEqual([2, 1, false]);
});

test("a filter's syntax error is not retried, and ends a watch", async () => {
  const invalid = [500, "rpc error making call: Failed to create boolean expression evaluator: EOF"] as const;
  const final = { code: "BAD_REQUEST", retryable: false, status: 500 };
  const client = () => scripted([invalid, all], []).consul;
  expect(await failure(client().get("/v1/catalog/nodes", { filter: "(" }))).toMatchObject(final);
  expect(await failure(client().watch("/v1/catalog/nodes", { filter: "(" }).next())).toMatchObject(final);
});

test("any write is repeated while it is unsent", async () => {
  const { consul, sent } = scripted([], ["refused", "refused", "lost", [200, "true"]]);
  expect([(await failure(consul.kv.put("a", "1"))).code, sent.length]).toEqual(["ECONNRESET", 3]);
});

test("a refusal is final, and has a key only after an attempt with an unknown outcome", async () => {
  const invalid = scripted([all], [[500, "Invalid key"]]);
  await failure(invalid.consul.counter("n").add());
  expect(invalid.sent).toHaveLength(1);
  const denied = [403, "Permission denied"] as const;
  expect(await failure(scripted([all], [denied]).consul.counter("n").add())).not.toHaveProperty(
    "idempotencyKey",
  );
  const late = scripted([all], ["lost", denied]).consul.counter("n");
  expect((await failure(late.add(1, { idempotencyKey: "k" }))).idempotencyKey).toBe("k");
});

test("the timeout and the number of retries end the repetition", async () => {
  const { consul, sent } = scripted([all], [noLeader]);
  await failure(consul.counter("n").add(1, { retries: 2 }));
  expect(sent).toHaveLength(3);
  const error = await failure(consul.counter("n").add(1, { timeoutMs: 200, idempotencyKey: "k" }));
  expect(error).toMatchObject({ retryable: true, idempotencyKey: "k" });
});

test("a rotated token reaches a denied request and a registration", async () => {
  const folder = mkdtempSync(join(tmpdir(), "delivery-"));
  using _cleanup = { [Symbol.dispose]: () => rmSync(folder, { recursive: true }) };
  const tokenFile = join(folder, "token");
  let valid = "old";
  const seen: string[] = [];
  const fetch = async (url: string, { headers }: RequestInit): Promise<Response> => {
    const token = new Headers(headers).get("x-consul-token");
    seen.push(`${new URL(url).pathname} ${token}`);
    return respond(token === valid ? [200, "true"] : [403, "ACL not found"]);
  };
  writeFileSync(tokenFile, valid);
  const consul = new Consul({ address: "a:1", tokenFile, fetch });
  await using _registration = await consul.register({ name: "web", ttlMs: 60 });
  writeFileSync(tokenFile, (valid = "new"));
  await consul.kv.put("a", "1");
  await until("it is registered again", () => seen.includes("/v1/agent/service/register new"));
  expect((await failure(consul.kv.put("b", "1", { token: "own" }))).code).toBe("PERMISSION_DENIED");
  expect(seen.filter((line) => line.startsWith("/v1/kv/b"))).toEqual(["/v1/kv/b own"]);
});
