/** The operations, in the order in which they run. */
import { generateKeyPairSync, sign } from "node:crypto";
import { AdsProxy } from "../../tools/harness/ads-proxy.ts";
import type { HttpClient, Reply } from "../support/http-client.ts";
import { jsonOf, ports } from "../support/cluster.ts";
import { appToken, hostOf, type Datacenter } from "./datacenter.ts";
import { queryTcp, queryUdp } from "../support/dns-queries.ts";

export const clientCount = 4;

/** `at` counts on from the cold operations to the warm ones. */
type Operation = (at: number) => Promise<unknown>;

export interface Row {
  readonly name: string;
  /** Number of cold operations, and again of warm ones. */
  readonly count: number;
  /** Defaults to `clientCount`. */
  readonly concurrency?: number;
  readonly needsLargeCatalog?: boolean;
  readonly prepare: (datacenter: Datacenter, cleanup: AsyncDisposableStack) => Operation | Promise<Operation>;
}

/** Declares an operation that needs no preparation. */
function each(operate: (datacenter: Datacenter, at: number) => Promise<unknown>): Row["prepare"] {
  return (datacenter) => (at) => operate(datacenter, at);
}

async function putKey(app: HttpClient, path: string, value: string): Promise<void> {
  if (!(await jsonOf<boolean>(app.send("PUT", `/v1/kv/${path}`, Buffer.from(value)))))
    throw new Error(`${path} was refused`);
}

async function createSession(app: HttpClient): Promise<string> {
  return (await jsonOf<{ ID: string }>(app.put("/v1/session/create", { TTL: "1h" }))).ID;
}

async function secretOf(reply: Promise<Reply>): Promise<string> {
  return (await jsonOf<{ SecretID: string }>(reply)).SecretID;
}

function readAfterChange(path: string): Row["prepare"] {
  return each(async ({ app }, at) => {
    await app.put("/v1/catalog/register", {
      ...hostOf(0),
      Service: { ID: "web", Service: "web", Port: 8080, Tags: ["blue", `v${at}`] },
      Check: { CheckID: "web", Name: "web", ServiceID: "web", Status: "passing", Output: `${at}` },
    });
    await app.get(path);
  });
}

async function prepareHandover({ app }: Datacenter): Promise<Operation> {
  const sessions = [await createSession(app), await createSession(app)];
  await putKey(app, `lock?acquire=${sessions[0]}`, "x");
  return async (at) => {
    const { index } = await app.get("/v1/kv/lock");
    await Promise.all([app.wait("/v1/kv/lock", index), putKey(app, `lock?release=${sessions[at % 2]}`, "x")]);
    await putKey(app, `lock?acquire=${sessions[(at + 1) % 2]}`, "x");
  };
}

async function prepareStatusChange({ app }: Datacenter): Promise<Operation> {
  await app.put("/v1/agent/service/register", { Name: "flap", Check: { CheckID: "flap", TTL: "1h" } });
  let reply = await app.get("/v1/health/checks/flap");
  return async (at) => {
    const Status = at % 2 === 0 ? "passing" : "warning";
    await app.put("/v1/agent/check/update/flap", { Status });
    while (!reply.body.includes(Status)) reply = await app.wait("/v1/health/checks/flap", reply.index);
  };
}

