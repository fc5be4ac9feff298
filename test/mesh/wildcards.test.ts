/** The commands' checks of wildcards in intentions and terminating gateways, at an agent with ACLs. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { join } from "node:path";
import { intentions, rootToken, World, type Files, type Token } from "../config-sync/world.ts";

setDefaultTimeout(120_000);
const world = new World();
/** A client agent without `default_intention_policy`, so that the ACLs' default of deny applies. */
let denyingUrl = "";

const health = { Action: "allow", HTTP: { PathExact: "/health" } };
const rest = { Action: "deny", HTTP: { PathPrefix: "/" } };
const admin = { Action: "deny", HTTP: { PathPrefix: "/admin" } };
const fromWeb = (name: string, ...Permissions: readonly object[]): object =>
  intentions(name, { Name: "web", Permissions });
const closed = intentions("*", { Name: "*", Action: "deny" });
const remedy = '{"Action": "deny", "HTTP": {"PathPrefix": "/"}}';

beforeAll(async () => {
  const server = world.startAgent(
    "server",
    1,
    "-server",
    "-bootstrap",
    '-hcl=default_intention_policy = "allow"',
  );
  denyingUrl = world.startAgent("client", 2, `-retry-join=${server.address}`).url;
  for (const url of [denyingUrl, server.url]) {
    world.url = url;
    await world.untilAnswers("GET acl/token/self");
  }
  await world.call("PUT config", { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } });
  await world.call("PUT config", closed);
});
afterAll(() => world[Symbol.asyncDispose]());

function write(entry: object, token = rootToken, url = world.url): ReturnType<World["run"]> {
  const file = join(world.folder({ "entry.json": entry }), "entry.json");
  return world.run(`config write ${file}`, { env: { CONSUL_HTTP_ADDR: url, CONSUL_HTTP_TOKEN: token } });
}

const written = (name: string): object => ({ exit: 0, text: `Config entry written: ${name}\n` });

test("config write refuses permissions that restrict nothing, and warns of those that lift a denial", async () => {
  const refused = await write(fromWeb("a", health));
  expect(refused).toEqual({ exit: 1, text: expect.stringContaining("web => a overrides the denial * => *") });
  expect(refused.text).toContain(remedy);
  expect(await world.call<unknown>("GET config/service-intentions")).toMatchObject([{ Name: "*" }]);

  expect(await write(fromWeb("a", admin))).toEqual({
    exit: 0,
    text: expect.stringMatching(/Warning: web => a /u),
  });
  expect(await write(fromWeb("a", health, rest))).toMatchObject(written("service-intentions/a"));
});

test("the agent reports an entry that cannot be decoded", async () => {
  expect((await write({ ...fromWeb("a", health), Typo: 1 })).text).toContain('invalid config key "Typo"');
});

test("an intention is written under default deny, and with a warning by a token that cannot read the default", async () => {
  const rules = 'service "b" { policy = "read" intentions = "write" }';
  const [blind, seeing] = [
    await world.tokenWith("blind", rules),
    await world.tokenWith("seeing", `${rules} agent_prefix "" { policy = "read" }`),
  ];
  expect((await write(fromWeb("b", health), seeing.SecretID)).exit).toBe(1);
  expect(await write(fromWeb("b", health), blind.SecretID)).toEqual({
    exit: 0,
    text: expect.stringMatching(/Warning: web => b .*agent:read/u),
  });
  expect(await write(fromWeb("b", health), rootToken, denyingUrl)).toMatchObject(
    written("service-intentions/b"),
  );
  await world.call("DELETE config/service-intentions/b");
});

test("a stored intention is named by operator security and by a write of the denial", async () => {
  await world.call("PUT config", fromWeb("c", health));
  expect((await world.run("operator security")).text).toMatch(
    /^warning +L7 intentions +web => c overrides/mu,
  );
  const env = { CONSUL_HTTP_ADDR: denyingUrl, CONSUL_HTTP_TOKEN: rootToken };
  expect((await world.run("operator security", { env })).text).not.toContain("intentions");
  expect(await write(closed)).toEqual({ exit: 0, text: expect.stringContaining("Warning: web => c ") });
  await world.call("DELETE config/service-intentions/c");
  expect((await world.run("operator security")).text).not.toContain("intentions");
});

