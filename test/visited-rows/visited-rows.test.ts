/** No read visits more rows beside ten times as much unrelated data, apart from the exceptions in `reads.ts`. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { parseLookup, type Lookup } from "../../src/dns/lookup.ts";
import { joinWork } from "../../src/lib/async/shared-work.ts";
import { completeWork } from "../../src/lib/async/sliced-work.ts";
import { serviceHealth } from "../../src/server/catalog/service-health.ts";
import { nodes, services } from "../../src/state/catalog/tables.ts";
import { StateStore } from "../../src/state/store/store.ts";
import { Table } from "../../src/state/store/table.ts";
import { findOperation } from "../../src/wire/api/find-operation.ts";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { NodeService } from "../../src/wire/definitions/service.ts";
import { dnsType } from "../../src/wire/dns/message.ts";
import { Node } from "../../src/wire/structs/catalog.ts";
import { World } from "../wake-ups/world.ts";
import { grownTables, VisitCounter, type Visits } from "./counter.ts";
import { measureAll, parseRead, type Reader } from "./measure.ts";
import { defaultOnlyReads, exceptions, lines, narrowReads, unfilled, unmeasured } from "./reads.ts";
import { mine, unrelated, writeClusterRows, writeRows, writerOf } from "./rows.ts";

const [few, more] = [unrelated.slice(0, 1), unrelated.slice(1)];
const excepted = exceptions.flatMap(({ tables, spansNamespaces = false }) =>
  tables.flatMap(([text, names]) =>
    lines(text).map((line) => [line, names.split(" "), spansNamespaces] as const),
  ),
);
const reads = [...narrowReads, ...excepted.map(([line]) => line)];
const token = "aaaaaaaa-0000-4000-8000-00000000000a";
const prefixRules = ["key", "service", "session", "node"]
  .map((kind) => `${kind}_prefix "" { policy = "read" }`)
  .join("\n");
const rules = `${prefixRules} query_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }
  service "mine" { policy = "write" } operator = "write" acl = "write"
  namespace_prefix "" { ${prefixRules} service "mine" { policy = "write" } acl = "write" }`;

type Counts = ReadonlyMap<string, Visits>;

const world = new World();
const write = writerOf(world);
let counter: VisitCounter;
/** For each reader: the visits at first, after other namespaces have grown, and after everything has. */
const counted: (readonly [Counts, Counts, Counts])[] = [];

async function addSets(namespace: string, names: readonly string[]): Promise<void> {
  for (const name of names) await writeRows(writerOf(world, namespace), name, "z0x");
}

async function addNamespaces(names: readonly string[]): Promise<void> {
  for (const Name of names) {
    await write("PUT namespace", { Name });
    await addSets(Name, [Name]);
  }
}

function count(reader: Reader): Promise<Counts> {
  return measureAll(
    reader,
    reads.filter((line) => reader.namespace === "" || !defaultOnlyReads.includes(line)),
  );
}

async function openReaders(): Promise<readonly [Reader, Reader]> {
  await world.start();
  const Service = { Service: "consul", Meta: { grpc_tls_port: "1" } };
  await write("PUT catalog/register", { Node: "server", Address: "192.0.2.9", Service });
  await write("PUT namespace", { Name: "team" });
  await write("GET operator/autopilot/configuration");
  const ID = await write("PUT acl/policy", { Name: "reader", Rules: rules });
  await write("PUT acl/token", { SecretID: token, Policies: [{ ID }] });
  const shared = await writeClusterRows(world, mine);
  const open = async (namespace: string): Promise<Reader> => {
    const own = await writeRows(writerOf(world, namespace), mine, mine);
    const INDEX = String(world.context.consensus.status().lastIndex);
    return { world, counter, token, namespace, ids: { ...shared, ...own, INDEX } };
  };
  return [await open(""), await open("team")];
}

beforeAll(async () => {
  counter = new VisitCounter();
  const [plain, tenant] = await openReaders();
  for (const name of few) await writeClusterRows(world, name);
  await addNamespaces(few);
  await addSets("", few);
  await addSets("team", few);
  const first = [await count(plain), await count(tenant)] as const;
  await addNamespaces(more);
  const plainBesideOthers = await count(plain);
  await addSets("", more);
  const tenantBesideOthers = await count(tenant);
  await addSets("team", more);
  for (const name of more) await writeClusterRows(world, name);
  counted.push([first[0], plainBesideOthers, await count(plain)]);
  counted.push([first[1], tenantBesideOthers, await count(tenant)]);
}, 120_000);

