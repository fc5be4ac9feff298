/** Decodes and counts inbound UDP packets, with rate-limited logging of drops. */
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { hostPort, type NetAddress } from "../../lib/net.ts";
import type { GossipMessage } from "../../wire/gossip/messages.ts";
import type { PacketCodec, PacketDrop, PacketDropReason } from "../../wire/gossip/packet-codec.ts";

/** Minimum interval between log lines per drop reason. Any host can send packets. */
const logIntervalMs = 1000;

export interface PacketIntakeDeps {
  readonly codec: PacketCodec;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly deliver: (messages: readonly GossipMessage[], from: NetAddress) => void;
}

export class PacketIntake {
  readonly #deps: PacketIntakeDeps;
  readonly #loggedAtMs = new Map<PacketDropReason, number>();

  constructor(deps: PacketIntakeDeps) {
    this.#deps = deps;
  }

  /** Handles one datagram. Never throws on malformed content. */
  take(bytes: Uint8Array, from: NetAddress): void {
    const { codec, metrics, deliver } = this.#deps;
    metrics.count("memberlist.udp.received", bytes.length);
    const { messages, drops } = codec.decode(bytes);
    for (const drop of drops) this.#recordDrop(drop, from);
    if (messages.length > 0) deliver(messages, from);
  }

  #recordDrop({ reason, text }: PacketDrop, from: NetAddress): void {
    const { metrics, clock, log } = this.#deps;
    metrics.count("memberlist.udp.dropped", 1, [{ name: "reason", value: reason }]);
    const nowMs = clock.monotonicMs();
    if (nowMs - (this.#loggedAtMs.get(reason) ?? -Infinity) < logIntervalMs) return;
    this.#loggedAtMs.set(reason, nowMs);
    log.error(`memberlist: ${text} from=${hostPort(from)}`);
  }
}
