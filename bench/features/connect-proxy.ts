/** New connections through two built-in proxies: a TLS handshake, an authorization and one round trip each. */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { until } from "../support/cluster.ts";
import type { Feature, Side } from "./side.ts";

const ports = { service: 7000, inbound: 7200 };

/** Upstream listeners bind to 127.0.0.1, so each side needs its own port. */
const upstreamPorts = new WeakMap<Side, number>();

async function ping(side: Side): Promise<true> {
  const socket = connect(upstreamPorts.get(side) ?? 0, "127.0.0.1");
  try {
    socket.write("ping");
    const hasReply = await Promise.race([
      once(socket, "data").then(() => true),
      once(socket, "close").then(() => false),
    ]);
    if (!hasReply) throw new Error("the proxy closed the connection");
    return true;
  } finally {
    socket.destroy();
  }
}

async function startProxies(side: Side): Promise<void> {
  const { address, http } = side.client;
  createServer((socket) => socket.on("error", () => socket.destroy()).pipe(socket))
    .listen(ports.service, address)
    .unref();
  const Sources = [{ Name: "app", Action: "allow" }];
  await http.put("/v1/config", { Kind: "service-intentions", Name: "web", Sources });

  const port = await freePortRun(1);
  upstreamPorts.set(side, port);
  const inbound = [`-service-addr=${address}:${ports.service}`, `-listen=${address}:${ports.inbound}`];
  side.startDaemon("connect", "proxy", "-service=web", "-register", ...inbound);
  side.startDaemon("connect", "proxy", "-service=app", `-upstream=web:${port}`);
  await until("the proxies", () => Bun.sleep(200).then(() => ping(side)));
}

export const connectProxy: Feature = {
  name: "connect proxy, each of N new connections",
  size: 30,
  prepare: startProxies,
  measure: async (side, size) => ({ "CPU ms": await side.cpuMsEach(size, () => ping(side)) }),
};
