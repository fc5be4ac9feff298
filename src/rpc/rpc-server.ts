/**
 * Server RPC listener (port 8300). The first byte of a connection selects the protocol.
 *
 *     0 sequential RPC             1 Raft (handed off)     4 multiplexed RPC (yamux)     5 snapshot
 *     3 TLS around one of these    7 TLS without a client certificate     22 native TLS (ALPN)
 *
 * Anything else is closed. Source: protocol reference, RPC section 1.
 */
import { messageOf } from "../lib/errors.ts";
import { hostPort, type Connection, type Net, type NetAddress, type NetListener } from "../lib/net.ts";
import { TlsHandshakeError } from "../lib/errors/tls-refusal.ts";
import { defaultYamuxOptions } from "../wire/yamux/options.ts";
import { ConnectionLimiter, type CountedConnection } from "./connection-limiter.ts";
import { ConnectionServers, type ServingLimits, type ServingDeps } from "./connection-servers.ts";
import type { RpcTls, SecureConnection, SecureRequest } from "./rpc-tls.ts";
import { otherRpcTypes, rpcProtocols, rpcType, rpcTypeMax } from "../wire/rpc/rpc-type.ts";
import type { RpcService } from "./service.ts";
import { archiveBytesMax, type SnapshotService } from "../ports/snapshots.ts";

export interface RpcListenerOptions extends ServingLimits {
  /** Applies separately to the first byte, the TLS handshake and the first byte after it. */
  readonly firstByteTimeoutMs: number;
  /** Maximum open connections per IP address; further ones are closed immediately. */
  readonly connectionsPerClientMax: number;
}

/** Source: protocol reference, RPC section 1; limits of requests and archives are ours. */
export const defaultRpcListenerOptions: RpcListenerOptions = {
  firstByteTimeoutMs: 5_000,
  connectionsPerClientMax: 100,
  requestsPerConnectionMax: 32_768,
  requestBytesMax: 64 * 1024 * 1024,
  heldBytesPerConnectionMax: 256 * 1024 * 1024,
  archiveBytesMax,
  yamux: defaultYamuxOptions,
};

export interface RpcListenerDeps extends ServingDeps {
  readonly service: RpcService;
  readonly snapshots: SnapshotService;
  /** Absent means plaintext only. */
  readonly tls?: RpcTls;
  /** The only service reachable by agents that have no certificate yet. */
  readonly insecureService?: RpcService;
}

/** Takes ownership of a connection. `rest` holds bytes already read. */
export type ProtocolHandler = (connection: Connection, rest: Uint8Array) => void;

interface Registration {
  readonly take: ProtocolHandler;
  /** Restricts TLS connections to servers of this datacenter, identified by their certificate. */
  readonly isForServers: boolean;
}

/** A connection whose type is not known yet. */
interface Caller {
  readonly connection: CountedConnection;
  readonly from: string;
  /** TLS handshake result; `undefined` for plaintext. */
  readonly secure: SecureConnection | undefined;
}

export class RpcListener {
  readonly #deps: RpcListenerDeps;
  readonly #options: RpcListenerOptions;
  readonly #handlers = new Map<number, Registration>();
  readonly #clients: ConnectionLimiter;
  readonly #servers: ConnectionServers;
  readonly #open = new Set<Connection>();
  /** Unsupported type bytes that have already been logged. */
  readonly #loggedTypes = new Set<number>();
  #isClosed = false;

  constructor(deps: RpcListenerDeps, options: RpcListenerOptions = defaultRpcListenerOptions) {
    this.#deps = deps;
    this.#options = options;
    this.#clients = new ConnectionLimiter(options.connectionsPerClientMax);
    const servers = new ConnectionServers(deps, options);
    this.#servers = servers;
    const { service, snapshots } = deps;
    this.register(rpcType.single, (connection, rest) => servers.serveSingle(service, connection, rest));
    this.register(rpcType.multiplex, (connection, rest) => servers.serveMultiplex(service, connection, rest));
    this.register(rpcType.snapshot, (connection, rest) => servers.serveSnapshot(snapshots, connection, rest));
  }

  /** Routes connections that start with `firstByte` to `take`, without that byte. */
  register(
    firstByte: number,
    take: ProtocolHandler,
    options: { readonly isForServers?: boolean } = {},
  ): void {
    this.#handlers.set(firstByte, { take, isForServers: options.isForServers === true });
  }

  /** Accepts connections at `at`. Rejects with `NetworkError`. */
  listen(net: Net, at: NetAddress): Promise<NetListener> {
    return net.listen(at, (connection) => this.accept(connection));
  }

