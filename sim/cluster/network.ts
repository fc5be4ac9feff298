/**
 * Simulated cluster network. Datagrams are lost, duplicated and reordered; streams are only delayed. Supports
 * partitions and powered-off hosts.
 */
import {
  hostPort,
  type Connection,
  type ConnectOptions,
  type Net,
  type NetAddress,
  type NetListener,
  type UdpSocket,
} from "../../src/lib/net.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { openStream, type StreamEnd } from "./stream.ts";
import { failure, retransmitMs, type Endpoint, type Link } from "./link.ts";
import type { Scheduler } from "./scheduler.ts";
import type { Wan } from "./wan.ts";

/** Initial retransmission timeout of a SYN. */
const synRetransmitMs = 1_000;
const firstPort = 20_000;

/** Network fault parameters. Rates are per 1,000. */
export interface NetworkPlan {
  readonly delayMs: number;
  readonly longDelayMs: number;
  readonly longDelayRate: number;
  readonly lossRate: number;
  readonly copyRate: number;
}

interface Bound {
  readonly endpoint: Endpoint;
  readonly accept?: (connection: Connection) => void;
  readonly receive?: (bytes: Uint8Array, from: NetAddress) => void;
}

export class SimNetwork implements Link {
  readonly scheduler: Scheduler;
  /** Replaced when the world heals. */
  plan: NetworkPlan;
  /** Absent if all hosts are in one place. */
  wan: Wan | undefined;
  hasTcpBackoff = false;
  readonly #rng: Rng;
  readonly #listeners = new Map<string, Bound>();
  readonly #sockets = new Map<string, Bound>();
  readonly #cut = new Set<string>();
  /** Powered-off hosts, which do not even send resets. */
  readonly #poweredOff = new Set<string>();
  /** Stream ends that are open or still deliver, by owning process. */
  readonly #streams = new Map<Endpoint, StreamEnd[]>();
  #nextPort = firstPort;

  constructor(scheduler: Scheduler, plan: NetworkPlan, rng: Rng) {
    this.scheduler = scheduler;
    this.plan = plan;
    this.#rng = rng;
  }

