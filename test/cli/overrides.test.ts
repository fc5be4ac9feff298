/** Drains and reweights through the CLI and the client library, against a real agent with ACLs. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { runFake, type FakeOutcome } from "../../src/cli/testing/fake-host.ts";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/consul.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";

const root = "7c1d0a52-0000-4000-8000-000000000001";
const oncall = "7c1d0a52-0000-4000-8000-000000000002";
let agent: AgentProcess;
let consul: Consul;

beforeAll(async () => {
  const tokens = `tokens { initial_management = "${root}" agent = "${root}" }`;
  agent = await startAgent(undefined, {
    extra: [`-hcl=acl { enabled = true default_policy = "deny" ${tokens} }`],
  });
  consul = new Consul({ address: agent.httpUrl, token: root });
  await until("the server is registered", async () => (await consul.instances("consul")).length > 0);
  const body = { SecretID: oncall, Description: "oncall", Policies: [{ Name: "global-management" }] };
  await consul.put("/v1/acl/token", { body });
});

afterAll(async () => {
  await consul.close();
  await agent[Symbol.asyncDispose]();
});

function run(line: string): Promise<FakeOutcome> {
  return runFake(line.split(" "), {
    isTerminal: true,
    env: { CONSUL_HTTP_TOKEN: oncall },
    respond: async ({ method, target }) => {
      const reply = await fetch(agent.httpUrl + target, { method, headers: { "X-Consul-Token": oncall } });
      const headers = [...reply.headers].filter(([name]) => name.startsWith("x-"));
      return { status: reply.status, headers: Object.fromEntries(headers), body: await reply.text() };
    },
  });
}

/** Returns both streams, with `T` for each time and single spaces between columns. */
async function output(line: string, exit = 0): Promise<string> {
  const outcome = await run(line);
  expect(outcome.exit, outcome.stderr).toBe(exit);
  return (outcome.stdout + outcome.stderr).replaceAll(/\d{4}-[\d-]+T[\d:.]+Z/gu, "T").replaceAll(/ +/gu, " ");
}

/** Registers `NAME-1` on `NAME-host1`, and `NAME-2` on `NAME-host2`. */
async function register(name: string, namespace?: string): Promise<void> {
  for (const at of [1, 2]) {
    const Service = { ID: `${name}-${at}`, Service: name, Port: at };
    const body = { Node: `${name}-host${at}`, Address: "127.0.0.1", Service };
    await consul.put("/v1/catalog/register", { body }, { namespace });
  }
}

test("every view shows who set a drain and a weight, when and why", async () => {
  await register("web");
  const one = "-node=web-host1 -id=web-1";
  expect(await output(`services drain ${one} -reason=disk -for=1h`)).toBe(
    "Drained web-1 on web-host1 until T\n",
  );
  await output("services weight -name=web -filter=Service.Port==1 -weight=5 -reason=canary");
  expect(await output("services overrides -name=web")).toBe(`Node ID Service Override By Since Until Reason
web-host1 web-1 web drain oncall T T disk
web-host1 web-1 web weight 5 (registered 1) oncall T - canary
`);
  for (const line of ["health service web", "health service -detailed web", `services explain ${one}`])
    expect(await output(line)).toMatch(
      /drained by oncall at T until T: disk.*weight 5 set by oncall at T: canary/su,
    );
  for (const line of ["health service web", "health service -detailed web"])
    expect((await output(line)).match(/disk/gu)).toHaveLength(1);
  const Drain = { Author: "oncall", Reason: "disk", Time: "T", ExpiresAt: "T" };
  for (const line of ["health service -format=json web", "services overrides -format=json -name=web"])
    expect((JSON.parse(await output(line)) as unknown[])[0]).toMatchObject({ Drain, Weight: { Value: 5 } });
  expect(await output("activity web-1")).toMatch(
    /web-1 on web-host1 weight oncall 5: canary.* drain oncall disk/su,
  );
  expect(await output("services drain -name=web", 1)).toContain("Add -force");
  expect(await output("services drain -name=web -filter=Service.Port==9", 1)).toContain("-filter matches no");

  await consul.put("/v1/catalog/deregister", { body: { Node: "web-host1", ServiceID: "web-1" } });
  expect(await output("services overrides -name=web")).toContain("drain (absent)");
  expect(await output(`services explain ${one}`)).toContain("In catalog: no\nOverride: drained");
  await output(`services undrain ${one}`);
  await output("services weight -name=web -reset");
  expect(await output("services overrides -name=web")).toBe("No overrides found.\n");
});