  accept(raw: Connection): void {
    const { log, metrics } = this.#deps;
    const from = hostPort(raw.remote);
    if (this.#isClosed) return raw.destroy();
    const connection = this.#clients.admit(raw, () => this.#open.delete(connection ?? raw));
    if (connection === undefined) {
      metrics.count("rpc.refused_conn");
      log.error("rejecting RPC conn because rpc_max_conns_per_client exceeded", { from });
      return raw.destroy();
    }
    metrics.count("rpc.accept_conn");
    this.#open.add(connection);
    this.#awaitType({ connection, from, secure: undefined });
  }

  get connectionCount(): number {
    return this.#open.size;
  }

  /** Changes `connectionsPerClientMax` without closing existing connections. */
  limitClients(max: number): void {
    this.#clients.limit(max);
  }

  /** Asks Proconsul agents to send no more requests on their pooled connections. Those that still arrive are served. */
  goAway(): void {
    this.#servers.goAway();
  }

  /** True while a connected agent has yet to acknowledge `goAway`. */
  get isGoAwayPending(): boolean {
    return this.#servers.isGoAwayPending;
  }

  /** Closes every connection, including those handed off. */
  close(): void {
    this.#isClosed = true;
    for (const connection of this.#open) connection.destroy();
  }

  #awaitType(caller: Caller): void {
    const { clock, log } = this.#deps;
    const { connection, from } = caller;
    const timer = clock.after(this.#options.firstByteTimeoutMs, () => {
      log.warn("an RPC connection sent no data", { from });
      connection.destroy();
    });

    let isTaken = false;
    connection.handle({
      data: (bytes) => {
        const first = bytes[0];
        if (isTaken || first === undefined) return;
        isTaken = true;
        timer[Symbol.dispose]();
        this.#dispatch(caller, first, bytes);
      },
      ended: () => connection.destroy(),
      closed: () => timer[Symbol.dispose](),
    });
  }

  /** Dispatches a connection on its first byte. `bytes` includes that byte. */
  #dispatch(caller: Caller, first: number, bytes: Uint8Array): void {
    const { log, tls } = this.#deps;
    const { connection, from, secure } = caller;
    const rest = bytes.subarray(1);

    if (tls !== undefined && secure === undefined) {
      if (first === rpcType.tls) return this.#secure(caller, tls, { mode: "typed", rest });
      if (first === rpcType.uncheckedTls) return this.#secure(caller, tls, { mode: "unchecked", rest });
      if (first > rpcTypeMax && tls.isMutual) {
        return this.#secure(caller, tls, { mode: "native", rest: bytes });
      }
      if (tls.isRequired) {
        log.warn("Non-TLS connection attempted with VerifyIncoming set", { from });
        return connection.destroy();
      }
    }

    this.#take(caller, first, rest);
  }

  #take({ connection, from, secure }: Caller, type: number, rest: Uint8Array): void {
    const handler = this.#handlers.get(type);
    if (handler === undefined) {
      this.#refuse(type, from);
      return connection.destroy();
    }
    const problem = handler.isForServers ? secure?.serverProblem() : undefined;
    if (problem === undefined) return handler.take(connection, rest);
    this.#deps.log.warn("refused a connection that only servers may make", { from, reason: problem });
    connection.destroy();
  }

  #secure(caller: Caller, tls: RpcTls, request: Pick<SecureRequest, "mode" | "rest">): void {
    const { connection } = caller;
    const timeoutMs = this.#options.firstByteTimeoutMs;
    tls.accept(connection.underlying, { ...request, timeoutMs }).then(
      (secure) => {
        connection.replace(secure.connection);
        this.#afterHandshake({ ...caller, secure }, request.mode);
      },
      (error: unknown) => {
        const { certificate } = error instanceof TlsHandshakeError ? error : {};
        const reason = messageOf(error);
        // Closing the listener aborts its handshakes.
        if (!this.#isClosed) {
          this.#deps.log.error("refused a TLS connection", { from: caller.from, certificate, reason });
        }
        connection.closed(undefined);
      },
    );
  }

  /** Continues after the TLS handshake. */
  #afterHandshake(caller: Caller, mode: SecureRequest["mode"]): void {
    const { connection, from, secure } = caller;
    const { log, insecureService } = this.#deps;
    const nothing = new Uint8Array(0);
    if (mode === "typed") return this.#awaitType(caller);
    if (mode === "native") {
      const protocol = secure?.protocol ?? "";
      const type = rpcProtocols.get(protocol);
      if (type !== undefined) return this.#take(caller, type, nothing);
      log.error("refused a TLS connection", { from, reason: `unknown protocol: ${protocol}` });
    } else if (insecureService !== undefined) {
      return this.#servers.serveUnchecked(insecureService, connection);
    } else this.#refuse(rpcType.uncheckedTls, from);
    connection.destroy();
  }

  /** Warns only once per known but unsupported type, since peers retry every few seconds. */
  #refuse(byte: number, from: string): void {
    const { log } = this.#deps;
    const kind = otherRpcTypes.get(byte);
    if (kind === undefined) return log.error("unrecognized RPC byte", { byte, from });
    const message = "unsupported RPC connection type";
    if (this.#loggedTypes.has(byte)) log.debug(message, { kind, from });
    else log.warn(message, { kind, from });
    this.#loggedTypes.add(byte);
  }
}
