/** Rows of the catalog, health checks and DNS. */
import { transact } from "../support/http-client.ts";
import { queryTcp, queryUdp } from "../support/dns-queries.ts";
import { hostOf, hostWithRack, type Datacenter } from "./datacenter.ts";
import { clientCount, each, populate, putKey, requireText, type Operation, type Row } from "./row.ts";

function readAfterChange(path: string, text = ""): Row["prepare"] {
  return each(async ({ app }, at) => {
    await app.put("/v1/catalog/register", {
      ...hostOf(0),
      Service: { ID: "web", Service: "web", Port: 8080, Tags: ["blue", `v${at}`] },
      Check: { CheckID: "web", Name: "web", ServiceID: "web", Status: "passing", Output: `${at}` },
    });
    await requireText(app.get(path), text);
  });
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

async function prepareCoordinates({ app, server }: Datacenter): Promise<Operation> {
  const count = 250;
  await populate(count, (at) => {
    const Vec = Array.from({ length: 8 }, () => Math.random() / 100);
    const Coord = { Vec, Error: 0.2, Adjustment: 0, Height: 0.0001 };
    return app.put("/v1/coordinate/update", { Node: hostOf(at).Node, Coord });
  });
  // A server applies coordinates every five seconds.
  await server.untilLists("/v1/coordinate/nodes", '"host-', count);
  return (at) => requireText(app.get(`/v1/coordinate/node/host-${at}`), "Vec");
}

/** Changes one node's metadata, and selects that node by the new value. */
async function prepareNodeSearch({ app }: Datacenter): Promise<Operation> {
  await transact(app, 3_000, (at) => [{ Node: { Verb: "set", Node: hostWithRack(at) } }]);
  return async (at) => {
    await app.put("/v1/catalog/register", { ...hostOf(0), NodeMeta: { run: `${at}` } });
    await requireText(app.get(`/v1/catalog/nodes?node-meta=run:${at}`), "host-0");
  };
}

export const catalogRows: readonly Row[] = [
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
];

/** These need the large catalog. */
export const largeCatalogRows: readonly Row[] = [
  {
    name: "DNS A, each name once, 5,000 services",
    count: 300,
    prepare: each(({ client }, at) => queryUdp(client, `svc-${at}.service.consul`, "A")),
  },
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
  {
    name: "catalog services by node metadata, 5,000, after a change",
    count: 15,
    concurrency: 1,
    prepare: readAfterChange("/v1/catalog/services?node-meta=rack:r0", "svc-0"),
  },
  {
    name: "UI services, 5,000, after a change",
    count: 5,
    concurrency: 1,
    prepare: readAfterChange("/v1/internal/ui/services", "svc-0"),
  },
  { name: "coordinate of a node, each once", count: 125, prepare: prepareCoordinates },
  {
    name: "catalog nodes by metadata, 3,000, after a change",
    count: 50,
    concurrency: 1,
    prepare: prepareNodeSearch,
  },
];