test("names inherited overrides, and those that remain", async () => {
  await register("api");
  const Proxy = { DestinationServiceName: "api", DestinationServiceID: "api-1" };
  const Service = { Kind: "connect-proxy", Service: "proxy", Port: 9, Proxy } as const;
  await consul.put("/v1/catalog/register", { body: { Node: "api-host1", Address: "127.0.0.1", Service } });
  await output("services drain -node=api-host1 -id=api-1");
  await output("services drain -node=api-host1 -all -force -reason=kernel");
  await output("services weight -node=api-host1 -all -weight=2");
  for (const line of ["health service proxy", "services explain -node=API-host1 -id=proxy"])
    expect(await output(line)).toMatch(/destination drained by oncall.*node weight 2 set/su);
  expect(await output("activity -kind=node api-host1")).toContain("node api-host1 drain oncall kernel");
  expect(await output("services undrain -name=api")).toContain("The drain of node api-host1 remains");
  expect(await output("services undrain -node=api-host1 -all")).toBe("Ended the drain of node api-host1\n");
  expect(await output("services undrain -name=api")).toStartWith("Nothing changed");
});

test.each(["drain", "undrain"])("services %s fails for a misspelled name", async (verb) => {
  await register("search");
  for (const [flags, meant] of [
    ["-name=saerch", "search"],
    ["-node=serch-host1 -all", "search-host1"],
    ["-node=search-host1 -id=search", "search-1"],
  ])
    expect(await output(`services ${verb} ${flags}`, 1)).toEndWith(`Did you mean "${meant}"?\n`);
});

test("maint neither lists nor ends a drain", async () => {
  await consul.put("/v1/agent/service/register", { body: { Name: "local" } });
  await until("it is in the catalog", async () => (await consul.instances("local")).length > 0);
  await output("services drain -name=local -force");
  expect(await run("maint -format=json")).toMatchObject({ stdout: "[]\n" });
  expect(await output("maint -disable -service=local")).toContain('"local" is drained');
});

test("the client library drains and reweights in a namespace", async () => {
  await consul.put("/v1/namespace", { body: { Name: "team" } });
  await register("db", "team");
  await using team = new Consul({ address: agent.httpUrl, token: root, namespace: "team" });
  const { overrides } = team;
  const one = { node: "db-host1", id: "db-1" };
  const node = { node: "db-host2", all: true } as const;
  const [row] = await overrides.drain(one, { reason: "deploy", durationMs: 3_600_000 });
  expect(Date.parse(row?.Drain?.ExpiresAt ?? "") - Date.parse(row?.Drain?.Time ?? "")).toBe(3_600_000);
  await overrides.setWeight(node, 7);
  expect(await team.instances("db")).toMatchObject([{ id: "db-2", weight: 7 }]);
  expect(await overrides.list(one)).toMatchObject([{ Drain: { Reason: "deploy" } }]);
  expect(await output("services overrides -namespace=*")).toContain("\nteam db-host1 db-1 db drain");
  expect(await output("services drain -namespace=team -name=web", 1)).toContain('"team" has no service');
  expect(await rejection(overrides.drain(node))).toThrow("Last passing instance");
  expect(await rejection(consul.overrides.drain(one))).toThrow("Nothing to override");
  expect(await rejection(overrides.drain({ service: "db", id: "" }))).toThrow(TypeError);
  expect(await rejection(overrides.drain(one, { durationMs: 0 }))).toThrow(TypeError);
  await overrides.drain({ service: "db" }, { force: true });
  expect(await overrides.undrain({ service: "db" })).toHaveLength(2);
  await overrides.resetWeight(node);
  expect(await team.instances("db")).toMatchObject([{ weight: 1 }, { weight: 1 }]);
  for (const instance of await team.instances("db")) {
    expect(await overrides.drain(instance)).toMatchObject([{ ServiceID: instance.id }]);
    expect(await overrides.list(instance)).toHaveLength(1);
    await overrides.undrain(instance);
  }
});

test("the client library does not take Consul's empty 404 for success", async () => {
  await using older = new Consul({
    address: agent.httpUrl,
    fetch: async () => new Response(null, { status: 404 }),
  });
  expect(await rejection(older.overrides.drain({ service: "db" }))).toThrow("must run Proconsul");
});
