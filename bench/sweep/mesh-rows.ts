/** Rows of config entries, intentions, certificates and proxies. */
import { AdsProxy } from "../../tools/harness/ads-proxy.ts";
import type { HttpClient, Reply } from "../support/http-client.ts";
import { ports } from "../support/cluster.ts";
import { appToken, hostOf, type Datacenter } from "./datacenter.ts";
import { each, populate, requireText, type Operation, type Row } from "./row.ts";

function allow(http: HttpClient, destination: string, sources: readonly string[]): Promise<Reply> {
  const Sources = sources.map((Name) => ({ Name, Action: "allow" }));
  return http.put("/v1/config", { Kind: "service-intentions", Name: destination, Sources });
}

/** Creates 300 config entries of two intentions. The first 50 replace those of the row that writes entries. */
function createIntentions({ server }: Datacenter): Promise<void> {
  return populate(300, (at) => allow(server.http, `d${at}`, [`s${at}`, `s${at + 1}`]));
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

export const meshRows: readonly Row[] = [
  {
    name: "config entry write",
    count: 150,
    prepare: each(({ app }, at) => allow(app, `d${at % 50}`, [`s${at}`])),
  },
  {
    name: "intention check",
    count: 300,
    prepare: each(({ app }, at) =>
      app.get(`/v1/connect/intentions/check?source=s${at}&destination=d${at % 50}`),
    ),
  },
  {
    name: "leaf certificate",
    count: 60,
    prepare: each(({ app }, at) => app.get(`/v1/agent/connect/ca/leaf/leaf-${at}`)),
  },
  { name: "xDS endpoint update", count: 30, concurrency: 1, prepare: prepareEndpointUpdate },
  {
    name: "discovery chain, each service once",
    count: 300,
    prepare: each(({ app }, at) => app.get(`/v1/discovery-chain/chain-${at}`)),
  },
];

export const largeMeshRows: readonly Row[] = [
  {
    name: "config entry read, each entry once",
    count: 150,
    prepare: async (datacenter) => {
      await datacenter.once(createIntentions);
      return (at) => datacenter.app.get(`/v1/config/service-intentions/d${at}`);
    },
  },
  {
    name: "intention list, 600, after a change",
    count: 20,
    concurrency: 1,
    prepare: async (datacenter) => {
      const { app } = datacenter;
      await datacenter.once(createIntentions);
      return async (at) => {
        await allow(app, "d0", [`new-${at}`]);
        await requireText(app.get("/v1/connect/intentions"), `new-${at}`);
      };
    },
  },
];
