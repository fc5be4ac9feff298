/**
 * Unary gRPC client with pooled connections to servers.
 *
 * An idle connection is closed after a timeout. A busy one is pinged, because a blocking query may wait for minutes and
 * a host that loses power sends no reset.
 */
import type { ClientHttp2Session } from "node:http2";
import { makingCallPrefix } from "../../domain/errors/code.ts";
import { messageOf } from "../../lib/errors.ts";
import { hostPort, type Connection, type Net } from "../../lib/net.ts";
import type { GrpcCaller, GrpcReply, GrpcRequest } from "../../rpc/grpc/grpc-caller.ts";
import type { RpcServer } from "../../rpc/service.ts";
import { decodeGrpcMessage, grpcStatus } from "../../wire/grpc/framing.ts";
import { relayedGrpcError } from "../../wire/grpc/grpc-error.ts";
import { dialError, RpcConnectionError, RpcTimeoutError } from "../../wire/rpc/error-text.ts";
import { toDuplex } from "./connection-duplex.ts";
import { GrpcExchange, grpcHeaders, openSession } from "./http2-client.ts";
import { startTimer } from "../timer.ts";

const connectTimeoutMs = 10_000;
/** Far above the size of a full list of peerings. */
const responseBytesMax = 64 * 1024 * 1024;

export interface GrpcCallerOptions {
  readonly idleMs: number;
  /** Consul servers close connections that ping more often than every 15 seconds. */
  readonly keepaliveMs: number;
  readonly keepaliveTimeoutMs: number;
}
export const defaultGrpcCallerOptions: GrpcCallerOptions = {
  idleMs: 60_000,
  keepaliveMs: 30_000,
  keepaliveTimeoutMs: 10_000,
};

type Server = Pick<RpcServer, "rpc" | "datacenter">;

/** `leadingByte` is the RPC type byte that selects gRPC on the server's RPC port. */
export function openGrpcCaller(
  net: Pick<Net, "connect">,
  leadingByte: number,
  options: GrpcCallerOptions = defaultGrpcCallerOptions,
): GrpcCaller {
  const connections = new Map<string, Promise<PooledConnection>>();
  const end = (keySuffix: string, close: (pooled: PooledConnection) => void): void => {
    for (const [poolKey, made] of connections) {
      if (poolKey.endsWith(keySuffix)) made.then(close, () => undefined);
    }
  };

  const connectionTo = (server: Server): Promise<PooledConnection> => {
    const poolKey = `${server.datacenter ?? ""} ${hostPort(server.rpc)}`;
    const known = connections.get(poolKey);
    if (known !== undefined) return known;

    const forget = (): void => {
      if (connections.get(poolKey) === made) connections.delete(poolKey);
    };
    const made = dial(net, server).then((connection) => {
      connection.write(Uint8Array.of(leadingByte));
      return new PooledConnection({ connection, server, forget }, options);
    });
    connections.set(poolKey, made);
    made.catch(forget);
    return made;
  };

  return {
    call: async (server, request) => {
      let pooled = await connectionTo(server);
      // The connection may have closed since its last use.
      if (!pooled.isOpen) pooled = await connectionTo(server);
      return pooled.call(request);
    },
    lost: (at) => end(` ${hostPort(at)}`, (pooled) => pooled.discard()),
    close: () => end("", (pooled) => pooled.close()),
  };
}

async function dial(net: Pick<Net, "connect">, { rpc, datacenter }: Server): Promise<Connection> {
  try {
    const poolKey = datacenter === undefined ? {} : { datacenter };
    return await net.connect(rpc, { timeoutMs: connectTimeoutMs, ...poolKey });
  } catch (error) {
    throw dialError(hostPort(rpc), error);
  }
}

/** One pooled connection. */
class PooledConnection {
  readonly #session: ClientHttp2Session;
  readonly #connection: Connection;
  readonly #forget: () => void;
  readonly #options: GrpcCallerOptions;
  #callCount = 0;
  /** Idle timeout, or keepalive timer while calls are in flight. */
  #timer: Disposable | undefined;

  constructor(
    {
      connection,
      server,
      forget,
    }: { readonly connection: Connection; readonly server: Server; readonly forget: () => void },
    options: GrpcCallerOptions,
  ) {
    this.#connection = connection;
    this.#forget = forget;
    this.#options = options;
    this.#session = openSession(`http://${hostPort(server.rpc)}`, toDuplex(connection, new Uint8Array()));
    // Connection errors surface through the calls.
    this.#session.on("error", () => this.close());
    this.#session.on("goaway", forget);
    this.#session.on("close", () => this.close());
  }

  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  async call(request: GrpcRequest): Promise<GrpcReply> {
    this.#callCount += 1;
    if (this.#callCount === 1) this.#schedulePing();
    try {
      return await callOn(this.#session, request);
    } finally {
      this.#callCount -= 1;
      if (this.#callCount === 0) this.#startIdleTimer();
    }
  }

  close(): void {
    this.#timer?.[Symbol.dispose]();
    this.#forget();
    this.#session.destroy();
    // A session does not close a stream that it did not open.
    this.#connection.destroy();
  }

  /** Also drops the requests that have not reached the server. */
  discard(): void {
    this.#connection.reset?.();
    this.close();
  }

  #startIdleTimer(): void {
    this.#timer?.[Symbol.dispose]();
    if (this.isOpen) this.#timer = startTimer(this.#options.idleMs, () => this.close());
  }

  #schedulePing(): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = startTimer(this.#options.keepaliveMs, () => {
      if (!this.isOpen) return;
      this.#timer = startTimer(this.#options.keepaliveTimeoutMs, () => this.discard());
      this.#session.ping(() => {
        if (this.#callCount > 0 && this.isOpen) this.#schedulePing();
      });
    });
  }
}

async function callOn(session: ClientHttp2Session, request: GrpcRequest): Promise<GrpcReply> {
  const { path, metadata, message, timeoutMs, signal } = request;
  const broken = (reason: string): Error =>
    new RpcConnectionError(makingCallPrefix + reason, { mayHaveArrived: true });

  const exchange = new GrpcExchange(session, { ...metadata, ...grpcHeaders(path) });
  const cancel = (): void => exchange.cancel();
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
  const late = startTimer(timeoutMs, () => {
    reject(new RpcTimeoutError(`${makingCallPrefix}no response within ${timeoutMs} ms`));
    cancel();
  });
  signal?.addEventListener("abort", cancel);
  if (signal?.aborted === true) cancel();

  exchange
    .unary(message, responseBytesMax)
    .then(resolve, (error: unknown) => reject(broken(messageOf(error))));
  const body = await promise.finally(() => {
    late[Symbol.dispose]();
    signal?.removeEventListener("abort", cancel);
  });

  const { outcome, headers } = exchange;
  if (outcome === undefined) throw broken("the response ended without a status");
  if (outcome.status !== grpcStatus.ok) throw relayedGrpcError(outcome.status, outcome.text);
  return { message: decodeGrpcMessage(body), header: (name) => String(headers?.[name] ?? "") };
}
