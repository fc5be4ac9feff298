/**
 * Raft transport over TCP, with hashicorp/raft's framing.
 *
 * Outbound, per peer: one pipelined connection for heartbeats, one for AppendEntries, a small pool for votes, and one
 * connection per snapshot. A timeout also closes the peer's pipelined connections that have received nothing since,
 * because new connections recover faster from a healed partition.
 *
 * Inbound connections come from the RPC listener through `accept`. Source: protocol/raft.md §1.
 */
import { unreachable } from "../../../lib/assert.ts";
import type { Clock } from "../../../lib/clock.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import type { Metrics } from "../../../lib/metrics.ts";
import { parseHostPort, type Connection, type Net } from "../../../lib/net.ts";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import type { RaftRequest } from "../../core/messages.ts";
import { AppendEncoder } from "../append-encoder.ts";
import { ViolationReporter } from "../violation-reporter.ts";
import { ControlPool } from "./control-pool.ts";
import { InboundConnection } from "./inbound-connection.ts";
import { encodeRequest } from "./message-codec.ts";
import { ResponseTimeoutError, RequestLane, toTransportResult, type LaneRequest } from "./request-lane.ts";
import { sendSnapshot, snapshotDeadlineMs } from "../snapshot-sender.ts";
import type {
  Destination,
  LeaderWatch,
  SnapshotTransfer,
  Transport,
  TransportResult,
  TransportHandler,
} from "./transport.ts";
import { probeLeader } from "./leader-probe.ts";

/** First byte that selects Raft on the multiplexed RPC port. */
export const raftLeadingByte = 1;

export interface NetTransportSettings {
  /** Timeout for dialing and for a stalled transfer. */
  readonly ioTimeoutMs: number;
  /** A larger inbound request closes its connection. */
  readonly requestBytesMax: number;
  /** Maximum inbound connections. Beyond it, the longest idle one is closed. */
  readonly inboundMax: number;
  /** Limit on buffered incomplete requests across all peers. The connection that exceeds it is closed. */
  readonly inboundBytesMax: number;
  /** Idle timeout of outbound connections. */
  readonly idleTimeoutMs: number;
}

/** See docs/internals/raft.md. Consul sends at most 64 entries of at most about 1 MiB each in one request. */
export const defaultNetTransportSettings: NetTransportSettings = {
  ioTimeoutMs: 10_000,
  requestBytesMax: 128 * 1024 * 1024,
  inboundMax: 256,
  inboundBytesMax: 256 * 1024 * 1024,
  idleTimeoutMs: 60_000,
};

export interface NetTransportDeps {
  readonly net: Net;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Returns a server's current address, if known. Takes precedence over the configuration. */
  readonly resolveAddress?: (id: string) => string | undefined;
  /** Reports whether a server is known to have no pre-vote. Only then does its closed connection count as a grant. */
  readonly lacksPreVote?: (id: string) => boolean;
  /** First byte of every connection. Defaults to `raftLeadingByte`; `null` sends none, as in plain hashicorp/raft. */
  readonly leadingByte?: number | null;
  readonly settings?: Partial<NetTransportSettings>;
}

interface Peer {
  readonly address: string;
  readonly heartbeat: RequestLane;
  readonly replicate: RequestLane;
  readonly control: ControlPool;
}

const noResponse: TransportResult = { kind: "failed" };

export class NetTransport implements Transport {
  readonly #deps: NetTransportDeps;
  readonly #settings: NetTransportSettings;
  readonly #violations: ViolationReporter;
  readonly #preamble: Uint8Array;
  readonly #peers = new Map<string, Peer>();
  #unflushed: RequestLane[] = [];
  readonly #appends = new AppendEncoder();
  readonly #inbound = new Set<InboundConnection>();
  readonly #snapshots = new Set<Connection>();
  #handler: TransportHandler | undefined;
  #watch: LeaderWatch | undefined;
  #probing: AbortController | undefined;
  #sweep: Disposable | undefined;

