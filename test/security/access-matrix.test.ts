/**
 * ACL matrix: tries every protected route with each level of each permission (no rule, `read`, `write`, `deny`).
 *
 * The expected results come from the API tables, which also generate the permissions in the API reference. Each attempt
 * also compares `acl explain` with the agent's answer.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { areas, entriesOf, type Entry } from "../../src/wire/api/table.ts";
import { accessCases, prepare, type AccessCase, type Manage } from "../support/access-cases.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { httpsFor } from "../../tools/harness/http2-proxy.ts";
import { program } from "../../tools/harness/program.ts";

const manager = "5d2c0f1e-8f3b-4d3a-9a3e-2b8f5c1d7e60";
const levels = ["", "read", "write", "deny"] as const;
type Level = (typeof levels)[number];
const entries = areas.flatMap(entriesOf);
const guarded = entries.filter(({ operation }) => operation.permissions.length > 0);

let agent: AgentProcess;
const folder = mkdtempSync(join(tmpdir(), "access-"));

beforeAll(async () => {
  const file = join(folder, "agent.json");
  const tokens = { initial_management: manager, agent: manager };
  writeFileSync(file, JSON.stringify({ acl: { enabled: true, default_policy: "deny", tokens } }));
  agent = await startAgent([program], { https: httpsFor(import.meta.url), extra: [`-config-file=${file}`] });
  await prepare(manage);
});

afterAll(async () => {
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

interface TestRequest {
  readonly method: string;
  readonly path: string;
  readonly token: string;
  readonly body?: unknown;
  readonly readTo?: string | undefined;
}

/** Returns the status and body; for a streaming response, only its beginning. */
async function send({
  method,
  path,
  token,
  body,
  readTo,
}: TestRequest): Promise<{ status: number; text: string }> {
  const ending = new AbortController();
  const response = await fetch(agent.httpUrl + path, {
    method,
    headers: { "X-Consul-Token": token },
    ...(body === undefined ? {} : { body: typeof body === "string" ? body : JSON.stringify(body) }),
    signal: ending.signal,
  });
  const { status } = response;
  if (readTo === undefined || !response.ok) return { status, text: await response.text() };
  let text = "";
  const reader = response.body?.getReader();
  while (reader !== undefined && !text.includes(readTo))
    text += new TextDecoder().decode((await reader.read()).value);
  ending.abort();
  return { status, text };
}

const manage: Manage = async (method, path, body) => {
  const { status, text } = await send({ method, path, token: manager, body });
  if (status !== 200) throw new Error(`${method} ${path}: ${status} ${text}`);
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return text;
  }
};

const secrets = new Map<string, Promise<string>>();

/** Returns the secret of a token with the given level for each resource. */
function tokenFor(wanted: ReadonlyMap<string, Level>): Promise<string> {
  const rules = [...wanted]
    .flatMap(([resource, level]) => (level === "" ? [] : [ruleOf(resource, level)]))
    .join("\n");
  const known = secrets.get(rules);
  if (known !== undefined) return known;
  const made = makeToken(rules, secrets.size);
  secrets.set(rules, made);
  return made;
}

async function makeToken(Rules: string, count: number): Promise<string> {
  const { ID } = (await manage("PUT", "/v1/acl/policy", { Name: `matrix-${count}`, Rules })) as {
    ID: string;
  };
  const token = (await manage("PUT", "/v1/acl/token", { Policies: [{ ID }] })) as { SecretID: string };
  return token.SecretID;
}

const single: readonly string[] = ["acl", "keyring", "mesh", "operator", "peering"];

function ruleOf(resource: string, level: Level): string {
  // Intention rules are part of service rules.
  if (resource === "intention") return `service_prefix "" { policy = "deny", intentions = "${level}" }`;
  return single.includes(resource)
    ? `${resource} = "${level}"`
    : `${resource}_prefix "" { policy = "${level}" }`;
}

