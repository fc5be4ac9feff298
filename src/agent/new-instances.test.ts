import { expect, test } from "bun:test";
import { unknownToken } from "../acl/access.ts";
import { allowAll } from "../acl/authorizer.ts";
import { mayOnly, testAccess } from "../acl/testing/kit.ts";
import * as codes from "../domain/errors/codes.ts";
import { CheckType } from "../wire/definitions/check.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { PermissionDeniedError, RpcError, type RpcMethod } from "../wire/rpc/method.ts";
import { HealthCheck, type RegisterRequest } from "../wire/structs/catalog.ts";
import { FakeCatalog, testAgent } from "./testing/kit.ts";

/** Accepts only the valid tokens, and records the checks with which each instance first appears. */
class GuardedCatalog extends FakeCatalog {
  readonly valid = new Set(["node", "web", "other"]);
  readonly ended = new Set(["ended"]);
  readonly arrivals: string[][] = [];

  override call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    if (method.name !== "Catalog.Register") return super.call(method, request);
    const { Token, Service, Check } = request as RegisterRequest;
    const isNew = !this.services.has("web");
    if (isNew && Service === null && Check !== null) {
      return Promise.reject(new RpcError(codes.unknownService.text));
    }
    if (this.ended.has(Token)) return Promise.reject(unknownToken());
    if (!this.valid.has(Token)) return Promise.reject(new PermissionDeniedError());
    const reply = super.call(method, request);
    if (isNew && Service !== null) this.arrivals.push([...this.checks.keys()].toSorted());
    return reply;
  }
}

const checkOf = (CheckID: string): CheckType =>
  CheckType.make({ CheckID, Name: CheckID, TTL: 3_600e9, Status: "passing" });

/** Starts an agent with the service `web` and its separate checks. `tokens` has the token of each by its ID. */
async function start({ web, ...tokens }: Record<string, string>, catalog = new GuardedCatalog()) {
  const access = testAccess((token) => {
    if (catalog.ended.has(token)) throw unknownToken();
    return catalog.valid.has(token) ? allowAll : mayOnly(() => false);
  });
  const service = {
    Name: "web",
    Port: 80,
    Token: web ?? "",
    Weights: { Passing: 1, Warning: 1 },
    Checks: [],
  };
  const checks = Object.entries(tokens).map(([ID, Token]) => ({
    ID,
    Name: ID,
    ServiceID: "web",
    Token,
    TTL: 3_600e9,
    Status: "passing",
  }));
  const { agent, clock } = testAgent({
    catalog,
    access,
    settings: { definitions: { services: [service], checks } },
  });
  await agent.tokens.set("agent", "node");
  await agent.start();
  await clock.pass(5_000);

  const fail = async (id: string): Promise<void> => {
    await agent.registrar.reportTtl(id, { status: "critical", output: "", token: "node" });
    await agent.synced();
  };
  return { agent, clock, catalog, fail, [Symbol.asyncDispose]: () => agent.stop() };
}

test("a check without a token arrives with its service, and fails with that service's token", async () => {
  await using world = await start({ web: "web", a: "" });
  expect(world.catalog.arrivals).toEqual([["a"]]);
  await world.fail("a");
  expect(world.catalog.checks.get("a")?.Status).toBe("critical");
  expect(world.agent.state.syncErrorOf("web")).toBe("");
});

test("checks with other valid tokens arrive with their service", async () => {
  await using world = await start({ web: "web", a: "other", b: "web" });
  expect(world.catalog.arrivals).toEqual([["a", "b"]]);
});

test("a check with a valid token still registers a service whose token is refused", async () => {
  await using world = await start({ web: "bad", a: "other" });
  expect(world.catalog.arrivals).toEqual([["a"]]);
});

test("a check whose token has ended arrives with its service, and fails with that service's token", async () => {
  await using world = await start({ web: "web", a: "ended", b: "other" });
  expect(world.catalog.arrivals).toEqual([["a", "b"]]);
  await world.fail("a");
  expect(world.catalog.checks.get("a")?.Status).toBe("critical");
  expect(world.agent.state.checks.get("a")).toMatchObject({ token: "ended", syncError: undefined });
});

test("a check whose token ends later keeps its listed instance up to date", async () => {
  await using world = await start({ web: "web", a: "other" });
  world.catalog.ended.add("other");
  await world.fail("a");
  expect(world.catalog.checks.get("a")?.Status).toBe("critical");
  expect(world.agent.state.checks.get("a")?.syncError).toBeUndefined();
});

test.each(["bad", "ended", ""])(
  "a check whose token has ended never takes the agent's, if its service has the token %p",
  async (web) => {
    await using world = await start({ web, a: "ended", b: "other" });
    await world.fail("a");
    await world.clock.pass(150_000);
    expect(world.catalog.arrivals).toEqual([]);
  },
);

test.each([
  { web: "web", a: "bad", b: "web", c: "other" },
  { web: "bad", a: "", b: "other", c: "other" },
])("with the tokens %j, a new instance waits until the refused one works", async (tokens) => {
  await using world = await start(tokens);
  const { agent, catalog, clock } = world;
  await world.fail("b");
  await clock.pass(150_000);
  expect(catalog.arrivals).toEqual([]);
  expect(agent.state.syncErrorOf("web")).toMatch(/^Permission denied.*waits for its check "a"/u);

  catalog.valid.add("bad");
  await clock.pass(150_000);
  expect(catalog.arrivals).toEqual([["a", "b", "c"]]);
  expect(agent.state.syncErrorOf("web")).toBe("");
});

test.each(["registered again", "removed"])(
  "the instance follows at once if its check is %s",
  async (repair) => {
    await using world = await start({ web: "web", a: "bad", b: "web" });
    const { registrar } = world.agent;
    if (repair === "removed") await registrar.deregisterCheck("a", "web");
    else await registrar.registerCheck({ type: checkOf("a"), serviceId: "web", token: "other" });
    await world.agent.synced();
    expect(world.catalog.arrivals).toEqual([repair === "removed" ? ["b"] : ["a", "b"]]);
  },
);

test("an instance that the catalog has stays and is updated, although a check is refused", async () => {
  const catalog = new GuardedCatalog();
  catalog.services.set("web", NodeService.make({ ID: "web", Service: "web", Port: 1 }));
  catalog.checks.set("a", HealthCheck.make({ CheckID: "a", ServiceID: "web", Status: "warning" }));
  await using world = await start({ web: "web", a: "bad" }, catalog);
  await world.fail("a");
  expect(catalog.services.get("web")?.Port).toBe(80);
  // A check whose own token still exists never borrows that of its service.
  expect(catalog.checks.get("a")?.Status).toBe("warning");
});
