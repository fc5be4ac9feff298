/** Implements `Net` from `lib/net.ts` on real sockets. */
import { createServer, isIP, type Socket } from "node:net";
import { lookupMsMax } from "../../lib/async/lookups.ts";
import { bindErrorMessage } from "../../lib/text/bind-text.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import {
  hostPort,
  type Connection,
  type ConnectOptions,
  type Net,
  type NetAddress,
  type NetListener,
} from "../../lib/net.ts";
import { connectHost } from "../outbound/connect.ts";
import { Deadline } from "../outbound/deadline.ts";
import { createHostResolver, resolveWithSystem, type ResolveHost } from "./addresses.ts";
import { SocketConnection, toNetworkError } from "./socket-connection.ts";
import { bindDatagrams } from "./udp.ts";
import { serveDatagrams } from "./udp-server.ts";

const socketOptions = { allowHalfOpen: true, noDelay: true, keepAlive: true };
const resolveWithDns = createHostResolver();

type Wrap = (socket: Socket) => Connection;

/** Asks the system's resolver for every name. */
export const systemNet: Net = {
  ...tcpNet((socket) => new SocketConnection(socket)),
  bindUdp: (at, receive) => bindDatagrams(at, receive).catch(throwNetworkError),
  serveUdp: (at, serve) => serveDatagrams(at, serve).catch(throwNetworkError),
  resolve: (host) => resolveIpv4First(host, resolveWithSystem),
};

/** Like `systemNet`, but `resolve` asks DNS itself: an agent may look up many join addresses, recursors and sinks. */
export const agentNet: Net = { ...systemNet, resolve: (host) => resolveIpv4First(host, resolveWithDns) };

async function resolveIpv4First(host: string, resolveHost: ResolveHost): Promise<readonly string[]> {
  try {
    using deadline = new Deadline(lookupMsMax, new AbortController().signal);
    const found = await resolveHost(host, deadline.signal);
    return found.toSorted((a, b) => isIP(a) - isIP(b));
  } catch (error) {
    throw toLookupError(host, error);
  }
}

/** `wrap` receives each socket that is dialed or accepted, and may set its options. */
export function tcpNet(wrap: Wrap): Pick<Net, "connect" | "listen"> {
  return {
    connect: (to, options) => connectTcp(to, options, wrap),
    listen: (at, accept) => listenTcp(at, (socket) => accept(wrap(socket))),
  };
}

function throwNetworkError(error: unknown): never {
  throw toNetworkError(error);
}

async function connectTcp(
  to: NetAddress,
  { timeoutMs, localHost }: ConnectOptions,
  wrap: Wrap,
): Promise<Connection> {
  const options = {
    ...socketOptions,
    port: to.port,
    ...(localHost === undefined ? {} : { localAddress: localHost }),
  };
  using deadline = new Deadline(timeoutMs, new AbortController().signal);
  const resolveHost = deadline.excluding(resolveWithSystem);
  return wrap(await connectHost({ host: to.host, resolveHost }, options, deadline.signal));
}

function listenTcp(at: NetAddress, accept: (socket: Socket) => void): Promise<NetListener> {
  return new Promise((resolve, reject) => {
    const server = createServer(socketOptions, accept);
    server.once("error", (error) => {
      const { errno, message, address } = toNetworkError(error);
      const text = bindErrorMessage("tcp", hostPort(at), { errno, message });
      reject(new NetworkError(text, { errno, address, cause: error }));
    });

    server.listen({ host: at.host, port: at.port }, () => {
      const bound = server.address();
      const port = typeof bound === "object" && bound !== null ? bound.port : at.port;
      resolve({
        address: { host: at.host, port },
        close: () =>
          new Promise((done) => {
            server.close();
            // Does not wait for open connections: their handlers own them, and the port is already free.
            done();
          }),
      });
    });
  });
}

/** Strips the "lookup HOST" prefix, which callers add themselves, and keeps the system's error code. */
function toLookupError(host: string, error: unknown): NetworkError {
  const { message, cause, errno, address } = toNetworkError(error);
  const reason =
    error instanceof Error && error.cause !== undefined ? toNetworkError(error.cause).errno : errno;
  return new NetworkError(message.replace(`lookup ${host}: `, ""), { errno: reason, address, cause });
}
