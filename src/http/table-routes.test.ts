import { describe, expect, test } from "bun:test";
import { allowAll } from "../acl/authorizer.ts";
import { testAccess } from "../acl/testing/kit.ts";
import { testAgent } from "../agent/testing/kit.ts";
import { silentLog } from "../lib/log.ts";
import { Retention } from "../lib/retention/retention.ts";
import { Renderings } from "./rendering.ts";
import { noMetrics } from "../lib/metrics.ts";
import type { Operation, Parameter } from "../wire/api/operation.ts";
import { blocking, cached, consistency, datacenter, filter } from "../wire/api/parameters.ts";
import { areas, entriesOf, type Entry } from "../wire/api/table.ts";
import type { RpcMethod } from "../wire/rpc/method.ts";
import { kvsGet, kvsList } from "../wire/rpc/methods.ts";
import { DirEntry } from "../wire/kv/structs.ts";
import { QuorumDiagnosis, StopVerdict } from "../wire/structs/quorum.ts";
import { allRoutes } from "./all-routes.ts";
import { createApp } from "./app.ts";
import { createProfileRoutes } from "./agent/profile-routes.ts";
import { createExternalCheckRoutes } from "./catalog/external-check-routes.ts";
import { createDnsRoutes } from "./dns/explain-routes.ts";
import { createQuorumRoutes } from "./operator/quorum-routes.ts";
import { createSecurityRoutes } from "./acl/security-routes.ts";
import { createMetricsProxyRoutes } from "./ui/metrics-proxy.ts";
import { QueryParams, type HttpContext, type HttpRequest, type Route, type RoutedRequest } from "./types.ts";
import { untimedSlicer } from "../lib/scheduling/scheduler.ts";
import { byteStream } from "../lib/bytes/byte-stream.ts";
import { streamOfBytes } from "../lib/testing/stream-of-bytes.ts";

const noBytes = (): Promise<Uint8Array> => Promise.resolve(new Uint8Array(0));
const profiles = {
  isOn: () => true,
  commandLine: [],
  cpu: noBytes,
  trace: noBytes,
  heap: noBytes,
  tasks: noBytes,
};
const { agent } = testAgent({ access: testAccess(() => allowAll) });
const metricsProxy = createMetricsProxyRoutes({
  isUiOn: true,
  settings: () => ({ baseUrl: "http://metrics.example", headers: [], pathAllowlist: [] }),
  query: () => Promise.resolve({ status: 200, headers: {}, body: "" }),
  log: silentLog,
});
const routes = [
  ...allRoutes(agent),
  ...createProfileRoutes(profiles),
  ...createDnsRoutes(agent, () => Promise.resolve("")),
  ...createExternalCheckRoutes(agent, () => "consul-esm/"),
  ...createQuorumRoutes(agent, {
    diagnose: async () => QuorumDiagnosis.zero,
    readiness: async () => ({ Ready: true, Reason: "" }),
    requestStop: async () => StopVerdict.zero,
  }),
  ...createSecurityRoutes(
    (_, handle) => handle,
    () => Promise.resolve([]),
  ),
  ...metricsProxy,
];
const entries = areas
  .flatMap(entriesOf)
  .map((entry) => ({ ...entry, name: `${entry.method} ${entry.path}` }));

/** The fake servers hold one key and nothing else. */
const replies: Readonly<Record<string, object>> = {
  [kvsGet.name]: { ...kvsGet.reply.zero, Entries: [DirEntry.zero] },
  [kvsList.name]: { ...kvsList.reply.zero, Entries: [DirEntry.zero] },
};

const context: HttpContext = {
  slicer: untimedSlicer(),
  renderings: new Renderings(new Retention()),
  rpc: {
    call: <Q, R>({ name, reply }: RpcMethod<Q, R>) => Promise.resolve((replies[name] ?? reply.zero) as R),
  },
  datacenter: "dc1",
  nodeName: "n1",
  log: silentLog,
  metrics: noMetrics,
  kvValueBytesMax: 1024,
  txnBytesMax: 1024,
  cache: { get: ({ method }) => Promise.resolve({ reply: method.reply.zero, isHit: true, ageMs: 0 }) },
  snapshots: {
    save: () =>
      Promise.resolve({
        archive: streamOfBytes(new Uint8Array(0)),
        index: 1,
        knownLeader: true,
        lastContactMs: 0,
      }),
    authorize: () => Promise.resolve(),
    restore: () => Promise.resolve(undefined),
  },
};

/** Records which parameters a handler reads. */
class WatchedParams extends QueryParams {
  readonly #requests: Set<string>;
  constructor(search: string, requests: Set<string>) {
    super(search);
    this.#requests = requests;
  }
  override has(name: string): boolean {
    this.#requests.add(name);
    return super.has(name);
  }
  override get(name: string): string {
    this.#requests.add(name);
    return super.get(name);
  }
  override all(name: string): readonly string[] {
    this.#requests.add(name);
    return super.all(name);
  }
}

const samples: Readonly<Record<Parameter["kind"], string>> = {
  flag: "",
  time: "2026-01-02T03:04:05Z",
  choice: "true",
  text: "x",
  integer: "1",
  duration: "1s",
};

/** Parameters that lead a handler to further ones only together. */
const combinations: Readonly<Record<string, readonly string[]>> = { "/v1/kv/{key}": ["acquire=x&queue=1s"] };

