import { afterEach, expect, test } from "bun:test";
import { unknownToken, type Access } from "../../acl/access.ts";
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { ruleAuthorizer } from "../../acl/rules/authorizer.ts";
import { parseRules } from "../../acl/rules/parse.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";
import { CheckType } from "../../wire/definitions/check.ts";
import { ServiceConnect, ServiceDefinition } from "../../wire/definitions/service.ts";
import { addCheck, MemoryFiles, testAgent, type TestAgent } from "../testing/kit.ts";

const readsDb = 'service "db" { policy = "read" }';
const shown = { Status: "critical", Output: 'Aliased check "private" failing: secret' };
const hidden = {
  Status: "critical",
  Output: "Aliased check failing. Its output is hidden unless this check's token may read it.",
};

class FakeAccess implements Access {
  readonly settings = {
    datacenter: "dc1",
    primaryDatacenter: "dc1",
    nodeName: "n1",
    defaultPolicy: "deny",
    downPolicy: "deny",
    keyListPolicy: false,
    tokenReplication: false,
    ttlMs: { token: 0, policy: 0, role: 0 },
  } as const;
  /** By secret. */
  readonly rules = new Map([["", ""]]);
  /** If set, tokens resolve only after it. */
  servers: Promise<void> | undefined;
  #isRegistering = false;

  /** Allows everything until a registration ends. */
  async admit(registration: () => Promise<void>): Promise<void> {
    this.#isRegistering = true;
    await registration();
    this.#isRegistering = false;
  }

  authorizerNow(secret: string): Authorizer | undefined {
    return this.servers === undefined ? this.#resolve(secret) : undefined;
  }

  async authorizer(secret: string): Promise<Authorizer> {
    await this.servers;
    return this.#resolve(secret);
  }

  #resolve(secret: string): Authorizer {
    if (this.#isRegistering) return allowAll;
    const rules = this.rules.get(secret);
    if (rules === undefined) throw unknownToken();
    const policies = [{ id: "p", name: "p", rules: parseRules(rules) }];
    return ruleAuthorizer({ accessor: "a", policies, defaultPolicy: "deny", keyListPolicy: false });
  }
}

let world: TestAgent;
let access: FakeAccess;
let files: MemoryFiles;
afterEach(() => world.agent.stop());

function register(service: Partial<ServiceDefinition>, token = "", namespace = ""): Promise<void> {
  return access.admit(() =>
    world.agent.registrar.registerService(ServiceDefinition.make(service), {
      token,
      namespace,
      replaceExistingChecks: false,
    }),
  );
}

const db = {
  Name: "db",
  Checks: [CheckType.make({ CheckID: "c", Name: "private", TTL: 3_600e9, Status: "passing" })],
};
const web = { Name: "web", Checks: [CheckType.make({ CheckID: "a", AliasService: "db" })] };

async function start(rules: string | undefined): Promise<void> {
  access = new FakeAccess();
  if (rules !== undefined) access.rules.set("t", rules);
  files = new MemoryFiles();
  world = testAgent({ access, files });
  await world.agent.start();
  await register(db);
  await register(web, "t");
}

/** Fails a check, and returns an alias. */
async function fail(checkId = "c", aliasId = "a"): Promise<unknown> {
  world.agent.state.updateCheck(checkId, "critical", "secret");
  await world.clock.pass(1_000);
  return world.agent.state.check(aliasId);
}

test.each([
  ["may read the service", readsDb, shown],
  ["may not read the service", 'service "web" { policy = "write" } node "n1" { policy = "read" }', hidden],
  ["does not exist", undefined, hidden],
])("an alias follows the status with a token that %s", async (_, rules, expected) => {
  await start(rules);
  await world.clock.pass(1_000);
  expect(world.agent.state.check("a")?.Status).toBe("passing");
  expect(await fail()).toMatchObject(expected);
});

test.each([
  ['node "n1" { policy = "read" }', shown],
  [readsDb, hidden],
])("the output of a node's check needs node:read, given %s", async (rules, expected) => {
  await start(rules);
  await access.admit(() => addCheck(world, { CheckID: "n", Name: "private", TTL: 3_600e9 }));
  expect(await fail("n")).toMatchObject(expected);
});

test.each([
  [`namespace "team" { ${readsDb} }`, shown],
  [readsDb, hidden],
])("the permission is that of the alias's namespace, given %s", async (rules, expected) => {
  await start(rules);
  await register(db, "", "team");
  await register(web, "t", "team");
  expect(await fail(qualifiedId("team", "c"), qualifiedId("team", "a"))).toMatchObject(expected);
});

test("the catalog follows a change of the token's permissions within a minute", async () => {
  await start(readsDb);
  await fail();
  for (const [rules, expected] of [
    ["", hidden],
    [readsDb, shown],
  ] as const) {
    access.rules.set("t", rules);
    await world.clock.pass(61_000);
    expect(world.catalog.checks.get("a")).toMatchObject(expected);
  }
});

test("the status does not wait for the token, and the output does not flip while it is resolved again", async () => {
  await start(readsDb);
  await world.clock.pass(1_000);
  const servers = Promise.withResolvers<void>();
  access.servers = servers.promise;
  expect(await fail()).toMatchObject(hidden);

  servers.resolve();
  await world.clock.pass(1_000);
  expect(world.catalog.checks.get("a")).toMatchObject(shown);

  const again = Promise.withResolvers<void>();
  access.servers = again.promise;
  await world.clock.pass(61_000);
  expect(world.agent.state.check("a")).toMatchObject(shown);

  again.reject(new Error("no servers"));
  await world.clock.pass(1_000);
  expect(world.agent.state.check("a")).toMatchObject(hidden);
});

test("a restart keeps the token, and removes from the catalog an output that it may not read", async () => {
  await start(readsDb);
  await fail();
  const { catalog } = world;
  await world.agent.stop();

  access.rules.set("t", "").set("", readsDb);
  world = testAgent({ access, files, catalog });
  await world.agent.start();
  await world.clock.pass(10_000);
  await fail();
  expect(catalog.checks.get("a")).toMatchObject(hidden);
});

test("an alias without a token follows the default token", async () => {
  await start(readsDb);
  await register(web);
  expect(await fail()).toMatchObject(hidden);

  await world.agent.tokens.set("default", "t");
  await world.clock.pass(1_000);
  expect(world.agent.state.check("a")).toMatchObject(shown);
});

test("a sidecar_service shows the output of its own instance only", async () => {
  await start("");
  const Connect = ServiceConnect.make({ SidecarService: ServiceDefinition.make({}) });
  await register({ ...db, Connect }, "t");
  await register({ ...web, Connect }, "t");
  await access.admit(() => addCheck(world, { CheckID: "foreign", AliasService: "db" }, "web-sidecar-proxy"));

  expect(await fail("c", "service:db-sidecar-proxy:2")).toMatchObject(shown);
  expect(world.agent.state.check("foreign")).toMatchObject(hidden);
});
