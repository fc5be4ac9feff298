/**
 * The injected network interface: TCP connections, listeners and UDP sockets.
 *
 * `src/runtime/net/system-net.ts` implements it with sockets. Tests and the simulator implement it in memory.
 */

import { renderHostPort } from "./ip.ts";

/** An IP address (no brackets, no zone) and a port. */
export interface NetAddress {
  readonly host: string;
  readonly port: number;
}

/** Receives a connection's events. Nothing is delivered until it is set with `handle`. */
export interface ConnectionHandler {
  /** Delivers bytes in order. The handler owns the array. */
  data(bytes: Uint8Array): void;
  /** The peer half-closed the connection. This side may still write. */
  ended(): void;
  /** Called last, exactly once. `error` is set unless the close was clean. */
  closed(error: Error | undefined): void;
  /** The write buffer has drained after `write` returned `false`. */
  drained?(): void;
}

/** One stream of bytes in each direction. */
export interface Connection {
  readonly local: NetAddress;
  readonly remote: NetAddress;
  /** Starts delivery, beginning with buffered data. Call it again to hand the connection to another handler. */
  handle(handler: ConnectionHandler): void;
  /**
   * Queues bytes, which must not change afterwards; `false`: wait for `drained` before sending much more.
   * Ignored once closed.
   */
  write(bytes: Uint8Array): boolean;
  /** Half-closes the connection. The peer may still write. */
  end(): void;
  /** Drops the connection and whatever is queued. */
  destroy(): void;
  /** Like `destroy`, but the peer sees an error instead of a half-close, if the transport can tell it. */
  reset?(): void;
  /** Stops delivery, which applies backpressure to the peer. */
  pause(): void;
  resume(): void;
}

export interface NetListener {
  /** The bound address, with the actual port if 0 was requested. */
  readonly address: NetAddress;
  /** Stops accepting connections. Open ones are unaffected. */
  close(): Promise<void>;
}

export interface UdpSocket {
  readonly address: NetAddress;
  /** Sends one datagram, best effort. `node` is as in `ConnectOptions`. */
  send(to: NetAddress, bytes: Uint8Array, node?: string): void;
  close(): void;
}

/** Handles a request. The reply goes through `socket`. */
export type ServeDatagram = (bytes: Uint8Array, from: NetAddress, socket: UdpSocket) => void;

export interface ConnectOptions {
  /** Excludes the lookup of a hostname. */
  readonly timeoutMs: number;
  /** The target server's datacenter, for TLS verification. Defaults to the local one. */
  readonly datacenter?: string;
  /**
   * The target node's name, if known. Some transports route by name, because addresses may overlap between networks.
   */
  readonly node?: string;
  /** Local address to connect from. */
  readonly localHost?: string;
}

/** Makes connections and sockets. */
export interface Net {
  /** Rejects with `NetworkError` if there is no connection in time. */
  connect(to: NetAddress, options: ConnectOptions): Promise<Connection>;
  /** Rejects with `NetworkError` if the address cannot be listened on. */
  listen(at: NetAddress, accept: (connection: Connection) => void): Promise<NetListener>;
  /** Rejects with `NetworkError` if the address cannot be bound. */
  bindUdp(at: NetAddress, receive: (bytes: Uint8Array, from: NetAddress) => void): Promise<UdpSocket>;
  /** Like `bindUdp`, but replies from the address that was asked. Absent where a host has only one address. */
  serveUdp?(at: NetAddress, serve: ServeDatagram): Promise<Pick<UdpSocket, "close">>;
  /** Resolves a hostname. An IP address resolves to itself. Rejects with `NetworkError` if there are no addresses. */
  resolve(host: string): Promise<readonly string[]>;
}

/** Returns a peer's address in its own family: a dual-stack socket reports IPv4 as "::ffff:10.0.0.1". */
export function peerHost(reported = ""): string {
  return reported.startsWith("::ffff:") && reported.includes(".")
    ? reported.slice("::ffff:".length)
    : reported;
}

/** `host:port`, with brackets around IPv6. */
export function hostPort({ host, port }: NetAddress): string {
  return renderHostPort(host, port);
}

/** Parses `host:port` or `[host]:port`. Returns `undefined` if it is malformed or the port is not 0…65535. */
export function parseHostPort(text: string): NetAddress | undefined {
  const match = /^(?:\[([^\]]*)\]|([^:]*)):(\d{1,5})$/.exec(text);
  if (match === null) return undefined;
  const port = Number(match[3]);
  return port > 65_535 ? undefined : { host: match[1] ?? match[2] ?? "", port };
}
