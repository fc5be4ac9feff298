/** Executes SWIM's effects: UDP packets, TCP requests and responses, logs and metrics. */
import { unreachable } from "../../lib/assert.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { NetAddress } from "../../lib/net.ts";
import type { PacketCodec } from "../../wire/gossip/packet-codec.ts";
import type {
  Datagram,
  Exchange,
  StreamPing,
  SwimEffects,
  SwimInput,
  SwimMetric,
  SwimOutcome,
} from "../core/swim/effects.ts";
import type { InboundStreams } from "./inbound-streams.ts";
import type { StreamClient } from "./stream-client.ts";

export interface SwimEffectRunnerDeps {
  readonly clock: Clock;
  readonly codec: PacketCodec;
  readonly send: (to: NetAddress, bytes: Uint8Array, node: string) => void;
  readonly client: StreamClient;
  readonly inbound: InboundStreams;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly input: (input: SwimInput) => void;
  readonly outcome: (outcome: SwimOutcome) => void;
}

export class SwimEffectRunner {
  readonly #deps: SwimEffectRunnerDeps;

  constructor(deps: SwimEffectRunnerDeps) {
    this.#deps = deps;
  }

  /** Executes effects without blocking. Asynchronous results return as inputs. */
  carryOut(effects: SwimEffects): void {
    const { clock, log, metrics, inbound, outcome } = this.#deps;
    for (const line of effects.logs) log[line.level](`memberlist: ${line.text}`);
    for (const metric of effects.metrics) this.#measure(metric);
    const startedMs = clock.monotonicMs();
    for (const datagram of effects.datagrams) this.#send(datagram);
    for (const reply of effects.streamReplies) inbound.reply(reply.inboundId, reply.message);
    for (const ping of effects.streamPings) void this.#ping(ping);
    for (const exchange of effects.exchanges) void this.#exchange(exchange);
    const tookMs = clock.monotonicMs() - startedMs;
    for (const metric of effects.metrics) if (metric.kind === "effort") metrics.timer(metric.name, tookMs);
    for (const one of effects.outcomes) outcome(one);
  }

  #send({ to, node, messages, crc }: Datagram): void {
    const bytes = this.#deps.codec.encode(messages, { crc });
    this.#deps.metrics.count("memberlist.udp.sent", bytes.length);
    this.#deps.send(to, bytes, node);
  }

  async #ping({ seqNo, to, node, message, timeoutMs }: StreamPing): Promise<void> {
    const { client, input } = this.#deps;
    const response = await client.call({ to, node, message, timeoutMs });
    switch (response.kind) {
      case "answered":
        return input({ kind: "streamPingAnswered", seqNo, message: response.message });
      case "unreached":
        // Expected for a dead node, so there is no reason to log.
        return input({ kind: "streamPingFailed", seqNo, reason: undefined });
      case "broken":
        return input({ kind: "streamPingFailed", seqNo, reason: response.text });
      default:
        return unreachable(response);
    }
  }

  async #exchange({ exchangeId, to, node, message, timeoutMs }: Exchange): Promise<void> {
    const { client, input, log } = this.#deps;
    log.debug(`memberlist: Initiating push/pull sync with: ${node ?? ""} ${to.host}:${to.port}`);
    const response = await client.call({ to, node, message, timeoutMs });
    if (response.kind === "answered") {
      input({ kind: "exchangeAnswered", exchangeId, message: response.message });
    } else input({ kind: "exchangeFailed", exchangeId, reason: response.text });
  }

  #measure(metric: SwimMetric): void {
    const { metrics } = this.#deps;
    switch (metric.kind) {
      case "count":
        return metrics.count(metric.name, metric.by);
      case "gauge": {
        const { nodeState } = metric;
        const labels = nodeState === undefined ? [] : [{ name: "node_state", value: nodeState }];
        return metrics.gauge(metric.name, metric.value, labels);
      }
      case "timer":
        return metrics.timer(metric.name, metric.ms);
      case "sample":
        return metrics.timer(metric.name, metric.value);
      case "effort":
        // Recorded by `carryOut` once the duration is known.
        return;
      default:
        return unreachable(metric);
    }
  }
}