function routeOf(path: string): Route {
  const found = routes
    .filter(({ pattern }) => (pattern.endsWith("/") ? path.startsWith(pattern) : path === pattern))
    .toSorted((a, b) => b.pattern.length - a.pattern.length)[0];
  if (found === undefined) throw new Error(`no route for ${path}`);
  return found;
}

/** Returns the parameters that a handler reads when called with none, with all, and with each alone. */
async function parametersReadBy({ path, method, operation }: Entry): Promise<ReadonlySet<string>> {
  const requests = new Set<string>();
  const pairs = Object.entries(operation.query ?? {}).map(([name, { kind }]) => `${name}=${samples[kind]}`);
  // The path must name a real profile. This one reads `?seconds`.
  const filled = path.replace("{profile}", "profile").replace(/\{\w+\}/g, "x");
  const route = routeOf(filled);
  for (const search of new Set(["", pairs.join("&"), ...pairs, ...(combinations[path] ?? [])])) {
    const request: RoutedRequest = {
      job: untimedSlicer(),
      warnOnce: () => undefined,
      openWrite: () => undefined,
      announceWrite: () => Object.assign(new DisposableStack(), { stopRecording: () => undefined }),
      endWrite: () => undefined,
      bodyParts: () => byteStream([], 0),
      method,
      path: filled,
      search,
      header: () => undefined,
      body: () => Promise.resolve(new TextEncoder().encode(bodyOf(operation))),
      // Already aborted, so nothing blocks.
      signal: AbortSignal.abort(),
      remoteAddress: "127.0.0.1",
      rest: filled.slice(route.pattern.length),
      query: new WatchedParams(search, requests),
      isPretty: false,
      namespace: "",
      tenancy: "namespace",
      context,
      in: (namespace) => ({ ...request, namespace }),
      auditNamespaces: () => undefined,
      agentToken: "",
    };
    try {
      await route.handle(request, context);
    } catch {
      // Errors are tested elsewhere. Only the parameters read matter here.
    }
  }
  return requests;
}

function bodyOf({ body }: Operation): string {
  const first = body !== undefined && "structs" in body ? body.structs[0] : body;
  return first !== undefined && "form" in first && first.form?.kind === "list" ? "[]" : "{}";
}

/** Parameters that `readParams` parses for every read, relevant or not. */
const ofEveryRead = {
  ...datacenter,
  ...consistency,
  ...blocking,
  ...filter,
  ...cached,
  datacenter,
  token: "",
};
/** Read only to reject distance sorting combined with pagination. */
const refused = ["near"];
/** Deliberately undocumented: legacy spellings, and parameters that are ignored or rejected. */
const unnamed: Readonly<Record<string, readonly string[]>> = {
  "GET /v1/kv/{key}": ["seperator"],
  "PUT /v1/txn": ["ttl"],
  "PUT /v1/kv-batch": ["ttl"],
  "PUT /v1/kv-history/revert": ["ttl"],
  "GET /v1/acl/tokens": ["authmethod-ns"],
  "GET /v1/query/{id}/explain": ["limit"],
  "POST /v1/operator/keyring": ["local-only"],
  "PUT /v1/operator/keyring": ["local-only"],
  "DELETE /v1/operator/keyring": ["local-only"],
};

describe("the table names the parameters that are read", () => {
  test.each(entries)("$name", async (entry) => {
    const requests = await parametersReadBy(entry);
    const named = Object.keys(entry.operation.query ?? {});
    // This one hands its whole query on.
    const isHandedOn = entry.path.startsWith("/v1/internal/ui/metrics-proxy/");
    const effective = named.filter(
      (name) => !entry.operation.query?.[name]?.description.startsWith("Has no effect"),
    );
    expect(effective.filter((name) => !requests.has(name) && !isHandedOn)).toEqual([]);
    const passedOver = new Set([
      ...named,
      ...Object.keys(ofEveryRead),
      ...refused,
      ...(unnamed[entry.name] ?? []),
    ]);
    expect([...requests].filter((name) => !passedOver.has(name))).toEqual([]);
  });
});

test("a parameter is boolean on all routes or on none", () => {
  const kinds = new Map<string, Set<boolean>>();
  for (const { operation } of entries) {
    for (const [name, { kind }] of Object.entries(operation.query ?? {})) {
      kinds.set(name, (kinds.get(name) ?? new Set()).add(kind === "flag"));
    }
  }
  expect([...kinds].filter(([, both]) => both.size > 1).map(([name]) => name)).toEqual([]);
});

test("other methods get 405 with the allowed methods", async () => {
  const app = createApp({
    routes,
    context,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  const request = (path: string): HttpRequest => ({
    method: "PATCH",
    path,
    search: "",
    header: () => undefined,
    body: noBytes,
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  });
  for (const area of areas) {
    for (const [path, operations] of Object.entries(area.paths)) {
      // Cloning accepts only `PUT`, but Consul lists the methods of the token route.
      if (path.startsWith("/debug/") || path.endsWith("/clone")) continue;
      // One route serves kinds and their entries, with the methods of both.
      if (path === "/v1/config/{kind}") continue;
      const { status, headers } = await app(request(path.replace(/\{\w+\}/g, "x")));
      const allowed = (headers["Allow"] ?? "").split(",").filter((method) => method !== "OPTIONS");
      expect({ path, status, allowed }).toEqual({ path, status: 405, allowed: Object.keys(operations) });
    }
  }
});
