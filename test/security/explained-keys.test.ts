/** Compares `acl explain` with the agent's answer for each route that names keys, with tokens for parts of a prefix. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { keyEntries } from "../../src/wire/api/table.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

const manager = "5d2c0f1e-8f3b-4d3a-9a3e-2b8f5c1d7e61";
const session = "session=00000000-0000-4000-8000-000000000001";
const rule = (kind: string, name: string, level: string): string =>
  `${kind} "${name}" { policy = "${level}" }`;
const policies = [
  rule("key_prefix", "other/", "write"),
  rule("key", "q/", "write"),
  rule("key_prefix", "q/0", "write"),
  ...["read", "list", "write"].map((level) => rule("key_prefix", "q/", level)),
  `${rule("key_prefix", "q/", "write")} ${rule("key_prefix", "q/sub/", "deny")}`,
  `${rule("key_prefix", "q/", "list")} ${rule("key", "q/", "deny")}`,
];
const tokens = new Map<string, string>();
let agent: AgentProcess;

function send(method: string, path: string, { token = manager, body = "" } = {}): Promise<Response> {
  const headers = { "X-Consul-Token": token };
  return fetch(agent.httpUrl + path, { method, headers, body: body === "" ? null : body });
}

beforeAll(async () => {
  const acl = `acl { enabled = true, default_policy = "deny", enable_key_list_policy = true,
    tokens { initial_management = "${manager}", agent = "${manager}" } }`;
  agent = await startAgent([program], { extra: [`-hcl=${acl}`] });
  for (const [at, Rules] of policies.entries()) {
    const Name = `p${at}`;
    await send("PUT", "/v1/acl/policy", { body: JSON.stringify({ Name, Rules }) });
    const made = await send("PUT", "/v1/acl/token", { body: JSON.stringify({ Policies: [{ Name }] }) });
    tokens.set(Rules, ((await made.json()) as { readonly SecretID: string }).SecretID);
  }
});
afterAll(() => agent[Symbol.asyncDispose]());

/** Parameters without which a request fails before its permissions are checked. */
const samples: Readonly<Record<string, string>> = {
  "/v1/kv-history/revert": "version=1",
  "/v1/barrier/{key}": `${session}&count=1`,
  "/v1/queue/claim/{key}": session,
  "/v1/queue/ack/{key}": session,
  "/v1/queue/release/{key}": session,
  "/v1/queue/settings/{key}": "max-attempts=1",
};
const queries: Readonly<Record<string, readonly string[]>> = {
  path: [""],
  "?key": ["key=q/"],
  "?folder": ["folder=q/"],
  topics: ["topic=key:q/", "topic=kv:q/", "topic=folder:q/", "topic=locks", "topic=key:q/&topic=kv:q/sub/"],
};

const requests = keyEntries().flatMap(({ method, path, keys }) =>
  (queries[keys.in] ?? []).flatMap((query) =>
    ["", ...Object.keys(keys.extentWith ?? {})].map((flag) => {
      const key = flag === "next" ? `q/${"1".padStart(20, "0")}` : "q/";
      const search = [query, samples[path], flag].filter(Boolean).join("&");
      return [method, `${path.replace("{key}", key)}?${search}`] as const;
    }),
  ),
);

test.each(requests)("%s %s", async (method, path) => {
  for (const [rules, token] of tokens) {
    const question = new URLSearchParams({ method, path }).toString();
    const explanation = await send("GET", `/v1/acl/explain?${question}`, { token });
    const { Allowed, Rights } = (await explanation.json()) as {
      readonly Allowed: string;
      readonly Rights: readonly { readonly Right: string; readonly Allowed: string }[];
    };
    const answer = await send(method, path, { token });
    await answer.body?.cancel();

    // These leave out what the token may not read, instead of refusing it.
    const isFiltering = /^\/v1\/(?:stream|queue\/(?:status|dead))/u.test(path) && method === "GET";
    const isDenied = answer.status === 403;
    if (Allowed === "no" && !isDenied && isFiltering) {
      expect(Rights.filter((one) => one.Allowed !== "yes").map(({ Right }) => Right)).not.toContain(
        "key:list",
      );
    } else expect({ rules, isDenied }).toEqual({ rules, isDenied: Allowed === "no" });
    if (Allowed === "yes") {
      expect([rules, answer.headers.has("X-Consul-Results-Filtered-By-ACLs")]).toEqual([rules, false]);
    }
  }
});