async function prepareLogin({ app, server }: Datacenter): Promise<Operation> {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const Config = { JWTValidationPubKeys: [publicKey.export({ type: "spki", format: "pem" })] };
  await server.http.put("/v1/acl/auth-method", { Name: "jwt", Type: "jwt", Config });
  await server.http.put("/v1/acl/binding-rule", { AuthMethod: "jwt", BindType: "service", BindName: "web" });
  const nowS = Math.floor(Date.now() / 1000);
  const claims = { sub: "a", iat: nowS - 60, nbf: nowS - 60, exp: nowS + 3600 };
  const signed = [{ alg: "RS256", typ: "JWT" }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const BearerToken = `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}`;
  return async () => {
    const secret = await secretOf(
      app.withToken("").post("/v1/acl/login", { AuthMethod: "jwt", BearerToken }),
    );
    await app.withToken(secret).post("/v1/acl/logout");
  };
}

async function prepareEndpointUpdate(
  { app, client }: Datacenter,
  cleanup: AsyncDisposableStack,
): Promise<Operation> {
  const Upstreams = [{ DestinationName: "web", LocalBindPort: 9000 }];
  const Connect = { SidecarService: { Checks: [{ TTL: "1h" }], Proxy: { Upstreams } } };
  await app.put("/v1/agent/service/register", { Name: "front", Port: 80, Connect });
  cleanup.defer(async () => void (await app.put("/v1/agent/service/deregister/front")));
  const proxy = cleanup.use(
    new AdsProxy({ host: client.address, grpcPort: ports.grpc, id: "front-sidecar-proxy", token: appToken }),
  );
  const hasEndpoint = (address: string): boolean =>
    proxy.names.some((name) =>
      Buffer.from(proxy.bytesOf("endpoint", name.replace("endpoint ", "")) ?? []).includes(address),
    );
  const upstream = {
    Kind: "connect-proxy",
    Service: "web-proxy",
    Port: 21_000,
    Proxy: { DestinationServiceName: "web" },
  };
  const move = async (Address: string): Promise<void> => {
    await app.put("/v1/catalog/register", { ...hostOf(0), Service: { ...upstream, Address } });
    await proxy.until(() => hasEndpoint(Address));
  };
  await move("198.19.1.250");
  return (at) => move(`198.19.1.${100 + at}`);
}

const keyRows: readonly Row[] = [
  { name: "kv put", count: 400, prepare: each(({ app }, at) => putKey(app, `a/${at}`, "v".repeat(200))) },
  // Reads the keys of the previous row.
  { name: "kv get, each key once", count: 400, prepare: each(({ app }, at) => app.get(`/v1/kv/a/${at}`)) },
  {
    name: "kv cas and delete",
    count: 200,
    prepare: each(async ({ app }, at) => {
      await putKey(app, `c/${at}?cas=0`, "v");
      await app.send("DELETE", `/v1/kv/c/${at}`);
    }),
  },
  {
    name: "txn of 10 sets",
    count: 200,
    prepare: each(({ app }, at) =>
      app.put(
        "/v1/txn",
        Array.from({ length: 10 }, (_, key) => ({
          KV: { Verb: "set", Key: `t/${key}`, Value: btoa(`${at}`) },
        })),
      ),
    ),
  },
  {
    name: "session create and destroy",
    count: 200,
    prepare: each(async ({ app }) => app.put(`/v1/session/destroy/${await createSession(app)}`)),
  },
  {
    name: "session renew",
    count: 400,
    prepare: async ({ app }) => {
      const session = await createSession(app);
      return () => app.put(`/v1/session/renew/${session}`);
    },
  },
  {
    name: "acquire by the holder",
    count: 200,
    prepare: async ({ app }) => {
      const session = await createSession(app);
      return (at) => putKey(app, `own?acquire=${session}`, `${at}`);
    },
  },
  { name: "lock handover", count: 150, concurrency: 1, prepare: prepareHandover },
];

const catalogRows: readonly Row[] = [
  {
    name: "check TTL pass, unchanged",
    count: 400,
    prepare: async ({ app }) => {
      for (let at = 0; at < clientCount; at += 1)
        await app.put("/v1/agent/check/register", { Name: `ttl${at}`, TTL: "1h" });
      return (at) => app.put(`/v1/agent/check/pass/ttl${at % clientCount}`);
    },
  },
  { name: "check TTL, new status in the catalog", count: 100, concurrency: 1, prepare: prepareStatusChange },
  {
    name: "agent register and deregister",
    count: 150,
    prepare: each(async ({ app }, at) => {
      await app.put("/v1/agent/service/register", {
        ID: `s${at}`,
        Name: "temp",
        Port: 80,
        Check: { TTL: "1h" },
      });
      await app.put(`/v1/agent/service/deregister/s${at}`);
    }),
  },
  {
    name: "catalog register and deregister",
    count: 200,
    prepare: each(async ({ app }, at) => {
      const Service = { Service: "temp", Port: 80 };
      await app.put("/v1/catalog/register", { Node: `x${at}`, Address: "198.19.0.1", Service });
      await app.put("/v1/catalog/deregister", { Node: `x${at}` });
    }),
  },
  {
    name: "health of 10, after a change",
    count: 200,
    prepare: readAfterChange("/v1/health/service/web?passing"),
  },
  {
    name: "health of 10, with a filter",
    count: 300,
    prepare: each(({ app }, at) =>
      app.get(`/v1/health/service/web?filter=${encodeURIComponent(`Service.Port != ${at}`)}`),
    ),
  },
  {
    name: "prepared query",
    count: 300,
    prepare: async ({ app }) => {
      await app.post("/v1/query", { Name: "q", Service: { Service: "web", OnlyPassing: true } });
      return () => app.get("/v1/query/q/execute");
    },
  },
];

const otherRows: readonly Row[] = [
  {
    name: "ACL token create and first use",
    count: 200,
    prepare: each(async ({ client: { http } }) => {
      const secret = await secretOf(http.put("/v1/acl/token", { Policies: [{ Name: "app" }] }));
      await http.withToken(secret).get("/v1/agent/services");
    }),
  },
  { name: "ACL login and logout, JWT", count: 150, prepare: prepareLogin },
  {
    name: "config entry write",
    count: 150,
    prepare: each(({ app }, at) =>
      app.put("/v1/config", {
        Kind: "service-intentions",
        Name: `d${at % 50}`,
        Sources: [{ Name: `s${at}`, Action: "allow" }],
      }),
    ),
  },
  {
    name: "intention check",
    count: 300,
    prepare: each(({ app }, at) =>
      app.get(`/v1/connect/intentions/check?source=s${at}&destination=d${at % 50}`),
    ),
  },
  { name: "event fire", count: 100, prepare: each(({ app }, at) => app.put("/v1/event/fire/deploy", at)) },
  {
    name: "leaf certificate",
    count: 60,
    prepare: each(({ app }, at) => app.get(`/v1/agent/connect/ca/leaf/leaf-${at}`)),
  },
  { name: "xDS endpoint update", count: 30, concurrency: 1, prepare: prepareEndpointUpdate },
  {
    name: "DNS SRV over TCP, new connection",
    count: 300,
    prepare: each(({ client }) => queryTcp(client, "web.service.consul", "SRV")),
  },
  {
    name: "DNS node",
    count: 300,
    prepare: each(({ client }, at) => queryUdp(client, `host-${at % 10}.node.consul`, "A")),
  },
  { name: "agent self", count: 100, prepare: each(({ app }) => app.get("/v1/agent/self")) },
  { name: "agent metrics", count: 100, prepare: each(({ app }) => app.get("/v1/agent/metrics")) },
  { name: "agent members", count: 300, prepare: each(({ app }) => app.get("/v1/agent/members")) },
];

const largeCatalogRows: readonly Row[] = [
  {
    name: "DNS PTR, 5,000 services",
    count: 100,
    prepare: each(({ client }, at) => queryUdp(client, `${at}.0.18.198.in-addr.arpa`, "PTR")),
  },
  {
    name: "catalog services, 5,000, after a change",
    count: 15,
    concurrency: 1,
    prepare: readAfterChange("/v1/catalog/services"),
  },
  {
    name: "health state any, 5,000, after a change",
    count: 10,
    concurrency: 1,
    prepare: readAfterChange("/v1/health/state/any"),
  },
  {
    name: "health checks of a service, 5,000 others",
    count: 100,
    prepare: each(({ app }, at) => app.get(`/v1/health/checks/svc-${at}`)),
  },
  {
    name: "health state critical, 5,000, after a change",
    count: 50,
    concurrency: 1,
    prepare: each(async ({ app }, at) => {
      const Check = { CheckID: "disk", Name: "disk", Status: "critical", Output: `${at}` };
      await app.put("/v1/catalog/register", { ...hostOf(1), Check });
      await app.get("/v1/health/state/critical");
    }),
  },
  {
    name: "snapshot save, 5,000 services",
    count: 3,
    concurrency: 1,
    prepare: each(async ({ app, client }, at) => {
      await putKey(app, "mark", `${at}`);
      await client.http.get("/v1/snapshot");
    }),
  },
];

export const rows: readonly Row[] = [
  ...keyRows,
  ...catalogRows,
  ...otherRows,
  ...largeCatalogRows.map((row) => ({ ...row, needsLargeCatalog: true })),
];
