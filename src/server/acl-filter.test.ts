import { expect, test } from "bun:test";
import { allowAll, type Authorizer } from "../acl/authorizer.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { AclFilter } from "./acl-filter.ts";
import { CheckedLists } from "./checked-lists.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { internalNodeDump, internalServiceDump } from "../wire/rpc/dump-methods.ts";
import type { RpcMethod } from "../wire/rpc/method.ts";
import * as methods from "../wire/rpc/methods.ts";
import { HealthCheck } from "../wire/structs/catalog.ts";
import { RulesWorld } from "./testing/rules.ts";
import { asSliced, completeWork, isSliced, startWork, filterSliced } from "../lib/async/sliced-work.ts";
import { compileSinglePassFilter } from "../wire/filter/request-filter.ts";
import { nodeRead } from "../wire/acl/row-checks.ts";
import { StateStore } from "../state/store/store.ts";

const Token = 'node "open" { policy = "read" } service "web" { policy = "read" }';

/**
 * The token sees `web` on `open`. The node `shut` and the service `db` are hidden, and contain `secret` in every field.
 */
async function worldWith(secret: string): Promise<RulesWorld> {
  const world = new RulesWorld();
  for (const Node of ["open", "shut"]) {
    for (const name of ["web", "db", "proxy"]) {
      const value = Node === "open" && name === "web" ? "public" : secret;
      const mesh = name === "proxy" ? { Kind: "connect-proxy", Port: 1 } : {};
      const Proxy = { ...NodeService.zero.Proxy, DestinationServiceName: name === "proxy" ? "web" : "" };
      await world.register({
        Node,
        NodeMeta: { k: Node === "open" ? "public" : secret },
        Service: NodeService.make({ ...mesh, Proxy, Service: name, Meta: { k: value }, Tags: [value] }),
        Checks: [HealthCheck.make({ CheckID: name, ServiceID: name, Notes: value })],
      });
    }
  }
  return world;
}

type Case = readonly [RpcMethod<never, unknown>, Readonly<Record<string, unknown>>];
const as = <Q, R>(method: RpcMethod<Q, R>, request: Partial<Q>): Case => [
  method as unknown as RpcMethod<never, unknown>,
  request,
];
const web = { ServiceName: "web" };
const NodeMetaFilters = { k: "guess" };
const tagged = { TagFilter: true, ServiceTags: ["guess"] };

const cases: readonly Case[] = [
  as(methods.catalogNodes, { Filter: "Meta.k == guess" }),
  as(methods.catalogNodes, { NodeMetaFilters }),
  as(methods.catalogServices, { Filter: "NodeMeta.k == guess" }),
  as(methods.catalogServices, { Filter: "ServiceMeta.k == guess" }),
  as(methods.catalogServices, { NodeMetaFilters }),
  as(methods.catalogServiceNodes, { ...web, Filter: "ServiceMeta.k == guess" }),
  as(methods.catalogNodeServices, { Node: "open", Filter: "Meta.k == guess" }),
  as(methods.catalogNodeServiceList, { Node: "open", Filter: "Meta.k == guess" }),
  ...[methods.catalogServiceNodes, methods.healthServiceNodes].flatMap((method) => [
    as<object, unknown>(method as never, { ...web, ...tagged }),
    as<object, unknown>(method as never, { ...web, NodeMetaFilters }),
    as<object, unknown>(method as never, { ...web, NodeMetaFilters, Connect: true }),
  ]),
  as(methods.healthServiceNodes, { ...web, Filter: "Service.Meta.k == guess" }),
  as(methods.healthServiceChecks, { ...web, Filter: "Notes == guess" }),
  as(methods.healthServiceChecks, { ...web, NodeMetaFilters }),
  as(methods.healthChecksInState, { State: "any", Filter: "Notes == guess" }),
  as(methods.healthChecksInState, { State: "any", NodeMetaFilters }),
  as(methods.healthNodeChecks, { Node: "open", Filter: "Notes == guess" }),
  as(internalNodeDump, { Filter: "Services.Meta.k == guess" }),
  as(internalServiceDump, { Filter: "Service.Meta.k == guess" }),
];

const [hit, miss] = await Promise.all([worldWith("guess"), worldWith("other")]);

function send({ server }: RulesWorld, [method, given]: Case, token = Token): Promise<unknown> {
  const request = { ...(method.request.zero as object), ...given, Datacenter: "dc1", Token: token };
  return server.call(method, request as never);
}

test.each(cases.map((one) => [one[0].name, JSON.stringify(one[1]), one] as const))(
  "%s %s reveals nothing of hidden rows",
  async (_name, _request, one) => {
    expect(await send(hit, one, "")).not.toEqual(await send(miss, one, ""));
    const reply = await send(hit, one);
    expect(reply).toEqual(await send(miss, one));
    expect(reply).toMatchObject({ ResultsFilteredByACLs: true });
  },
);

