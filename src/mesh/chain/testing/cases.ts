/** Seeded sets of config entries, valid or not, and the chains that they compile to. */
import { assert } from "../../../lib/assert.ts";
import { unlessThrown } from "../../../lib/errors.ts";
import { secondNs } from "../../../lib/duration.ts";
import type { Draw, Recorder } from "../../../lib/testing/recorded.ts";
import { sortedFields } from "../../../lib/testing/sorted-fields.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { qualifiedEntry } from "../../../wire/structs/config/references.ts";
import { compileChain } from "../compile.ts";
import { entriesIn, type FindEntry } from "../entries.ts";
import { ChainError } from "../error.ts";

type Request = Parameters<typeof compileChain>[1];

/** The names that one case chooses from. Few names give many cycles and shared targets. */
export interface Names extends Draw {
  readonly services: readonly string[];
  readonly namespaces: readonly string[];
}

const subsets = { v1: { Filter: "Service.Meta.v == 1" }, v2: { OnlyPassing: true } };

function some<T>(draw: Draw, countMax: number, make: () => T): T[] {
  return Array.from({ length: draw.below(countMax + 1) }, make);
}

/** Keeps each field with a probability of one in `odds`. */
function someFields(draw: Draw, odds: number, fields: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(fields).filter(() => draw.chance(1, odds)));
}

function reference(draw: Names): JsonObject {
  return {
    Service: draw.chance(1, 4) ? "" : draw.mostly(draw.oneOf(draw.services), ["WEB", "v1.web", "a/b"]),
    ServiceSubset: draw.chance(1, 4) ? draw.mostly(draw.oneOf(["v1", "v2"]), ["constructor"]) : "",
    Namespace: draw.oneOf(draw.namespaces),
  };
}

function destination(draw: Names): JsonObject {
  const headers = {
    RequestHeaders: { Add: { a: draw.oneOf(["1", "2"]) } },
    ResponseHeaders: { Remove: ["b"] },
  };
  return {
    ...reference(draw),
    ...someFields(draw, 6, { ...headers, Partition: draw.oneOf(["default", "p"]) }),
  };
}

function redirect(draw: Names): JsonObject {
  const place = { Datacenter: draw.oneOf(["dc1", "dc2"]), Peer: "east", Partition: "p" };
  return { ...reference(draw), ...someFields(draw, 4, place) };
}

function failover(draw: Names): JsonObject {
  return {
    ...reference(draw),
    ...someFields(draw, 2, {
      Datacenters: some(draw, 3, () => draw.oneOf(["dc1", "dc2", "dc3"])),
      Targets: some(draw, 3, () => redirect(draw)),
      Policy: { Mode: "sequential" },
    }),
  };
}

function resolver(draw: Names): JsonObject {
  const settings = {
    DefaultSubset: draw.mostly("v1", ["v2", "v3"]),
    Redirect: redirect(draw),
    ConnectTimeout: draw.oneOf(["5s", "7s", "1ns", "-1s"]),
    RequestTimeout: "9s",
    PrioritizeByLocality: { Mode: "failover" },
  };
  const balancer = {
    Policy: draw.oneOf(["maglev", "ring_hash", "random"]),
    HashPolicies: [{ Field: "header", FieldValue: `h${draw.below(9)}` }],
  };
  if (draw.chance(1, 6)) return { Kind: "service-resolver", ...someFields(draw, 4, settings) };

  const Failover = someFields(draw, 2, { "*": failover(draw), v1: failover(draw), "": failover(draw) });
  return {
    Kind: "service-resolver",
    Subsets: draw.chance(3, 4) ? subsets : someFields(draw, 4, subsets),
    ...someFields(draw, 5, settings),
    ...someFields(draw, 2, { Failover, LoadBalancer: balancer }),
  };
}

function router(draw: Names): JsonObject {
  const route = (): JsonObject => ({
    Match: { HTTP: { PathPrefix: `/${draw.below(9)}` } },
    Destination: draw.mostly<JsonObject | null>(destination(draw), [null]),
  });
  return { Kind: "service-router", Routes: draw.mostly<JsonObject[] | null>(some(draw, 4, route), [null]) };
}

function splitter(draw: Names): JsonObject {
  const split = (): JsonObject => ({ ...destination(draw), Weight: draw.oneOf([0, 33.33, 50, 100]) });
  const Splits = draw.mostly<JsonObject[] | null>([split(), ...some(draw, 2, split)], [null]);
  return { Kind: "service-splitter", Splits };
}

function defaults(draw: Draw, label: string): JsonObject {
  return someFields(draw, 2, {
    MeshGateway: { Mode: draw.oneOf(["local", "remote", "none"]) },
    TransparentProxy: { DialedDirectly: draw.chance(1, 2), OutboundListenerPort: 15_001 },
    EnvoyExtensions: [{ Name: label }],
    Meta: { of: label },
  });
}