afterAll(() => counter[Symbol.dispose]());

/** Describes the tables other than `allowed` in which a read's visits have grown, beyond a row that ends a range. */
function growthOf(
  line: string,
  beside: "other namespaces" | "all data",
  allowed: readonly string[] = [],
): string[] {
  return counted.flatMap(([first, besideOthers, last]) => {
    const after = (beside === "all data" ? last : besideOthers).get(line) ?? {};
    return grownTables(first.get(line) ?? {}, after, 1)
      .filter(({ table }) => !allowed.some((name) => ["*", table, table.split("/")[0]].includes(name)))
      .map(({ text }) => `${line}: ${text}, beside ${beside}`);
  });
}

test("no read visits unrelated rows", () => {
  const found = [
    ...narrowReads.flatMap((line) => growthOf(line, "all data")),
    ...excepted.flatMap(([line, tables]) => growthOf(line, "all data", tables)),
    ...excepted.flatMap(([line, , spansNamespaces]) =>
      spansNamespaces ? [] : growthOf(line, "other namespaces"),
    ),
  ];
  expect(found).toEqual([]);
});

test("each exception would fail that test", () => {
  const unneeded = excepted.filter(
    ([line, , spansNamespaces]) =>
      growthOf(line, spansNamespaces ? "other namespaces" : "all data").length === 0,
  );
  expect(unneeded.map(([line]) => line)).toEqual([]);
});

test("each GET and POST route has an entry in reads.ts", () => {
  const covered = [...reads, ...Object.values(unmeasured).flatMap(lines)].map(parseRead).map((read) => {
    const method = read.method === "STREAM" ? "GET" : read.method;
    return `${method} ${findOperation(method, read.path.replace(/\?.*/u, ""))?.path}`;
  });
  const routes = areas.flatMap(entriesOf).map(({ method, path }) => `${method} ${path}`);
  expect(routes.filter((route) => /^(?:GET|POST) /u.test(route) && !covered.includes(route))).toEqual([]);
});

test("each kind of DNS lookup has an entry in reads.ts", () => {
  const kinds: Record<Lookup["kind"], true> = {
    service: true,
    role: true,
    node: true,
    query: true,
    virtual: true,
    address: true,
    invalid: true,
  };
  const covered = reads.map(parseRead).flatMap(({ method, target }) => {
    const name = target.replace(/(?:NS|consul)$/u, "");
    return method in dnsType ? parseLookup(name, dnsType[method as keyof typeof dnsType]).kind : [];
  });
  expect(new Set<string>(covered)).toEqual(new Set(Object.keys(kinds)));
});

test("rows.ts fills each table", async () => {
  const folder = join(import.meta.dirname, "../../src/state");
  const modules = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts") && !/\.test\.|testing/u.test(path))
    .map((path) => import(join(folder, path)) as Promise<Record<string, unknown>>);
  const small = (await Promise.all(modules))
    .flatMap((exports) =>
      Object.values(exports).flatMap((one) => (one instanceof Table ? one.spec.name : [])),
    )
    .filter((name) => (counter.written[name] ?? 0) < unrelated.length);
  expect(small.sort()).toEqual(Object.values(unfilled).join(" ").split(" ").sort());
});

test("a new tag in a large service visits no other instance, and only a long join copies its own namespace", async () => {
  const store = new StateStore();
  const row = NodeService.make({ ID: "web", Service: "web" });
  for (let at = 0; at < 600; at += 1) {
    nodes.put(store, 1, Node.make({ Node: `n${at}` }));
    services.put(store, 1, { node: `n${at}`, row });
  }
  services.put(store.in("team"), 1, { node: "n0", row });
  store.commit();
  const query = { service: "web", connect: false, tags: undefined, meta: null };
  const read = (): unknown => completeWork(joinWork<unknown>(serviceHealth(store, query)?.result));
  expect(await counter.count(read)).toMatchObject({ nodes: 600, copies: 1 });
  const visits = await counter.count(() => {
    services.put(store, 2, { node: "n7", row: { ...row, Tags: ["new"] } });
    store.commit();
    read();
  });
  expect(visits["services"]).toBeLessThan(5);
  expect(visits).not.toHaveProperty("copies");
});
