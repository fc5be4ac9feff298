/** Implements `Net` from `lib/net.ts` on real sockets. */
import { connect, createServer } from "node:net";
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
import { createHostResolver } from "./addresses.ts";
import { SocketConnection, toNetworkError } from "./socket-connection.ts";
import { bindDatagrams } from "./udp.ts";
import { serveDatagrams } from "./udp-server.ts";
import { startTimer } from "../timer.ts";

/** Total timeout for a lookup, across all configured name servers. */
const resolveTimeoutMs = 30_000;

export const systemNet: Net = {
  connect: connectTcp,
  listen: listenTcp,
  bindUdp: (at, receive) => bindDatagrams(at, receive).catch(throwNetworkError),
  serveUdp: (at, serve) => serveDatagrams(at, serve).catch(throwNetworkError),
  resolve: createResolve(),
};

function createResolve(): Net["resolve"] {
  const resolveHost = createHostResolver();
  return async (host) => {
    try {
      return await resolveHost(host, AbortSignal.timeout(resolveTimeoutMs));
    } catch (error) {
      throw toLookupError(host, error);
    }
  };
}

function throwNetworkError(error: unknown): never {
  throw toNetworkError(error);
}

function connectTcp(to: NetAddress, options: ConnectOptions): Promise<Connection> {
  return new Promise((resolve, reject) => {
    const socket = connect({
      host: to.host,
      port: to.port,
      noDelay: true,
      keepAlive: true,
      allowHalfOpen: true,
      ...(options.localHost === undefined ? {} : { localAddress: options.localHost }),
    });

    const timer = startTimer(options.timeoutMs, () => {
      fail(Object.assign(new Error(`dial tcp ${to.host}:${to.port}: i/o timeout`), { code: "ETIMEDOUT" }));
    });
    const fail = (error: unknown): void => {
      timer[Symbol.dispose]();
      socket.destroy();
      reject(toNetworkError(error));
    };

    socket.once("error", fail);
    socket.once("connect", () => {
      timer[Symbol.dispose]();
      socket.off("error", fail);
      resolve(new SocketConnection(socket));
    });
  });
}

function listenTcp(at: NetAddress, accept: (connection: Connection) => void): Promise<NetListener> {
  return new Promise((resolve, reject) => {
    const server = createServer({ allowHalfOpen: true, noDelay: true, keepAlive: true }, (socket) => {
      accept(new SocketConnection(socket));
    });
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