  /** Returns the network for one process lifetime. Its bindings end with it. */
  netOf(endpoint: Endpoint): Net {
    return {
      connect: (to, options) => this.#connect(endpoint, to, options),
      listen: (at, accept) => {
        const address = this.#bind(this.#listeners, at, { endpoint, accept });
        const close = (): Promise<void> => Promise.resolve(void this.#listeners.delete(hostPort(address)));
        return Promise.resolve({ address, close } satisfies NetListener);
      },
      bindUdp: (at, receive) => {
        const address = this.#bind(this.#sockets, at, { endpoint, receive });
        const send = (to: NetAddress, bytes: Uint8Array): void => this.#sendDatagram(address, to, bytes);
        return Promise.resolve({
          address,
          send,
          close: () => void this.#sockets.delete(hostPort(address)),
        } satisfies UdpSocket);
      },
      resolve: (name) => Promise.resolve([name]),
    };
  }

  /** Blocks traffic in one direction. */
  cut(from: string, to: string): void {
    this.#cut.add(`${from} ${to}`);
  }

  /** Ends one `cut`. */
  restore(from: string, to: string): void {
    this.#cut.delete(`${from} ${to}`);
  }

  heal(): void {
    this.#cut.clear();
  }

  /** Resets the connections of a process that died while its host stayed up. */
  abandon(endpoint: Endpoint): void {
    for (const end of this.streamsOf(endpoint)) end.abandon();
    this.#streams.delete(endpoint);
  }

  streamsOf(endpoint: Endpoint): readonly StreamEnd[] {
    return this.#streams.get(endpoint) ?? [];
  }

  powerOff(address: string): void {
    this.#poweredOff.add(address);
  }

  light(address: string): void {
    this.#poweredOff.delete(address);
  }

  reaches(from: string, to: string): boolean {
    return !this.#cut.has(`${from} ${to}`) && !this.#poweredOff.has(to);
  }

  /** Includes retransmission delays for lost segments. */
  streamDelayMs(from: string, to: string): number {
    let delayMs = this.#delayMs(from, to);
    for (let wait = retransmitMs; this.#rng.chance(this.plan.lossRate, 1_000); wait *= 2) delayMs += wait;
    return delayMs;
  }

  #delayMs(from: string, to: string): number {
    const { delayMs, longDelayMs, longDelayRate } = this.plan;
    const isLong = longDelayRate > 0 && this.#rng.chance(longDelayRate, 1_000);
    const wanMs = Math.ceil((this.wan?.roundTripMs(from, to) ?? 0) / 2);
    return 1 + wanMs + this.#rng.below(delayMs) + (isLong ? this.#rng.below(longDelayMs) : 0);
  }

  #bind(table: Map<string, Bound>, at: NetAddress, bound: Bound): NetAddress {
    const address = at.port === 0 ? { host: at.host, port: this.#nextPort++ } : at;
    const key = hostPort(address);
    const before = table.get(key);
    if (before !== undefined && !before.endpoint.isOver) throw failure("EADDRINUSE", address);
    table.set(key, bound);
    return address;
  }

  #sendDatagram(from: NetAddress, to: NetAddress, bytes: Uint8Array): void {
    if (this.#rng.chance(this.plan.lossRate, 1_000)) return;
    const copies = this.#rng.chance(this.plan.copyRate, 1_000) ? 2 : 1;
    // Copy, since the sender may reuse its buffer.
    const datagram = bytes.slice();
    for (let copy = 0; copy < copies; copy += 1) {
      const delayMs = this.#delayMs(from.host, to.host);
      this.scheduler.after(delayMs, undefined, () => this.#deliverDatagram(from, to, datagram));
    }
  }

  #deliverDatagram(from: NetAddress, to: NetAddress, bytes: Uint8Array): void {
    if (!this.reaches(from.host, to.host)) return;
    const bound = this.#sockets.get(hostPort(to));
    if (bound === undefined) return;
    this.scheduler.after(0, bound.endpoint, () => bound.receive?.(bytes.slice(), from));
  }

  #connect(endpoint: Endpoint, to: NetAddress, options: ConnectOptions): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const { scheduler } = this;
      const fail = (errno: string, delayMs: number): void =>
        scheduler.after(delayMs, endpoint, () => reject(failure(errno, to)));
      const from = options.localHost ?? endpoint.address;
      // Only RPC names a datacenter, and only RPC uses TLS.
      const roundTrips = 0.5 + (options.datacenter === undefined ? 0 : (this.wan?.tlsRoundTrips ?? 0));
      const handshakeMs = Math.floor(roundTrips * (this.wan?.roundTripMs(from, to.host) ?? 0));
      const delayMs = this.streamDelayMs(from, to.host) + handshakeMs;
      const attempt = (spentMs: number, backoffMs: number): void => {
        if (spentMs > options.timeoutMs || !this.reaches(from, to.host) || !this.reaches(to.host, from)) {
          if (this.hasTcpBackoff && spentMs + backoffMs < options.timeoutMs)
            return scheduler.after(backoffMs, endpoint, () => attempt(spentMs + backoffMs, 2 * backoffMs));
          return fail("ETIMEDOUT", Math.ceil(Math.max(0, options.timeoutMs - spentMs)));
        }
        const listener = this.#listeners.get(hostPort(to));
        if (listener === undefined || listener.endpoint.isOver) return fail("ECONNREFUSED", 1);
        const [near, far] = this.#openStream(endpoint, listener.endpoint, {
          near: { host: from, port: this.#nextPort++ },
          far: to,
        });
        scheduler.after(0, listener.endpoint, () => listener.accept?.(far));
        resolve(near);
      };
      scheduler.after(delayMs, endpoint, () => attempt(delayMs, synRetransmitMs));
    });
  }

  #openStream(
    near: Endpoint,
    far: Endpoint,
    ends: { readonly near: NetAddress; readonly far: NetAddress },
  ): readonly [StreamEnd, StreamEnd] {
    const both = openStream({
      network: this,
      near: { endpoint: near, local: ends.near, remote: ends.far },
      far: { endpoint: far, local: ends.far, remote: ends.near },
    });
    this.#keep(near, both[0]);
    this.#keep(far, both[1]);
    return both;
  }

  #keep(endpoint: Endpoint, end: StreamEnd): void {
    this.#streams.set(endpoint, [...this.streamsOf(endpoint).filter(({ isSpent }) => !isSpent), end]);
  }
}