test("an intention is checked against the wildcards of its namespace, which may be the token's", async () => {
  await world.call("PUT namespace", { Name: "shop" });
  const inShop = { ...fromWeb("d", health), Namespace: "shop" };
  expect(await write(inShop)).toMatchObject(written("service-intentions/d"));
  await world.call("PUT config?ns=shop", closed);
  const text = expect.stringContaining("shop/web => shop/d overrides the denial shop/* => shop/*");
  expect(await write(inShop)).toEqual({ exit: 1, text });
  expect((await world.run("operator security")).text).toEqual(text);

  const agents = await world.call("PUT acl/policy", {
    Name: "agents",
    Rules: 'agent_prefix "" { policy = "read" }',
  });
  await world.call("PUT namespace/shop", { ACLs: { PolicyDefaults: [{ ID: agents["ID"] }] } });
  const token = await world.call<Token>("PUT acl/token?ns=shop", {
    Policies: [{ Name: "namespace-management" }],
  });
  expect(await write(fromWeb("d", health), token.SecretID)).toEqual({ exit: 1, text });
  await world.call("DELETE config/service-intentions/d?ns=shop");
});

const gateway = (...names: readonly string[]): object => ({
  Kind: "terminating-gateway",
  Name: "out",
  Services: names.map((Name) => ({ Name })),
});

test("config write names the services with sidecars that a terminating gateway's wildcard covers", async () => {
  const register = (Service: object): Promise<unknown> =>
    world.call("PUT catalog/register", { Node: "n", Address: "127.0.0.1", Service });
  await register({ Service: "external" });
  expect(await write(gateway("*"))).toMatchObject(written("terminating-gateway/out"));

  await register({ Service: "ledger" });
  for (const name of ["ledger", "absent"]) {
    const Proxy = { DestinationServiceName: name };
    await register({ Service: `${name}-proxy`, Kind: "connect-proxy", Port: 1, Proxy });
  }
  expect(await write(gateway("*"))).toEqual({
    exit: 0,
    text: expect.stringContaining("their calls: ledger. "),
  });
  for (const entry of [gateway("*", "Ledger"), gateway("external")]) {
    expect(await write(entry)).toMatchObject(written("terminating-gateway/out"));
  }
});

test("a plan is checked as a whole, and fails only for a new or changed intention", async () => {
  const plan = (files: Files): ReturnType<World["sync"]> =>
    world.sync(files, "team", "-dry-run -kind=config");
  const warned = (text: string): object => ({
    exit: 0,
    text: expect.stringContaining(`Warning: config/${text}`),
  });
  const open = { "config/e.json": fromWeb("e", health) };
  expect(await plan(open)).toEqual({
    exit: 1,
    text: expect.stringMatching(/config\/e\.json.* web => e overrides/u),
  });
  expect(await plan({ "config/e.json": fromWeb("e", admin) })).toMatchObject(warned("e.json: web => e "));
  const allowAll = intentions("*", { Name: "*", Action: "allow" });
  for (const files of [
    { ...open, "config/all.json": allowAll },
    { "config/e.json": fromWeb("e", health, rest) },
  ]) {
    expect(await plan(files)).toEqual({ exit: 0, text: expect.not.stringContaining("Warning") });
  }

  await world.call("PUT config", open["config/e.json"]);
  expect(await plan(open)).toMatchObject(warned("e.json: web => e "));
  expect(await plan({ "config/all.json": closed })).toMatchObject(warned("all.json: web => e "));
  expect((await plan({ "config/e.json": fromWeb("e", health, health) })).exit).toBe(1);
  expect(await plan({ "config/out.json": gateway("*") })).toMatchObject(warned('out.json: "*" also covers'));
});

test("a lookup of mesh endpoints by tag keeps the terminating gateways", async () => {
  await world.call("PUT config", gateway("tagged"));
  const Service = { Service: "out", Kind: "terminating-gateway", Port: 1 };
  await world.call("PUT catalog/register", { Node: "n", Address: "127.0.0.1", Service });
  for (const query of ["", "&index=1", "&cached"]) {
    expect(await world.call<unknown>(`GET health/connect/tagged?tag=a${query}`)).toMatchObject([{ Service }]);
  }
});