async function isAllowed({ method, path }: Entry, one: AccessCase, token: string): Promise<boolean> {
  const names = [...((await one.names?.(manage)) ?? [])];
  const filled = path.replace(/\{\w+\}/gu, () => names.shift() ?? "");
  const target = one.query === undefined ? filled : `${filled}?${one.query}`;
  const body = await one.body?.(manage);
  const verdict = await explained(method, target, token);
  const reply = await send({
    method,
    path: target,
    token,
    ...(body === undefined ? {} : { body }),
    readTo: one.readTo,
  });
  if (reply.status === 403) expect(reply.text).toContain("Permission denied");
  const may = reply.status !== 403 && (one.shows === undefined || reply.text.includes(one.shows));

  // Where the body or the rows select among several permissions, the URL alone leaves the answer open.
  const isOpen =
    one.permissions !== undefined || one.shows !== undefined || /^\/v1\/\w+\/register$/u.test(path);
  if (verdict !== "partly" || !isOpen) {
    expect({ target, verdict }).toEqual({ target, verdict: may ? "yes" : "no" });
  }
  return may;
}

async function explained(method: string, path: string, token: string): Promise<string> {
  const query = new URLSearchParams({ method, path }).toString();
  const { text } = await send({ method: "GET", path: `/v1/acl/explain?${query}`, token });
  return (JSON.parse(text) as { readonly Allowed: string }).Allowed;
}

test("exactly the routes that require permissions have a case in test/support/access-cases.ts", () => {
  const named = guarded.map(({ method, path }) => `${method} ${path}`);
  expect(Object.keys(accessCases).sort()).toEqual(named.sort());
});

test.each(guarded.map((entry) => [`${entry.method} ${entry.path}`, entry] as const))(
  "%s",
  async (name, entry) => {
    const one = accessCases[name] ?? {};
    const permissions = one.permissions ?? entry.operation.permissions;
    for (const right of permissions) {
      const [resource = "", needed] = right.split(":");
      for (const level of levels) {
        const may = level === "write" || (level === "read" && needed === "read");
        if (may && one.refusedOnly !== undefined) continue;
        const others = permissions.map((other) => [other.split(":", 1)[0] ?? "", "write"] as const);
        const token = await tokenFor(new Map<string, Level>([...others, [resource, level]]));
        expect({ right, level, may: await isAllowed(entry, one, token) }).toEqual({ right, level, may });
      }
    }
  },
);

test("the other routes serve a token without permissions, as acl explain says", async () => {
  const token = await tokenFor(new Map());
  const denied: string[] = [];
  for (const { method, path } of entries.filter((entry) => !guarded.includes(entry))) {
    expect([path, await explained(method, path, token)]).toEqual([path, "yes"]);
    if ((await send({ method, path, token })).status === 403) denied.push(path);
  }
  // No permission would help: the ACL system has its first token, and this one is not from a login.
  expect(denied).toEqual(["/v1/acl/bootstrap", "/v1/acl/logout"]);
});

async function tokenWith(rules: string): Promise<string> {
  const made = makeToken(rules, secrets.size);
  secrets.set(rules, made);
  return made;
}

test("a transaction with a spoofed service name changes nothing", async () => {
  const Checks = [{ CheckID: "c1", Name: "c", ServiceID: "v1", Status: "passing" }];
  const victim = { Node: "ext", Address: "192.0.2.1", Service: { ID: "v1", Service: "victim" }, Checks };
  await manage("PUT", "/v1/catalog/register", victim);
  const before = await manage("GET", "/v1/health/service/victim");
  const mine = await tokenWith('service "mine" { policy = "write" }');
  for (const [token, name] of [
    [mine, "mine"],
    [mine, "consul"],
    ["", "consul"],
  ] as const) {
    for (const Verb of ["set", "delete"]) {
      const Check = { Node: "ext", CheckID: "c1", ServiceID: "v1", ServiceName: name, Status: "critical" };
      const Service = { Verb, Node: "ext", Service: { ID: "v1", Service: name } };
      for (const op of [{ Service }, { Check: { Verb, Check } }]) {
        const { status, text } = await send({ method: "PUT", path: "/v1/txn", token, body: [op] });
        expect({ op, status, text }).toEqual({
          op,
          status: 409,
          text: expect.stringContaining("Permission denied"),
        });
      }
    }
  }
  expect(await manage("GET", "/v1/health/service/victim")).toEqual(before);
});

test("a service that the token may not read is explained like an absent one", async () => {
  await manage("PUT", "/v1/agent/service/register", { Name: "hidden" });
  const { Config } = (await manage("GET", "/v1/agent/self")) as { Config: { NodeName: string } };
  const token = await tokenWith('node_prefix "" { policy = "read" } service "mine" { policy = "read" }');
  const explained = async (id: string, as: string): Promise<string> => {
    const path = `/v1/explain/service/${Config.NodeName}/${id}`;
    return (await send({ method: "GET", path, token: as })).text.replaceAll(id, "ID");
  };
  expect(await explained("hidden", token)).toBe(await explained("absent", token));
  expect(await explained("hidden", manager)).toContain('"Source": "api"');
});

