/** An application gives a write up during an outage, and then writes the opposite. */
import { expect, setDefaultTimeout, test } from "bun:test";
import type { SimHost } from "../cluster/host.ts";
import { SimCluster } from "./cluster.ts";
import { http, type Reply } from "./http.ts";
import { timeoutMs } from "./testing/suites.ts";

setDefaultTimeout(timeoutMs);

type Request = readonly [line: string, body?: object];

interface History {
  readonly before?: Request;
  readonly abandoned: Request;
  readonly correction: Request;
  readonly read: string;
  /** Matches the response to `read` only if the correction holds. */
  readonly expected: RegExp;
}

const entry = (Name: string, Protocol: string): Request => [
  "PUT /v1/config",
  { Kind: "service-defaults", Name, Protocol },
];
const entryPath = (name: string): string => `/v1/config/service-defaults/${name}`;
const register = (Node: string): Request => [
  "PUT /v1/catalog/register",
  { Node, Address: "192.0.2.1", Service: { Service: "web" } },
];
const deregister = (Node: string): Request => ["PUT /v1/catalog/deregister", { Node }];
const nodePath = (name: string): string => `/v1/catalog/node/${name}`;

const setKey = (Key: string, Flags: number) => ({ KV: { Verb: "set", Key, Flags } });

/** Each takes the name of its rows. Simulated servers have no CA, and therefore no intentions. */
const histories: Record<string, (name: string) => History> = {
  key: (name) => ({
    abandoned: [`PUT /v1/kv/${name}?flags=1`],
    correction: [`PUT /v1/kv/${name}?flags=2`],
    read: `/v1/kv/${name}`,
    expected: /"Flags":2/,
  }),
  tree: (name) => ({
    abandoned: [`DELETE /v1/kv/${name}/?recurse`],
    correction: [`PUT /v1/kv/${name}/a?flags=2`],
    read: `/v1/kv/${name}/a`,
    expected: /"Flags":2/,
  }),
  "two-keys": (name) => ({
    abandoned: ["PUT /v1/txn", [setKey(`${name}/a`, 1), setKey(`${name}/b`, 1)]],
    correction: [`PUT /v1/kv/${name}/a?flags=2`],
    read: `/v1/kv/${name}/a`,
    expected: /"Flags":2/,
  }),
  entry: (name) => ({
    abandoned: entry(name, "tcp"),
    correction: entry(name, "grpc"),
    read: entryPath(name),
    expected: /"grpc"/,
  }),
  "unchanged-entry": (name) => ({
    before: entry(name, "grpc"),
    abandoned: entry(name, "tcp"),
    correction: entry(name, "grpc"),
    read: entryPath(name),
    expected: /"grpc"/,
  }),
  "new-entry": (name) => ({
    abandoned: entry(name, "tcp"),
    correction: [`DELETE ${entryPath(name)}`],
    read: entryPath(name),
    expected: /not found/,
  }),
  deletion: (name) => ({
    before: entry(name, "tcp"),
    abandoned: [`DELETE ${entryPath(name)}`],
    correction: entry(name, "grpc"),
    read: entryPath(name),
    expected: /"grpc"/,
  }),
  registration: (name) => ({
    abandoned: register(name),
    correction: deregister(name),
    read: nodePath(name),
    expected: /^null/,
  }),
  deregistration: (name) => ({
    abandoned: deregister(name),
    correction: register(name),
    read: nodePath(name),
    expected: /"web"/,
  }),
  transaction: (name) => ({
    abandoned: ["PUT /v1/txn", [{ Node: { Verb: "set", Node: { Node: name, Address: "192.0.2.9" } } }]],
    correction: register(name),
    read: nodePath(name),
    expected: /192\.0\.2\.1/,
  }),
  lease: (name) => ({
    abandoned: ["PUT /v1/lease/register", { Node: name, TTL: "1h", Service: { Name: "camera" } }],
    correction: [`PUT /v1/lease/revoke/${name}/camera`],
    read: nodePath(name),
    expected: /^(?!.*camera)/,
  }),
  exports: (name) => {
    const read = `/api/multicluster/v2/exportedservices/${name}`;
    const to = (peer: string): Request => [
      `PUT ${read}`,
      { data: { services: [name], consumers: [{ peer }] } },
    ];
    return { abandoned: to("old"), correction: to("new"), read, expected: /"new"/ };
  },
};

/** Each outage returns the servers that are down. */
const outages = {
  "a restarted single server": ({ servers }) => servers,
  "a killed leader": ({ leader }) => [leader],
  "a lost quorum": ({ servers, leader }) => [leader, servers.find((one) => one !== leader) as SimHost],
  "a leader without followers": ({ servers, leader }) => servers.filter((one) => one !== leader),
} satisfies Record<string, (cluster: SimCluster) => readonly SimHost[]>;

test.each<[keyof typeof outages, "client agent" | "server", number]>([
  ["a restarted single server", "client agent", 300],
  ["a restarted single server", "client agent", 5],
  ["a killed leader", "client agent", 300],
  ["a killed leader", "server", 300],
  ["a lost quorum", "client agent", 300],
  ["a lost quorum", "server", 300],
  ["a leader without followers", "server", 300],
])("after %s, no write abandoned at a %s after %i ms undoes its correction", (outage, place, patienceMs) => {
  const cluster = new SimCluster({
    plan: { serverCount: outage.includes("single") ? 1 : 3, raftMultiplier: 5 },
    config: { performance: { rpc_hold_timeout: "30s" } },
  }).start();
  const down = outages[outage](cluster);
  const host = place === "server" ? cluster.servers.find((one) => !down.includes(one))! : cluster.client;
  const runs = Object.entries(histories).flatMap(([kind, make]) =>
    [1, 2, 3].map((copy) => [kind, make(`${kind}-${copy}`)] as const),
  );

  const send = ([line, body]: Request, signal?: AbortSignal) => http(host, line, { body, signal });
  const insist = async (request: Request): Promise<void> => {
    for (let left = 100; ; left -= 1) {
      const { status, text } = await send(request);
      if (status === 200) return;
      if (left === 0) throw new Error(`${request[0]}: ${text}`);
      await cluster.sleep(200);
    }
  };
  cluster.run(() => Promise.all(runs.flatMap(([, { before }]) => (before ? [insist(before)] : []))));

  for (const server of down) server.crash(false);
  cluster.pass(50);
  const abandoned: Promise<Reply>[] = runs.map(([, one]) => send(one.abandoned, cluster.timeout(patienceMs)));
  cluster.pass(patienceMs + 5);

  const corrections = runs.map(([, one]) => insist(one.correction));
  cluster.pass(400);
  for (const server of down) server.start();
  cluster.run(() => Promise.all([...abandoned, ...corrections]));

  const undone = runs.filter(
    ([, { read, expected }]) => !expected.test(cluster.run(() => http(host, `GET ${read}`)).text),
  );
  expect(undone.map(([name]) => name)).toEqual([]);
});
