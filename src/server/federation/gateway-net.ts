/**
 * WAN gossip transport through mesh gateways.
 *
 *     this server ── TLS to NODE.server.DC.DOMAIN ──▶ gateway ──▶ gateway of DC ──▶ the RPC port of NODE
 *
 * Local members are reached directly. For other datacenters, streams are tunneled unchanged, and packets are sent
 * length-prefixed over a persistent connection. Routing is by node name, because addresses may overlap between
 * networks. Source: Consul's agent/consul/wanfed.
 */
import type { Clock } from "../../lib/clock.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import type { Connection, ConnectOptions, Net, NetAddress, NetListener, UdpSocket } from "../../lib/net.ts";
import { PacketFrames, framedPacket } from "./packet-frames.ts";

/** ALPN protocol names. */
export const gossipProtocols = {
  packets: "consul/wan-gossip/packet",
  stream: "consul/wan-gossip/stream",
} as const;

const idleMs = 120_000;
const dialMs = 10_000;
/** Packets queued while dialing; further ones are dropped. */
const waitingMax = 64;

/** A server in another datacenter. */
export interface RemoteServer {
  /** `*` matches any server. */
  readonly node: string;
  readonly datacenter: string;
}

export interface GatewayNetDeps {
  readonly net: Net;
  readonly clock: Clock;
  readonly datacenter: string;
  /** Connects to a server through mesh gateways. */
  dial(to: RemoteServer, protocol: string, timeoutMs: number): Promise<Connection>;
}

/** Parses a WAN member name, `node.datacenter`. Returns `undefined` for local members. */
export function remoteServerOf(member: string, ownDatacenter: string): RemoteServer | undefined {
  const dot = member.lastIndexOf(".");
  const datacenter = member.slice(dot + 1);
  return dot < 0 || datacenter === ownDatacenter ? undefined : { node: member.slice(0, dot), datacenter };
}

export class GatewayNet implements Net {
  readonly #deps: GatewayNetDeps;
  readonly #lines = new Map<string, PacketConnection>();
  #receive: (bytes: Uint8Array, from: NetAddress) => void = () => undefined;
  #accept: (connection: Connection) => void = (connection) => connection.destroy();

  constructor(deps: GatewayNetDeps) {
    this.#deps = deps;
  }

  connect(to: NetAddress, options: ConnectOptions): Promise<Connection> {
    const far = remoteServerOf(options.node ?? "", this.#deps.datacenter);
    if (far === undefined) return this.#deps.net.connect(to, options);
    return this.#deps.dial(far, gossipProtocols.stream, options.timeoutMs);
  }

  listen(at: NetAddress, accept: (connection: Connection) => void): Promise<NetListener> {
    this.#accept = accept;
    return this.#deps.net.listen(at, accept);
  }

  async bindUdp(at: NetAddress, receive: (bytes: Uint8Array, from: NetAddress) => void): Promise<UdpSocket> {
    this.#receive = receive;
    const socket = await this.#deps.net.bindUdp(at, receive);
    return {
      address: socket.address,
      send: (to, bytes, node = "") => {
        const far = remoteServerOf(node, this.#deps.datacenter);
        if (far === undefined) socket.send(to, bytes);
        else this.#lineTo(node, far).send(bytes);
      },
      close: () => {
        for (const line of this.#lines.values()) line.close();
        socket.close();
      },
    };
  }

  resolve(host: string): Promise<readonly string[]> {
    return this.#deps.net.resolve(host);
  }

  /** Accepts an inbound gossip stream from a gateway. */
  takeStream(connection: Connection): void {
    this.#accept(connection);
  }

  /** Accepts an inbound packet connection from a gateway. */
  takePackets(connection: Connection): void {
    const { clock } = this.#deps;
    const frames = new PacketFrames();
    const arm = (): Disposable => clock.after(idleMs, () => connection.destroy());
    let timer = arm();
    connection.handle({
      data: (bytes) => {
        timer[Symbol.dispose]();
        timer = arm();
        const packets = frames.push(bytes);
        if (packets === undefined) return connection.destroy();
        for (const packet of packets) this.#receive(packet, connection.remote);
      },
      ended: () => connection.destroy(),
      closed: () => timer[Symbol.dispose](),
    });
  }

  #lineTo(name: string, to: RemoteServer): PacketConnection {
    const known = this.#lines.get(name);
    if (known !== undefined) return known;
    const line = new PacketConnection({
      clock: this.#deps.clock,
      dial: () => this.#deps.dial(to, gossipProtocols.packets, dialMs),
      closed: () => this.#lines.delete(name),
    });
    this.#lines.set(name, line);
    return line;
  }
}

interface PacketConnectionDeps {
  readonly clock: Clock;
  dial(): Promise<Connection>;
  closed(): void;
}

class PacketConnection {
  readonly #deps: PacketConnectionDeps;
  #connection: Connection | undefined;
  #waiting: Uint8Array[] = [];
  #isFull = false;
  #isClosed = false;
  #timer: Disposable | undefined;

  constructor(deps: PacketConnectionDeps) {
    this.#deps = deps;
    void this.#open();
  }

  send(packet: Uint8Array): void {
    if (this.#connection === undefined) {
      if (this.#waiting.length < waitingMax) this.#waiting.push(packet);
      return;
    }
    this.#arm();
    if (!this.#isFull) this.#isFull = !this.#connection.write(framedPacket(packet));
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.[Symbol.dispose]();
    this.#connection?.destroy();
  }

  async #open(): Promise<void> {
    let connection: Connection;
    try {
      connection = await this.#deps.dial();
    } catch {
      // Gossip detects the failure through missing acks.
      this.#deps.closed();
      return;
    }
    if (this.#isClosed) return connection.destroy();

    connection.handle({
      data: () => undefined,
      ended: () => connection.destroy(),
      closed: () => {
        this.#timer?.[Symbol.dispose]();
        this.#deps.closed();
      },
      drained: () => {
        this.#isFull = false;
      },
    });
    this.#connection = connection;

    const waiting = this.#waiting;
    this.#waiting = [];
    for (const packet of waiting) this.send(packet);
    this.#arm();
  }

  #arm(): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = this.#deps.clock.after(idleMs, () => this.close());
  }
}

export function noGateway(datacenter: string): NetworkError {
  return new NetworkError(`no mesh gateway is known for the datacenter ${datacenter}`, {
    errno: "EHOSTUNREACH",
    address: undefined,
    cause: undefined,
  });
}
