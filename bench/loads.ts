/** Benchmark workloads: setup and requests for each endpoint. */
export interface Load {
  readonly name: string;
  readonly clients: readonly number[];
  /** Creates the state that the requests need. */
  prepare?(url: string): Promise<void>;
  /** A wrk script (Lua) that sets `request`, for paths that are not one plain GET. */
  readonly script?: string;
  readonly path: string;
  readonly isTls?: boolean;
}

export async function put(url: string, path: string, body: unknown): Promise<void> {
  const response = await fetch(url + path, {
    method: "PUT",
    body: typeof body === "string" ? body : JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`PUT ${path} answered ${response.status}: ${await response.text()}`);
}

/** Runs `make` for 0 … count-1 with concurrency `width`. */
async function many(count: number, width: number, make: (i: number) => Promise<void>): Promise<void> {
  let next = 0;
  await Promise.all(
    Array.from({ length: width }, async () => {
      for (let i = next++; i < count; i = next++) await make(i);
    }),
  );
}

function instances(service: string, count: number): (url: string) => Promise<void> {
  return (url) =>
    many(count, 16, (i) =>
      put(url, "/v1/catalog/register", {
        Node: `bench-${service}-${i}`,
        Address: "10.0.0.1",
        Service: { Service: service, Port: 8000 + (i % 1000), Tags: ["v1"] },
        Check: { Name: "alive", Status: "passing", ServiceID: service },
      }),
    );
}

const tree = (url: string): Promise<void> =>
  many(1000, 32, (i) => put(url, `/v1/kv/bench/tree/${i}`, `value-${i}`));

export const putScript = `
local n = 0
local id = math.random(1000000000)
request = function()
  n = n + 1
  return wrk.format("PUT", "/v1/kv/bench/put/" .. id .. "/" .. (n % 1000), nil, "value-" .. n)
end`;

/** Each request names a different service, so none is served from the cache. */
const leafScript = `
local n = 0
local id = math.random(1000000000)
request = function()
  n = n + 1
  return wrk.format("GET", "/v1/agent/connect/ca/leaf/bench-" .. id .. "-" .. n)
end`;

const txnScript = `
local ops = {}
for i = 1, 64 do ops[i] = '{"KV":{"Verb":"set","Key":"bench/txn/' .. i .. '","Value":"dmFsdWU="}}' end
local body = "[" .. table.concat(ops, ",") .. "]"
request = function() return wrk.format("PUT", "/v1/txn", nil, body) end`;

const registerScript = `
local n = 0
request = function()
  n = n + 1
  if n % 2 == 1 then return wrk.format("PUT", "/v1/agent/service/register", nil, '{"Name":"bench-churn","Port":80}') end
  return wrk.format("PUT", "/v1/agent/service/deregister/bench-churn")
end`;

const passScript = `request = function() return wrk.format("PUT", "/v1/agent/check/pass/bench-ttl") end`;

const flipScript = `
local n = 0
request = function()
  n = n + 1
  return wrk.format("PUT", "/v1/agent/check/" .. (n % 2 == 0 and "pass" or "warn") .. "/bench-ttl")
end`;

const ttl = (url: string): Promise<void> =>
  put(url, "/v1/agent/check/register", { Name: "bench-ttl", ID: "bench-ttl", TTL: "10m" });

/** 10,000 intentions: 1,000 destinations with 10 allowed sources each. */
const intentions = (url: string): Promise<void> =>
  many(1000, 16, (i) =>
    put(url, "/v1/config", {
      Kind: "service-intentions",
      Name: `bench-to-${i}`,
      Sources: Array.from({ length: 10 }, (_, from) => ({
        Name: `bench-from-${(i + from) % 1000}`,
        Action: "allow",
      })),
    }),
  );

const authorizeScript = `
local uri = "spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/bench-from-500"
local body = '{"Target":"bench-to-500","ClientCertURI":"' .. uri .. '"}'
request = function() return wrk.format("POST", "/v1/agent/connect/authorize", nil, body) end`;

/** A new query string makes each request one that the agent has not seen. */
const newReadScript = (path: string): string => `
local n = 0
local id = math.random(1000000000)
request = function()
  n = n + 1
  return "GET ${path}?n=" .. id .. "-" .. n .. " HTTP/1.1\\r\\nHost: bench\\r\\n\\r\\n"
end`;

const listedKeys = 100_000;
const keysPerTransaction = 50;

/** Alternates between a write under the prefix and a list of it, so half of the requests are lists. */
export const changingList = {
  name: "write + list of 100,000 changing keys",
  clients: [1],
  path: "/",
  prepare: (url: string): Promise<void> =>
    many(listedKeys / keysPerTransaction, 8, (batch) =>
      put(
        url,
        "/v1/txn",
        Array.from({ length: keysPerTransaction }, (_, at) => ({
          KV: {
            Verb: "set",
            Key: `bench/large/${batch * keysPerTransaction + at}`,
            Value: btoa(`value ${at}`),
          },
        })),
      ),
    ),
  script: `
local n = 0
request = function()
  n = n + 1
  if n % 2 == 1 then return wrk.format("PUT", "/v1/kv/bench/large/" .. n, nil, "value-" .. os.clock()) end
  return wrk.format("GET", "/v1/kv/bench/large/?recurse")
end`,
} satisfies Load;

const oneKey = (url: string): Promise<void> => put(url, "/v1/kv/bench/get", "value");

export const loads: readonly Load[] = [
  {
    name: "KV GET",
    clients: [1, 32],
    path: "/v1/kv/bench/get",
    prepare: oneKey,
  },
  {
    name: "KV GET, never repeated",
    clients: [32],
    path: "/",
    script: newReadScript("/v1/kv/bench/get"),
    prepare: oneKey,
  },
  { name: "KV GET over HTTPS", clients: [32], path: "/v1/kv/bench/get", isTls: true, prepare: oneKey },
  { name: "KV PUT durable", clients: [1, 32, 128], path: "/", script: putScript },
  {
    name: "recurse of 1,000 keys",
    clients: [8],
    path: "/v1/kv/bench/tree/?recurse",
    prepare: tree,
  },
  { name: "keys of 1,000 keys", clients: [8], path: "/v1/kv/bench/tree/?keys", prepare: tree },
  {
    name: "health, 10 instances",
    clients: [8],
    path: "/v1/health/service/ten",
    prepare: instances("ten", 10),
  },
  {
    name: "health, 1,000 instances",
    clients: [8],
    path: "/v1/health/service/thousand",
    prepare: instances("thousand", 1000),
  },
  {
    name: "catalog services, 1,000 services",
    clients: [8],
    path: "/v1/catalog/services",
    prepare: (url) =>
      many(1000, 16, (i) =>
        put(url, "/v1/catalog/register", {
          Node: "bench-services",
          Address: "10.0.0.2",
          Service: { Service: `svc-${i}`, Port: 80, Tags: ["a", "b"] },
        }),
      ),
  },
  {
    name: "register + deregister",
    clients: [1],
    path: "/",
    script: registerScript,
  },
  { name: "TTL pass without change", clients: [8], path: "/", prepare: ttl, script: passScript },
  { name: "TTL flipping", clients: [8], path: "/", prepare: ttl, script: flipScript },
  {
    name: "transaction of 64 sets",
    clients: [8],
    path: "/",
    script: txnScript,
  },
  {
    name: "who may connect to a service, of 10,000 intentions",
    clients: [8],
    path: "/v1/connect/intentions/match?by=destination&name=bench-to-500",
    prepare: intentions,
  },
  {
    name: "to whom a service may connect, of 10,000 intentions",
    clients: [8],
    path: "/v1/connect/intentions/match?by=source&name=bench-from-500",
    prepare: intentions,
  },
  {
    name: "whether a certificate may connect, of 10,000 intentions",
    clients: [8],
    path: "/",
    prepare: intentions,
    script: authorizeScript,
  },
  {
    name: "new leaf certificates",
    clients: [1, 8],
    path: "/",
    prepare: (url) =>
      put(url, "/v1/connect/ca/configuration", {
        Provider: "consul",
        Config: {
          LeafCertTTL: "72h",
          IntermediateCertTTL: "8760h",
          RootCertTTL: "87600h",
          CSRMaxPerSecond: 0,
        },
      }),
    script: leafScript,
  },
  changingList,
];