test("the metrics proxy does not accept a token in the query string", async () => {
  const path = `/v1/internal/ui/metrics-proxy/api/v1/query?token=${manager}`;
  expect((await send({ method: "GET", path, token: "" })).status).toBe(403);
  const other = "/v1/internal/ui/metrics-proxy/api/v1/query?token=of-the-metrics-server";
  expect((await send({ method: "GET", path: other, token: manager })).status).toBe(404);
});

test.each(["/v1/catalog/register", "/v1/coordinate/update"])(
  "100,000 nested brackets to %s give 400",
  async (path) => {
    const body = "[".repeat(100_000) + "]".repeat(100_000);
    expect((await send({ method: "PUT", path, token: manager, body })).status).toBe(400);
  },
);

/** Creates a token with these rules, and a function that revokes its permissions in one of two ways. */
async function revocable(Rules: string): Promise<{ token: string; revoke(how: string): Promise<unknown> }> {
  const Name = `revocable-${crypto.randomUUID()}`;
  const { ID } = (await manage("PUT", "/v1/acl/policy", { Name, Rules })) as { ID: string };
  const made = (await manage("PUT", "/v1/acl/token", { Policies: [{ ID }] })) as Record<string, string>;
  return {
    token: made["SecretID"] ?? "",
    revoke: (how) =>
      how === "is deleted"
        ? manage("DELETE", `/v1/acl/token/${made["AccessorID"]}`)
        : manage("PUT", `/v1/acl/policy/${ID}`, { Name, Rules: "" }),
  };
}

test.each(["is deleted", "loses the right"])("?cached shows nothing once the token %s", async (how) => {
  const { token, revoke } = await revocable(
    'node_prefix "" { policy = "read" } service "m-web" { policy = "read" }',
  );
  await manage("PUT", "/v1/catalog/register", {
    Node: "cached",
    Address: "192.0.2.2",
    Service: { Service: "m-web" },
  });
  const request = { method: "GET", path: "/v1/health/service/m-web?cached", token };
  expect((await send(request)).text).toContain("192.0.2.2");
  await revoke(how);
  const { status, text } = await send(request);
  expect([status, text.trim()]).toEqual(how === "is deleted" ? [403, "ACL not found"] : [200, "[]"]);
});

test.each([
  ["/v1/agent/monitor?loglevel=trace", "is deleted"],
  ["/v1/agent/monitor?loglevel=trace", "loses the right"],
  ["/v1/agent/metrics/stream", "is deleted"],
])("%s ends when the token %s", async (path, how) => {
  const { token, revoke } = await revocable('agent_prefix "" { policy = "read" }');
  const response = await fetch(agent.httpUrl + path, { headers: { "X-Consul-Token": token } });
  expect(response.status).toBe(200);
  await revoke(how);
  await send({ method: "GET", path: "/v1/kv/after-the-end", token: manager });
  expect(await response.text()).not.toContain("after-the-end");
});

test.each(["services", "checks", "members"])(
  "a filter reveals nothing of the agent's hidden %s",
  async (list) => {
    await manage("PUT", "/v1/agent/service/register", { Name: "hidden", Check: { TTL: "1h" } });
    const filter = list === "services" ? "ID == nothing" : "Name == nothing";
    const response = await fetch(`${agent.httpUrl}/v1/agent/${list}?filter=${encodeURIComponent(filter)}`, {
      headers: { "X-Consul-Token": await tokenFor(new Map()) },
    });
    expect(response.headers.get("X-Consul-Results-Filtered-By-ACLs")).toBe("true");
  },
);

test("registering a service on the agent cannot take over another service's check", async () => {
  await manage("PUT", "/v1/agent/service/register", {
    Name: "hidden",
    Check: { CheckID: "theirs", TTL: "1h" },
  });
  const token = await tokenWith('service "mine" { policy = "write" } # at the agent');
  const register = async (CheckID: string): Promise<number> => {
    const body = { Name: "mine", Check: { CheckID, TTL: "1h" } };
    return (await send({ method: "PUT", path: "/v1/agent/service/register", token, body })).status;
  };
  expect([await register("theirs"), await register("own"), await register("own")]).toEqual([403, 200, 200]);
});