function randomEntries(draw: Names): JsonObject[] {
  const protocol = draw.mostly("http", ["tcp", "grpc", "HTTP2", ""]);
  const proxyDefaults = {
    Kind: "proxy-defaults",
    Name: "global",
    Config: { protocol },
    ...defaults(draw, "global"),
    ...someFields(draw, 3, {
      FailoverPolicy: { Mode: "order-by-locality" },
      PrioritizeByLocality: { Mode: "none" },
    }),
  };
  const entries: JsonObject[] = draw.chance(15, 16) ? [proxyDefaults] : [];

  for (const Namespace of new Set(draw.namespaces)) {
    for (const service of draw.services) {
      const named = { Name: draw.mostly(service, [service.toUpperCase()]), Namespace };
      if (draw.chance(1, 3)) entries.push({ ...router(draw), ...named });
      if (draw.chance(1, 3)) entries.push({ ...splitter(draw), ...named });
      if (draw.chance(5, 6)) entries.push({ ...resolver(draw), ...named });
      if (draw.chance(2, 3)) continue;
      const own = {
        Protocol: draw.mostly(protocol, ["", "grpc"]),
        ExternalSNI: draw.mostly("", ["x.example"]),
      };
      entries.push({ Kind: "service-defaults", ...named, ...own, ...defaults(draw, service) });
    }
  }
  return entries;
}

/** Builds splitters in a row, around the limit of their depth or of their flattened splits. */
function nestedSplitters(draw: Draw): JsonObject[] {
  const [depth, width] = draw.oneOf<[number, number]>([
    [500, 1],
    [501, 1],
    [14, 2],
  ]);
  const nameAt = (at: number): string => (at === 0 ? "web" : `s${at}`);
  const splitters = Array.from({ length: depth }, (_, at) => ({
    Kind: "service-splitter",
    Name: nameAt(at),
    Splits: Array.from({ length: width }, () => ({ Weight: 100 / width, Service: nameAt(at + 1) })),
  }));

  // A route that enters halfway makes the row shorter for the routes after it. A sibling adds no depth.
  const entrance = draw.oneOf(["web", "s7", "sibling"]);
  return [
    { Kind: "proxy-defaults", Name: "global", Config: { protocol: draw.mostly("http", ["tcp"]) } },
    { Kind: "service-router", Name: "web", Routes: [{ Destination: { Service: entrance } }] },
    { Kind: "service-splitter", Name: "sibling", Splits: [{ Weight: 100 }] },
    ...splitters,
  ];
}

function randomRequest(draw: Names): Request {
  const name = draw.mostly(draw.oneOf(draw.services), ["Web", "default/a/b"]);
  const service = draw.oneOf(draw.namespaces) === "team" && !name.includes("/") ? `team/${name}` : name;
  const request = {
    service,
    datacenter: draw.mostly("dc1", ["dc2"]),
    trustDomain: draw.mostly("t.consul", [""]),
  };
  const overrides = {
    protocol: draw.oneOf(["", "", "tcp", "http", "grpc", "HTTP"]),
    meshGateway: draw.oneOf(["", "local", "none"]),
    connectTimeoutNs: draw.oneOf([0, -1, 5, 7]) * secondNs,
  };
  return draw.chance(1, 3) ? { ...request, overrides } : request;
}

function compiles(find: FindEntry, request: Request): boolean {
  return unlessThrown(ChainError, () => compileChain(find, request)) !== undefined;
}

/** Records a chain as validation sees it, with the order of its nodes and targets, and the entries that it reads. */
function recordChain(find: FindEntry, request: Request, record: Recorder): void {
  const watched = new Set<string>();
  const watching: FindEntry = (kind, name) => {
    watched.add(`${kind} ${name.toLowerCase()}`);
    return find(kind, name);
  };

  try {
    const chain = compileChain(watching, { ...request, routesPeersLocally: true });
    assert(compiles(find, request), "a chain that passes validation can be served");
    const order = { nodes: Object.keys(chain.Nodes ?? {}), targets: Object.keys(chain.Targets ?? {}) };
    const kind = `starts at a ${chain.Nodes?.[chain.StartNode]?.Type}`;
    record(kind, sortedFields(chain), order, [...watched].toSorted());
  } catch (error) {
    if (!(error instanceof ChainError)) throw error;
    record(error.message.replace(/\[.*|(?<=^splitter )\S+/u, "_"), error.message);
  }
}

export function withNames(seeded: Draw): Names {
  return {
    ...seeded,
    services: ["web", "api", "db", "v1.web"].slice(0, 1 + seeded.below(4)),
    namespaces: seeded.chance(1, 3) ? ["", "default", "team", "team"] : [""],
  };
}

export function chainEntries(draw: Names): JsonObject[] {
  return draw.chance(1, 60) ? nestedSplitters(draw) : randomEntries(draw);
}

export function runChainCase(seeded: Draw, record: Recorder): void {
  const draw = withNames(seeded);
  const entries = chainEntries(draw);
  record("entries", entries);

  const find = entriesIn(entries.map((entry) => qualifiedEntry(entryFromJson(entry))));
  for (let round = 0; round < 6; round += 1) {
    const request = randomRequest(draw);
    record("request", request);
    recordChain(find, request, record);
  }
}
