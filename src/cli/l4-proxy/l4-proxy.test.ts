import { afterEach, describe, expect, test } from "bun:test";
import type { HttpRequest, HttpTransport } from "../../client/http/transport.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import type { Connection, Net } from "../../lib/net.ts";
import type { MeshNet } from "../host.ts";
import { L4Proxy } from "./l4-proxy.ts";
import { publicListenerAt, parseUpstream, planOfService, type L4Plan } from "./plan.ts";
import { testClient } from "./testing/kit.ts";

const uriOf = (service: string): string => `spiffe://1.consul/ns/default/dc/dc1/svc/${service}`;
/** Service certificate presented by each address. */
const shown: Readonly<Record<string, string>> = { "10.0.0.1": "web", "10.0.0.2": "db", "10.0.0.3": "thief" };
/** Presents the certificate of whichever service is requested. */
const gateway = "10.0.0.4";
/** Mesh gateway of the peer `east`, in front of its `db`. */
const beyond = { host: "10.9.0.1", uri: "spiffe://2.consul/ns/default/dc/dc1/svc/db", root: "root of east" };

/** The local mesh gateway, which forwards peers' requests. */
const ownGateway = { host: "10.0.0.5", uri: "spiffe://1.consul/gateway/mesh/dc/dc1" };

const ofEast = {
  Port: 21_000,
  Connect: { PeerMeta: { SNI: ["db.default.east"], SpiffeID: [beyond.uri] } },
};

/** Underlying connection of a TLS connection. After the takeover, only the wrapper can close it. */
class Covered implements Connection {
  readonly #inner: Connection;
  readonly local: Connection["local"];
  readonly remote: Connection["remote"];
  readonly handle: Connection["handle"];
  readonly write: Connection["write"];
  readonly end = (): void => this.#inner.end();
  readonly pause = (): void => this.#inner.pause();
  readonly resume = (): void => this.#inner.resume();
  #isTaken = false;

  constructor(inner: Connection) {
    this.#inner = inner;
    [this.local, this.remote] = [inner.local, inner.remote];
    this.handle = (handler) => inner.handle(handler);
    this.write = (bytes) => inner.write(bytes);
  }

  takenOver(): Connection {
    this.#isTaken = true;
    return this.#inner;
  }

