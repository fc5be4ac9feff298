import { expect, test } from "bun:test";
import { sizeLimits } from "../../domain/size-limits.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { preparedQueryList, preparedQuerySet } from "../../state/queries/prepared-queries.ts";
import * as methods from "../../wire/rpc/prepared-query-methods.ts";
import {
  PreparedQuery,
  PreparedQueryExecuteRequest,
  PreparedQueryRequest,
  ServiceQuery,
} from "../../wire/structs/prepared-query.ts";
import { RulesWorld } from "../testing/rules.ts";

const ID = "11111111-2222-4333-8444-000000000001";
const target = { Peer: "", Datacenter: "", Namespace: "default", Partition: "" };

function template({ Name = "q", Regexp = "", Service = "web", targets = 0, datacenters = 0 }): PreparedQuery {
  const Failover = {
    NearestN: 0,
    Targets: Array.from({ length: targets }, () => target),
    Datacenters: Array.from({ length: datacenters }, () => "dc2"),
  };
  const Template = { Type: "name_prefix_match", Regexp, RemoveEmptyTags: false };
  return PreparedQuery.make({ Name, Template, Service: ServiceQuery.make({ Service, Failover }) });
}

async function leader() {
  const { server, store } = new RulesWorld();
  await settled();
  const apply = (Op: string, Query: PreparedQuery) =>
    server.call(methods.preparedQueryApply, PreparedQueryRequest.make({ Op, Query }));
  const execute = (QueryIDOrName: string) =>
    server.call(methods.preparedQueryExecute, PreparedQueryExecuteRequest.make({ QueryIDOrName }));
  return { store, apply, execute };
}

const oversized: [field: string, grown: (extra: number) => PreparedQuery][] = [
  ["Name may have at most 512", (extra) => template({ Name: "a".repeat(513 + extra) })],
  [
    "expressions in a query template may have at most 4096",
    (extra) => template({ Service: "${1}".repeat(1_025 + extra) }),
  ],
  ["Failover may have at most 256", (extra) => template({ targets: 257 + extra })],
  ["Failover may have at most 256", (extra) => template({ datacenters: 257 + extra })],
  ["Regexp, times", (extra) => template({ Regexp: "(a*)".repeat(240 + extra) })],
  ["Regexp, times", (extra) => template({ Name: "a".repeat(512), Regexp: "(a*)".repeat(80 + extra) })],
  ["expression too large", (extra) => template({ Regexp: `(?i)[${"!-\u07ff".repeat(300 + extra)}]` })],
];

test.each(oversized)("refuses only growth: %s", async (message, grown) => {
  const { store, apply } = await leader();
  expect(await rejection(apply("create", grown(0)))).toThrow(message);
  expect(preparedQueryList(store)).toEqual([]);

  expect(preparedQuerySet(store, 1, { ...grown(1), ID })).toBeUndefined();
  store.commit();
  expect(await rejection(apply("update", { ...grown(2), ID }))).toThrow(message);
  await apply("update", { ...grown(1), ID, DNS: { TTL: "5s" } });
  await apply("update", { ...grown(0), ID });
  await apply("delete", { ...grown(2), ID });
  expect(preparedQueryList(store)).toEqual([]);
});

test("a stored pattern that was never compiled excuses none", async () => {
  const { store, apply } = await leader();
  const query = { ...template({ Regexp: `(?i)[${"!-\u07ff".repeat(300)}]` }), ID };
  preparedQuerySet(store, 1, { ...query, Template: { ...query.Template, Type: "" } });
  store.commit();
  expect(await rejection(apply("update", query))).toThrow("expression too large");
});

test("a pattern may list hundreds of services", async () => {
  const { apply, execute } = await leader();
  const names = Array.from({ length: 280 }, (_, at) => `service-name-${at}`);
  await apply(
    "create",
    template({ Name: "", Regexp: `^(${names.join("|")})-(.*)$`, Service: "${match(1)}" }),
  );
  expect((await execute("service-name-279-primary")).Service).toBe("service-name-279");
});

test("the name of a plain query has no limit", async () => {
  const { apply, execute } = await leader();
  const Name = "a".repeat(100_000);
  await apply("create", PreparedQuery.make({ Name, Service: ServiceQuery.make({ Service: "web" }) }));
  expect((await execute(Name)).Service).toBe("web");
});

test("a template at all limits together stays within the text budget", async () => {
  const { apply, execute } = await leader();
  const Name = "a".repeat(sizeLimits.templateName.max);
  // Each level of quotes concatenates all of the text again.
  const [open, close] = ['${"'.repeat(49), '"}'.repeat(49)];
  const count = Math.floor((sizeLimits.templateExpressions.max - open.length - close.length) / 11);
  const Service = open + "${match(0)}".repeat(count) + close;
  await apply("create", template({ Name, Service, Regexp: "(a*)".repeat(75), targets: 256 }));

  const { Service: rendered, Failovers } = await execute(Name);
  expect([rendered.length, Failovers]).toEqual([count * Name.length, 256]);
});