  constructor(deps: NetTransportDeps) {
    this.#deps = deps;
    this.#violations = new ViolationReporter(deps);
    this.#settings = { ...defaultNetTransportSettings, ...deps.settings };
    const { leadingByte = raftLeadingByte } = deps;
    this.#preamble = leadingByte === null ? new Uint8Array(0) : Uint8Array.of(leadingByte);
  }

  send(to: Destination, message: RaftRequest): Promise<TransportResult> {
    const peer = this.#peer(to);
    const bytes = message.kind === "appendEntries" ? this.#appends.encode(message) : encodeRequest(message);
    const request = { kind: message.kind, bytes, timeoutMs: to.timeoutMs };
    switch (to.lane) {
      case "heartbeat":
        return this.#sendOn(peer.heartbeat, request);
      case "replicate":
        return this.#sendOn(peer.replicate, request);
      case "control":
        return peer.control.send(request);
      default:
        return unreachable(to.lane);
    }
  }

  flush(): void {
    for (const lane of this.#unflushed) lane.flush();
    this.#unflushed = [];
  }

  async sendSnapshot(to: Destination, transfer: SnapshotTransfer): Promise<TransportResult> {
    const { clock, log } = this.#deps;
    const { ioTimeoutMs } = this.#settings;
    let connection: Connection | undefined;
    try {
      connection = await this.#dial(this.#addressOf(to));
      this.#snapshots.add(connection);
      const sizeMs = snapshotDeadlineMs({ sizeBytes: transfer.message.sizeBytes, ioTimeoutMs });
      const deadlineMs = Math.min(to.timeoutMs, sizeMs);
      return await sendSnapshot({ connection, clock, preamble: this.#preamble, deadlineMs }, transfer);
    } catch (error) {
      log.warn("failed to send a snapshot", { peer: to.id, error: messageOf(error) });
      return noResponse;
    } finally {
      if (connection !== undefined) this.#snapshots.delete(connection);
    }
  }

  /** Disposing closes every connection. */
  serve(handler: TransportHandler, watch?: LeaderWatch): Disposable {
    this.#watch = watch;
    this.#handler = handler;
    return {
      [Symbol.dispose]: () => {
        if (this.#handler !== handler) return;
        this.close();
      },
    };
  }

  /** Accepts a connection from the RPC listener after the leading byte. `rest` holds the bytes already read. */
  readonly accept = (connection: Connection, rest: Uint8Array): void => {
    const handler = this.#handler;
    if (handler === undefined) return connection.destroy();
    if (this.#inbound.size >= this.#settings.inboundMax) this.#closeLongestIdle();

    const { clock, log } = this.#deps;
    const { requestBytesMax, ioTimeoutMs } = this.#settings;
    const from = connection.remote.host;
    const refused = (problem: string): void => this.#violations.add({ from, message: "unreadable", problem });
    const inbound = new InboundConnection({
      refused,
      connection,
      handler,
      clock,
      log,
      requestBytesMax,
      ioTimeoutMs,
      mayHold: () => this.#inboundBytes() <= this.#settings.inboundBytesMax,
      closed: () => this.#inboundClosed(inbound),
    });

    this.#inbound.add(inbound);
    inbound.start(rest);
  };

  /** Closes all connections, fails in-flight requests and stops serving. A later send reconnects. */
  close(): void {
    this.#handler = undefined;
    this.#watch = undefined;
    this.#probing?.abort();
    this.#sweep?.[Symbol.dispose]();
    this.#sweep = undefined;
    this.#unflushed = [];
    for (const peer of this.#peers.values()) closePeer(peer);
    this.#peers.clear();
    for (const connection of this.#snapshots) connection.destroy();
    for (const inbound of this.#inbound) inbound.destroy();
  }

  #inboundClosed(inbound: InboundConnection): void {
    this.#inbound.delete(inbound);
    const id = inbound.leaderId;
    const watch = this.#watch;
    if (id === undefined || watch?.status().leader?.id !== id) return;

    this.#probing?.abort();
    this.#probing = new AbortController();
    // A connection from before a partition may be half open.
    const closedMs = this.#deps.clock.monotonicMs();
    const isConnected = (): boolean =>
      [...this.#inbound].some((one) => one.leaderId === id && one.lastReceivedMs > closedMs);
    void probeLeader(
      { ...this.#deps, watch, isConnected, dial: (to) => this.#dial(this.#addressOf(to)) },
      id,
      this.#probing.signal,
    );
  }

  #sendOn(lane: RequestLane, request: LaneRequest): Promise<TransportResult> {
    this.#unflushed.push(lane);
    return lane.send(request).then(toTransportResult);
  }

  #addressOf(to: Pick<Destination, "id" | "address">): string {
    return this.#deps.resolveAddress?.(to.id) ?? to.address;
  }

  #peer(to: Destination): Peer {
    const address = this.#addressOf(to);
    const known = this.#peers.get(to.id);
    if (known?.address === address) return known;
    if (known !== undefined) closePeer(known);

    const lost = (lane: RequestLane, error: Error): void => this.#lost(to.id, lane, error);
    const deps = {
      clock: this.#deps.clock,
      dial: () => this.#dial(address),
      preamble: this.#preamble,
      lost,
    };
    const peer: Peer = {
      address,
      heartbeat: new RequestLane(deps),
      replicate: new RequestLane(deps),
      control: new ControlPool({ ...deps, lacksPreVote: () => this.#deps.lacksPreVote?.(to.id) === true }),
    };

    this.#peers.set(to.id, peer);
    this.#watchIdle();
    return peer;
  }

  async #dial(address: string): Promise<Connection> {
    const to = parseHostPort(address);
    if (to === undefined) {
      throw new NetworkError(`no address: ${address}`, { errno: "", address, cause: undefined });
    }
    return this.#deps.net.connect(to, { timeoutMs: this.#settings.ioTimeoutMs });
  }

  #lost(id: string, lane: RequestLane, error: Error): void {
    const { log } = this.#deps;
    const peer = this.#peers.get(id);
    log.debug("lost a raft connection", { peer: id, error: messageOf(error) });
    if (peer === undefined || !(error instanceof ResponseTimeoutError)) return;
    for (const other of [peer.heartbeat, peer.replicate]) {
      if (other !== lane && other.isSilentSince(error.sentMs)) other.close();
    }
  }

  #watchIdle(): void {
    const { clock } = this.#deps;
    const { idleTimeoutMs } = this.#settings;
    this.#sweep ??= clock.after(idleTimeoutMs / 2, () => {
      this.#sweep = undefined;
      const beforeMs = clock.monotonicMs() - idleTimeoutMs;
      for (const [id, peer] of this.#peers) {
        const isUnused = [peer.heartbeat, peer.replicate].map((lane) => closeUnused(lane, beforeMs));
        if (peer.control.sweep(beforeMs) && isUnused.every(Boolean)) this.#peers.delete(id);
      }
      if (this.#peers.size > 0) this.#watchIdle();
    });
  }

  #closeLongestIdle(): void {
    const [oldest] = [...this.#inbound].toSorted((a, b) => a.lastReceivedMs - b.lastReceivedMs);
    this.#deps.log.warn("too many raft connections: closing the one that was idle longest");
    oldest?.destroy();
  }

  #inboundBytes(): number {
    let held = 0;
    for (const one of this.#inbound) held += one.heldBytes;
    return held;
  }
}

function closePeer(peer: Peer): void {
  peer.heartbeat.close();
  peer.replicate.close();
  peer.control.close();
}

/** Closes the lane if it has been idle since `beforeMs`. Returns true in that case. */
function closeUnused(lane: RequestLane, beforeMs: number): boolean {
  if (!lane.isIdle || lane.lastUsedMs >= beforeMs) return false;
  lane.close();
  return true;
}