test("the service list can be filtered by tag without node permissions", async () => {
  const byTag = as(methods.catalogServices, { Filter: "public in ServiceTags" });
  expect(await send(hit, byTag, 'service_prefix "" { policy = "read" }')).toMatchObject({
    Services: { web: ["public"] },
  });
});

const allNodes = 'node_prefix "" { policy = "read" }';
const allServices = 'service_prefix "" { policy = "read" }';
const selecting = cases.filter(([, request]) => !("Filter" in request));

test.each(selecting.map((one) => [one[0].name, JSON.stringify(one[1]), one] as const))(
  "%s %s reports hidden rows unless the token may read all",
  async (_name, _request, one) => {
    const readsAll = `${allNodes} ${allServices}`;
    const butOne = [`${readsAll} node "shut" { policy = "deny" }`, allServices];
    if (one[0] !== methods.catalogNodes) {
      butOne.push(`${readsAll} service "web" { policy = "deny" }`, allNodes);
    }
    for (const world of [hit, miss]) {
      expect(await send(world, one, readsAll)).toEqual(await send(world, one, ""));
      // A Connect query for a denied service is empty, whatever it selects.
      for (const token of "Connect" in one[1] ? butOne.slice(0, 2) : butOne) {
        expect(await send(world, one, token)).toMatchObject({ ResultsFilteredByACLs: true });
      }
    }
  },
);

test("a consistent list of services does not select by nodes that the token has lost meanwhile", async () => {
  const world = await worldWith("guess");
  const readsAll = `${allNodes} ${allServices}`;
  const verifyLeader = world.consensus.verifyLeader.bind(world.consensus);
  world.consensus.verifyLeader = () => {
    world.updatedTokens.set(readsAll, allServices);
    return verifyLeader();
  };
  const consistent = as(methods.catalogServices, { NodeMetaFilters, RequireConsistent: true });
  expect(await send(world, consistent, readsAll)).toEqual(
    expect.objectContaining({ Services: {}, ResultsFilteredByACLs: true }),
  );
});

const stepRows = 512;
const limited = { ...allowAll, isUnlimited: false };

test.each([-1, 700])("readers with one authorizer share the check of a list; hidden row: %d", (hidden) => {
  const all = Array.from({ length: 3 * stepRows }, (_, at) => at);
  const scope = new StateStore();
  let checkCount = 0;
  const may = (authorizer: Authorizer, row: number): boolean =>
    (checkCount += 1) > 0 && authorizer === limited && row !== hidden;
  const filters = [limited, limited, { ...limited }].map(
    (authorizer) => new AclFilter({ authorizer, scope }),
  );
  const [first, second, other] = filters
    .map((one) => startWork(one.rows(all, { may })))
    .map((work) => completeWork(work));
  expect(first).toEqual(all.filter((row) => row !== hidden));
  expect(second).toBe(first);
  expect(other).toEqual([]);
  expect(checkCount).toBe(2 * all.length);
  expect(filters.map((one) => one.markFiltered(methods.kvsGet.reply.zero).ResultsFilteredByACLs)).toEqual([
    hidden >= 0,
    hidden >= 0,
    true,
  ]);
});

test.each([
  ["Notes == a", 0],
  ['Notes matches "a+"', 4],
])("the filter %s pauses %d times in three rows", (text, pauses) => {
  const filter = compileSinglePassFilter(text, HealthCheck, { clock: new ManualClock(), tokenNamespace: "" });
  const rows = Array.from({ length: 3 }, () => HealthCheck.zero);
  const work = new AclFilter({ authorizer: allowAll }).rows(rows, { may: () => true, filter });
  expect([...asSliced(work)]).toHaveLength(pauses);
});

test.each([
  { hidden: -1, isFiltered: false },
  { hidden: 2 * stepRows, isFiltered: true },
  // Only the list without selectors has this row.
  { hidden: 3 * stepRows, isFiltered: true },
])("a long list is checked in slices; hidden row: $hidden", ({ hidden, isFiltered }) => {
  const wider = Array.from({ length: 3 * stepRows + 1 }, (_, at) => at);
  const all = wider.slice(0, 2 * stepRows + 1);
  const aclFilter = new AclFilter({ authorizer: { ...allowAll, isUnlimited: false }, secret: "s" });
  const may = (_: unknown, row: number): boolean => row !== hidden;
  const filtered: number[] = [];
  const filter = (row: number): boolean => filtered.push(row) > 0 && row % 2 === 0;
  const work = startWork(aclFilter.rows(all, { may, filter, unselected: () => wider }));
  const rows = completeWork(work);
  expect(filtered).toEqual(all.filter((row) => row !== hidden));
  expect(rows).toEqual(filtered.filter((row) => row % 2 === 0));
  expect(isSliced(work)).toBe(true);
  expect(aclFilter.markFiltered(methods.kvsGet.reply.zero).ResultsFilteredByACLs).toBe(isFiltered);
  // Readers of the same list share its rendering.
  expect(completeWork(aclFilter.rows(all, { may })) === all).toBe(!all.includes(hidden));
});