  destroy(): void {
    if (!this.#isTaken) this.#inner.destroy();
  }
}

/** Fakes mTLS with plain connections. The address determines the certificate. */
function meshOf(net: Net): MeshNet {
  const withPeer = (connection: Connection, host: string): Awaited<ReturnType<MeshNet["accept"]>> => ({
    connection,
    peer: { uri: uriOf(shown[host] ?? ""), serial: "01" },
  });
  return {
    listen: (at, accept) => net.listen(at, (client) => accept(new Covered(client))),
    connect: (to, options) => net.connect(to, options),
    accept: async (client, { callers }) => {
      const found = withPeer((client as Covered).takenOver(), client.remote.host);
      if (client.remote.host === ownGateway.host) {
        return { ...found, peer: { ...found.peer, uri: ownGateway.uri } };
      }
      if (client.remote.host !== beyond.host) return found;
      if (callers.some(({ authorities }) => authorities.includes(beyond.root))) {
        return { ...found, peer: { ...found.peer, uri: beyond.uri } };
      }
      found.connection.destroy();
      throw new Error("distrust");
    },
    connectSecurely: async (to, { authorities }, { timeoutMs, announces }) => {
      if (authorities.join() !== (to.host === beyond.host ? beyond.root : "root")) {
        throw new Error("distrust");
      }
      const { connection, peer } = withPeer(await net.connect(to, { timeoutMs }), to.host);
      const [requested = ""] = announces.split(".");
      if (to.host === beyond.host) return { connection, peer: { ...peer, uri: beyond.uri } };
      return { connection, peer: to.host === gateway ? { ...peer, uri: uriOf(requested) } : peer };
    },
  };
}

let ending = new AbortController();
afterEach(() => {
  ending.abort();
  ending = new AbortController();
});

interface Cluster {
  /** Addresses of the `db` instances. */
  readonly places?: readonly string[];
  /** `undefined` makes the authorization request fail. */
  readonly isAuthorized?: boolean | undefined;
}

/** Fake agent that serves certificates and instances of `db`. */
function agentOf({ places: locations = [], isAuthorized }: Cluster): HttpTransport {
  const responses: Readonly<Record<string, unknown>> = {
    "/v1/agent/connect/ca/roots": { TrustDomain: "1.consul", Roots: [{ RootCert: "root" }] },
    "/v1/agent/connect/ca/callers/db": [{ TrustDomain: "2.consul", RootPEMs: [beyond.root] }],
    "/v1/agent/connect/ca/peer/east": { TrustDomain: "2.consul", RootPEMs: [beyond.root] },
    "/v1/agent/connect/authorize": { Authorized: isAuthorized, Reason: "said so" },
    "/v1/query/near/execute": {
      Service: "db",
      PeerName: "east",
      Nodes: [{ Node: { Address: beyond.host }, Service: ofEast }],
    },
    "/v1/health/connect/db": locations.map((Address) => ({
      Node: { Address, Datacenter: "dc1" },
      Service:
        Address === beyond.host
          ? ofEast
          : Address === gateway
            ? { Kind: "terminating-gateway", Service: "out", Port: 21_000 }
            : { Port: 21_000, Proxy: { DestinationServiceName: "db" } },
    })),
  };
  return {
    send: async ({ target, signal }: HttpRequest) => {
      const [path = "", query = ""] = target.split("?");
      // Nothing changes, so blocking queries wait until aborted.
      if (query.includes("index=")) {
        await new Promise((resolve) => signal?.addEventListener("abort", resolve));
      }
      const body = path.startsWith("/v1/agent/connect/ca/leaf/")
        ? { CertPEM: "cert", PrivateKeyPEM: "key" }
        : responses[path];
      async function* bytes(): AsyncGenerator<Uint8Array> {
        yield new TextEncoder().encode(JSON.stringify(body));
      }
      const status = path.endsWith("/authorize") && isAuthorized === undefined ? 403 : 200;
      return { status, header: (name) => (name === "x-consul-index" ? "7" : undefined), body: bytes() };
    },
    close: () => undefined,
  };
}

async function start(net: Net, cluster: Cluster, plan: L4Plan): Promise<L4Proxy> {
  const proxy = new L4Proxy(plan.service, {
    client: await testClient(agentOf(cluster)),
    net: meshOf(net),
    clock: new ManualClock(),
    log: () => undefined,
    signal: ending.signal,
    random: () => 0,
  });
  await proxy.follow(plan);
  return proxy;
}

/** Starts an echo server. */
async function echo(net: Net, host: string, port: number): Promise<void> {
  await net.listen({ host, port }, (client) =>
    client.handle({
      data: (bytes) => void client.write(bytes),
      ended: () => client.end(),
      closed: () => undefined,
    }),
  );
}

/** Sends "ping", half-closes and returns the reply; "closed" if the connection closes first. */
async function ping(net: Net, port: number, host: string): Promise<string> {
  return say(await net.connect({ host, port }, { timeoutMs: 1_000 }), "ping");
}

async function say(connection: Connection, words: string): Promise<string> {
  let received = "";
  const over = new Promise<string>((resolve) =>
    connection.handle({
      data: (bytes) => void (received += new TextDecoder().decode(bytes)),
      ended: () => resolve(received === "" ? "closed" : received),
      closed: () => resolve(received === "" ? "closed" : received),
    }),
  );
  connection.write(new TextEncoder().encode(words));
  connection.end();
  return over;
}

const upstream = parseUpstream("db:10.0.0.1:5432");
const toDb: L4Plan = { service: "web", inboundListener: undefined, upstreams: [upstream] };

describe("a connection to an upstream", () => {
  test("skips an instance that presents another identity", async () => {
    const net = new MemoryNet();
    for (const host of ["10.0.0.2", "10.0.0.3"]) await echo(net.host(host), host, 21_000);
    const local = net.host("10.0.0.1");
    await start(local, { places: ["10.0.0.3", "10.0.0.2"] }, toDb);
    expect(await ping(local, 5432, "10.0.0.1")).toBe("ping");
  });

  test("goes through a gateway that fronts the service", async () => {
    const net = new MemoryNet();
    await echo(net.host(gateway), gateway, 21_000);
    const local = net.host("10.0.0.1");
    await start(local, { places: [gateway] }, toDb);
    expect(await ping(local, 5432, "10.0.0.1")).toBe("ping");
  });

  test.each([{ ...upstream, peer: "east" }, { ...upstream, kind: "prepared_query", name: "near" } as const])(
    "reaches a peer cluster with its own CA, by a $kind",
    async (one) => {
      const net = new MemoryNet();
      await echo(net.host(beyond.host), beyond.host, 21_000);
      const local = net.host("10.0.0.1");
      await start(local, { places: [beyond.host] }, { ...toDb, upstreams: [one] });
      expect(await ping(local, 5432, "10.0.0.1")).toBe("ping");
    },
  );

  test("closes if the only instance is an impostor", async () => {
    const net = new MemoryNet();
    await echo(net.host("10.0.0.3"), "10.0.0.3", 21_000);
    const local = net.host("10.0.0.1");
    await start(local, { places: ["10.0.0.3"] }, toDb);
    expect(await ping(local, 5432, "10.0.0.1")).toBe("closed");
  });

  test("is refused after the upstream is removed from the plan", async () => {
    const local = new MemoryNet().host("10.0.0.1");
    const proxy = await start(local, {}, toDb);
    await proxy.follow({ ...toDb, upstreams: [] });
    expect(await ping(local, 5432, "10.0.0.1").catch(() => "refused")).toBe("refused");
  });
});

test.each([true, false, undefined])(
  "forwards an inbound connection only if the agent authorizes it: %p",
  async (isAuthorized) => {
    const net = new MemoryNet();
    const local = net.host("10.0.0.2");
    await echo(local, "127.0.0.1", 80);
    const inboundListener = publicListenerAt(
      { host: "10.0.0.2", port: 21_000 },
      { host: "127.0.0.1", port: 80 },
    );
    await start(local, { isAuthorized }, { service: "db", inboundListener, upstreams: [] });
    expect(await ping(net.host("10.0.0.1"), 21_000, "10.0.0.2")).toBe(
      isAuthorized === true ? "ping" : "closed",
    );
    await settled();
  },
);

test("forwards an inbound connection from a peer that the service is exported to", async () => {
  const net = new MemoryNet();
  const local = net.host("10.0.0.2");
  await echo(local, "127.0.0.1", 80);
  const inboundListener = publicListenerAt(
    { host: "10.0.0.2", port: 21_000 },
    { host: "127.0.0.1", port: 80 },
  );
  await start(local, { isAuthorized: true }, { service: "db", inboundListener, upstreams: [] });
  await settled();
  expect(await ping(net.host(beyond.host), 21_000, "10.0.0.2")).toBe("ping");
});

test.each([
  { isAuthorized: true, comes: "GET / HTTP/1.1" },
  { isAuthorized: false, comes: "HTTP/1.1 403 Forbidden" },
])("authorizes each request from a mesh gateway: $isAuthorized", async ({ isAuthorized, comes }) => {
  const net = new MemoryNet();
  const local = net.host("10.0.0.2");
  await echo(local, "127.0.0.1", 80);
  const inboundListener = publicListenerAt(
    { host: "10.0.0.2", port: 21_000 },
    { host: "127.0.0.1", port: 80 },
  );
  await start(local, { isAuthorized }, { service: "db", inboundListener, upstreams: [] });
  const request = `GET / HTTP/1.1\r\nHost: db\r\nX-Forwarded-Client-Cert: URI=${beyond.uri}\r\n\r\n`;
  const gateway = await net.host(ownGateway.host).connect(inboundListener.at, { timeoutMs: 1_000 });
  const response = await say(gateway, request);
  expect(response.split("\r\n")[0]).toBe(comes);
});

describe("plans", () => {
  test.each([
    ["db:5432", { kind: "service", name: "db", at: { host: "127.0.0.1", port: 5432 } }],
    ["db.query:127.0.0.9:80", { kind: "prepared_query", name: "db", at: { host: "127.0.0.9", port: 80 } }],
  ])("%s", (text, found) => expect(parseUpstream(text)).toMatchObject(found));

  test.each(["db", "db:x", "db.iron:1", ":1"])("%s is refused", (text) => {
    expect(() => parseUpstream(text)).toThrow("Upstream");
  });

  test("come from the registration of a proxy", () => {
    const { plan, problems } = planOfService({
      Kind: "connect-proxy",
      Port: 21_000,
      Proxy: {
        DestinationServiceName: "web",
        LocalServicePort: 80,
        Upstreams: [
          { DestinationName: "db", LocalBindPort: 5432 },
          { DestinationName: "no-port" },
          { DestinationName: "mail", DestinationPeer: "east", LocalBindPort: 25 },
        ],
      },
    });
    expect(plan).toMatchObject({
      service: "web",
      inboundListener: { at: { host: "0.0.0.0", port: 21_000 }, service: { host: "127.0.0.1", port: 80 } },
      upstreams: [
        { name: "db", peer: "", at: { port: 5432 } },
        { name: "mail", peer: "east", at: { port: 25 } },
      ],
    });
    expect(problems.length).toBe(1);
  });
});
