/** Runs `examples/application` with its policy, as `docs/build/application.md` shows both. */
import { expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/client.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";

const root = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const [source, policy] = ["examples/application/shop.ts", "examples/application/policy.hcl"];
const management = "3a5ebf6b-ca6f-1e4f-9f0d-f0a4c4b6e0c5";
const acl = `acl { enabled = true default_policy = "deny" tokens { initial_management = "${management}" agent = "${management}" } }`;

function startShop(address: string, token: string) {
  const child = spawn(process.execPath, [source], {
    cwd: root,
    env: { CONSUL_HTTP_ADDR: address, CONSUL_HTTP_TOKEN: token },
  });
  const exit = once(child, "close");
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += String(chunk)));
  return {
    prints: (text: string) =>
      until(`the shop prints "${text}"`, () => output.includes(text), { explain: () => output }),
    stop: async () => {
      child.kill("SIGTERM");
      return (await exit)[0] as unknown;
    },
    [Symbol.dispose]: () => void child.kill("SIGKILL"),
  };
}

test("the page shows the example's files", () => {
  const page = read("docs/build/application.md");
  for (const path of [source, policy]) expect(page).toContain(`\n${read(path)}\`\`\`\n`);
});

test("the application needs every rule of its policy and no other, also after a move and a takeover", async () => {
  await using agent = await startAgent(undefined, { extra: [`-hcl=${acl}`] });
  await using admin = new Consul({ address: agent.httpUrl, token: management });
  await until("the management token exists", () =>
    admin.get("/v1/acl/token/self", {}).then(
      () => true,
      () => false,
    ),
  );
  await admin.put("/v1/acl/policy", { body: { Name: "shop", Rules: read(policy) } });
  const token = await admin.put("/v1/acl/token", { body: { Policies: [{ Name: "shop" }] } });
  await admin.put("/v1/acl/record/{accessor}", { accessor: token.AccessorID });

  const servePrices = async (Node: string, price: string) => {
    const server = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response(price) });
    const Service = { Service: "prices", Port: server.port ?? 0 };
    await admin.put("/v1/catalog/register", { body: { Node, Address: "127.0.0.1", Service } });
    return server;
  };
  using _first = await servePrices("a", "3");
  await admin.kv.json().put("shop/config", { refreshMs: 100 });

  using leader = startShop(agent.httpUrl, token.SecretID);
  for (const text of ["leading", "refreshing every 100 ms", "tea costs 3"]) await leader.prints(text);
  using standby = startShop(agent.httpUrl, token.SecretID);
  await standby.prints("refreshing every 100 ms");
  expect(await admin.instances("shop")).toHaveLength(2);

  expect(await leader.stop()).toBe(0);
  await standby.prints("leading");
  using _second = await servePrices("b", "4");
  await admin.put("/v1/catalog/deregister", { body: { Node: "a" } });
  await standby.prints("tea costs 4");
  expect(await standby.stop()).toBe(0);

  const { Rules, Notes } = await admin.get("/v1/acl/record/{accessor}", {
    accessor: token.AccessorID,
    join: 2,
  });
  const rulesOf = (text: string): readonly string[] => (text.match(/^\w.*/gmu) ?? []).toSorted();
  expect(Notes?.filter(({ Allowed }) => !Allowed)).toEqual([]);
  expect(rulesOf(Rules.replace('session "n1"', 'session_prefix ""'))).toEqual(rulesOf(read(policy)));
}, 180_000);