test("only a token that is being recorded has the rows checked that it may all read", () => {
  const reads = [limited, { ...limited, probe: limited }].map((authorizer) => {
    let isRead = false;
    const unselected = (): number[] => [Number((isRead = true))];
    completeWork(new AclFilter({ authorizer }).rows([], { may: () => true, checks: nodeRead, unselected }));
    return isRead;
  });
  expect(reads).toEqual([false, true]);
});

test("pinned permissions outlast a change of the caller's", () => {
  const caller = { authorizer: allowAll };
  const [pinned, following] = [new AclFilter(caller), new AclFilter(caller)];
  pinned.pinPermissions();
  caller.authorizer = { ...allowAll, isUnlimited: false };
  expect([pinned, following].map((one) => one.keeps(1, () => false))).toEqual([true, false]);
});

const listIn = ({ retention }: StateStore) => ({
  lists: new CheckedLists(retention),
  key: "a",
  keyOf: String,
});
const hundred = Array.from({ length: 100 }, (_, at) => at);

test("a followed list that becomes short releases its deleted rows", () => {
  const scope = new StateStore();
  const list = listIn(scope);
  for (const all of [hundred, []]) {
    completeWork(new AclFilter({ authorizer: limited, scope }).rows(all, { may: () => true, list }));
  }
  expect(scope.retention.bytes).toBe(0);
});

test("a followed map has its new values, and only new names are checked", () => {
  const scope = new StateStore();
  let checkCount = 0;
  const may = (_: Authorizer, name: string) => (checkCount += 1) > 0 && name === "7";
  const list = listIn(scope);
  for (const value of ["old", "new"]) {
    const rows = Object.fromEntries(hundred.map((at) => [at, value]));
    const work = new AclFilter({ authorizer: limited, scope }).map(rows, { may, list });
    expect(completeWork(work)).toEqual({ 7: value });
  }
  expect(checkCount).toBe(hundred.length);
});

test("filters without a text share no result, and one with a text needs no store", () => {
  const aclFilter = new AclFilter({ authorizer: allowAll, scope: new StateStore() });
  for (const wanted of [1, 2]) {
    expect(
      completeWork(aclFilter.rows<number>(hundred, { may: () => true, filter: (row) => row === wanted })),
    ).toEqual([wanted]);
  }
  const filter = Object.assign((row: number) => row === 3, { text: "three" });
  expect(
    completeWork(new AclFilter({ authorizer: allowAll }).rows(hundred, { may: () => true, filter })),
  ).toEqual([3]);
});

test("an unlimited caller's map is filtered", () => {
  const work = new AclFilter({ authorizer: allowAll }).map<number>(
    { a: 1, b: 2 },
    { may: () => true, filter: (row) => row === 2 },
  );
  expect(completeWork(work)).toEqual({ b: 2 });
});

test("a followed list is checked also if it arrives in slices", () => {
  const scope = new StateStore();
  const found = filterSliced(hundred, () => true);
  const work = new AclFilter({ authorizer: limited, scope }).rows<number>(found, {
    may: (_, row) => row === 7,
    list: listIn(scope),
  });
  expect(completeWork(work)).toEqual([7]);
});

test("an anonymous caller does not learn of hidden rows, also with pinned permissions", () => {
  const aclFilter = new AclFilter({ authorizer: limited, secret: "" });
  aclFilter.pinPermissions();
  aclFilter.recordHidden();
  expect(aclFilter.markFiltered(methods.kvsGet.reply.zero).ResultsFilteredByACLs).toBe(false);
});

test("a check pauses once between two slices, and the copy without hidden rows is not retained", () => {
  const all = Array.from({ length: stepRows + 1 }, (_, at) => at);
  const selection = { may: (_: Authorizer, row: number): boolean => row > 0 };
  expect([...asSliced(new AclFilter({ authorizer: limited }).rows(all, selection))]).toHaveLength(1);
  const aclFilter = new AclFilter({ authorizer: limited, scope: new StateStore() });
  expect(completeWork(aclFilter.rows(all, selection))).not.toBe(completeWork(aclFilter.rows(all, selection)));
});
