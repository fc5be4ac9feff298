/**
 * SWIM failure detector. Runs one probe at a time.
 *
 *     tick ── ping ──┬── ack ───────────────────────────────▶ healthy
 *                    │ probeTimeout
 *                    └── indirect pings, ping by TCP ──┬── ack ─────────────▶ healthy
 *                                                      │ deadline
 *                                                      ├── TCP ack ─────────▶ healthy, with a warning
 *                                                      └── nothing ─────────▶ suspect
 *
 * Indirect pings keep one lossy path from causing a false positive. The TCP fallback covers networks that drop UDP. A
 * failed probe only raises a suspicion; `MembershipUpdater` declares the node dead later.
 *
 * The deadline is one probe interval, scaled by the local health score. A probe that overruns the next tick delays that
 * tick. The probe timeout is capped at the deadline; indirect pings are then still sent, but cannot be acked in time.
 *
 * Source: SWIM (2002) section 3.1; Lifeguard (2018), LHA-Probe; gossip-memberlist section 6.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type { PingMessage, StreamMessage } from "../../../wire/gossip/messages.ts";
import { lastAliveMessage, isDeadOrLeft, toSwimNode, type NodeRecord } from "./node-state.ts";
import type { Dissemination } from "./dissemination.ts";
import type { MembershipUpdater } from "./updater.ts";
import { scaleByHealth } from "./lifeguard.ts";
import { senderOf } from "./relays.ts";
import { formatAddress, type SwimState } from "./state.ts";

/** Lowest protocol version that supports TCP pings. */
const streamPingVersion = 3;
/** Lowest protocol version that sends nacks. */
const nackVersion = 4;
const noPayload = new Uint8Array();

interface Probe {
  /** Target's state at the start of the probe. A refutation during the probe makes the resulting suspicion stale. */
  readonly target: NodeRecord;
  readonly ping: PingMessage;
  readonly sentMs: MonotonicMs;
  readonly deadlineMs: MonotonicMs;
  isDirect: boolean;
  nacksExpected: number;
  nackCount: number;
  /** True once the TCP fallback ping was acked. */
  hasTcpAck: boolean;
}

export interface DetectorDeps {
  readonly state: SwimState;
  readonly dissemination: Dissemination;
  readonly membership: MembershipUpdater;
}

export class Detector {
  readonly #state: SwimState;
  readonly #dissemination: Dissemination;
  readonly #membership: MembershipUpdater;
  #probe: Probe | undefined;
  #tickMs: MonotonicMs;
  #isTickDue = false;

  /** Staggers the first tick randomly within one interval, so that nodes started together do not probe in lockstep. */
  constructor({ state, dissemination, membership }: DetectorDeps) {
    this.#state = state;
    this.#dissemination = dissemination;
    this.#membership = membership;
    const { probeIntervalMs } = state.options;
    const firstMs = probeIntervalMs === 0 ? Infinity : state.rng.below(probeIntervalMs);
    this.#tickMs = (state.nowMs + firstMs) as MonotonicMs;
  }

  /** Deadline of the detector's next timer. */
  get nextMs(): MonotonicMs {
    const probe = this.#probe;
    if (probe === undefined) return this.#tickMs;
    const stepMs = probe.isDirect ? this.#timeoutMs(probe) : probe.deadlineMs;
    return Math.min(this.#tickMs, stepMs, probe.deadlineMs) as MonotonicMs;
  }

  /** Name of the node being probed. */
  get target(): string | undefined {
    return this.#probe?.target.node;
  }

  /**
   * Acks a ping. Drops one that names another node, so that a new node at a reused address cannot keep the old one
   * alive.
   */
  ping(message: PingMessage, from: NetAddress): void {
    const { name, delegate, outbox } = this.#state;
    if (message.node !== "" && message.node !== name) {
      outbox.log("warn", `Got ping for unexpected node '${message.node}' from=${formatAddress(from)}`);
      return;
    }
    const ack = { kind: "ack", seqNo: message.seqNo, payload: delegate.ackPayload() } as const;
    this.#dissemination.sendWithPiggyback(senderOf(message, from), ack);
  }

  /** Handles an ack. Returns true if it belongs to the current probe. */
  ack(seqNo: number, payload: Uint8Array | null): boolean {
    const probe = this.#probe;
    if (probe === undefined || probe.ping.seqNo !== seqNo) return false;
    // Only an ack within the direct phase is a valid RTT sample.
    if (probe.isDirect) {
      const rttMs = this.#state.nowMs - probe.sentMs;
      this.#state.delegate.pingCompleted(toSwimNode(probe.target), rttMs, payload ?? noPayload);
    }
    this.#succeed(probe);
    return true;
  }

  /** Records a nack: the relay could not reach the target, but the path between it and this node works. */
  nack(seqNo: number): void {
    const probe = this.#probe;
    if (probe === undefined || probe.isDirect || probe.ping.seqNo !== seqNo) return;
    probe.nackCount = Math.min(probe.nackCount + 1, probe.nacksExpected);
  }

  /** Handles the response to the TCP ping. It takes effect at the deadline, because a UDP ack may still arrive. */
  handleStreamResponse(seqNo: number, message: StreamMessage): void {
    const probe = this.#probe;
    if (probe === undefined || probe.ping.seqNo !== seqNo) return;
    if (message.kind !== "ack") {
      this.streamFailed(seqNo, `Unexpected msgType (${message.kind}) from ping`);
    } else if (message.seqNo !== seqNo) {
      this.streamFailed(seqNo, `Sequence number from ack (${message.seqNo}) doesn't match ping (${seqNo})`);
    } else {
      probe.hasTcpAck = true;
    }
  }

  /** Logs a failed TCP ping. An undefined `reason` means that the dial failed, which is expected for a dead node. */
  streamFailed(seqNo: number, reason: string | undefined): void {
    if (reason === undefined || this.#probe?.ping.seqNo !== seqNo) return;
    this.#state.outbox.log("error", `Failed fallback TCP ping: ${reason}`);
  }

  /** Fires the probe timeout, the probe deadline and the tick, in that order. */
  fire(): void {
    const { nowMs, options } = this.#state;
    const probe = this.#probe;
    if (probe?.isDirect === true && nowMs >= this.#timeoutMs(probe)) this.#probeIndirectly(probe);
    if (probe !== undefined && nowMs >= probe.deadlineMs) this.#fail(probe);
    if (nowMs >= this.#tickMs) {
      // Skip missed ticks, so that a paused process does not send a burst of probes.
      const late = Math.floor((nowMs - this.#tickMs) / options.probeIntervalMs);
      this.#tickMs = (this.#tickMs + (late + 1) * options.probeIntervalMs) as MonotonicMs;
      this.#isTickDue = true;
    }
    if (this.#isTickDue && this.#probe === undefined) this.#startProbe();
  }

  #timeoutMs({ sentMs, deadlineMs }: Probe): MonotonicMs {
    return Math.min(sentMs + this.#state.options.probeTimeoutMs, deadlineMs) as MonotonicMs;
  }

  /**
   * Pings the next target on the ring. Suspects are probed too; dead nodes are skipped, and are reaped after
   * `gossipToTheDeadMs`. Until then their records reject stale alive messages.
   */
  #startProbe(): void {
    this.#isTickDue = false;
    const { table, name, address, options, outbox, healthScore, nowMs } = this.#state;
    const target =
      this.#nextContested() ??
      table.nextProbe(
        (record) => record.node !== name && !isDeadOrLeft(record),
        (record) =>
          record.node !== name && isDeadOrLeft(record) && nowMs - record.sinceMs > options.gossipToTheDeadMs,
      );
    if (target === undefined) return;

    const intervalMs = scaleByHealth(options.probeIntervalMs, healthScore);
    if (intervalMs > options.probeIntervalMs) outbox.count("degraded.probe");
    const seqNo = this.#state.nextSequence();
    const ping: PingMessage = { kind: "ping", seqNo, node: target.node, source: address, sourceNode: name };
    this.#probe = {
      target,
      ping,
      sentMs: nowMs,
      deadlineMs: (nowMs + intervalMs) as MonotonicMs,
      isDirect: true,
      nacksExpected: 0,
      nackCount: 0,
      hasTcpAck: false,
    };

    if (target.kind === "alive") return this.#dissemination.sendWithPiggyback(target, ping);
    // Lifeguard's buddy system: attach the suspect message, so that the target can refute without waiting for gossip.
    const { node, incarnation } = target;
    const accusation = { kind: "suspect", node, from: name, incarnation } as const;
    this.#dissemination.sendBare(lastAliveMessage(target), [ping, accusation], target);
  }

  /** Returns an alive node whose name is claimed from another address. */
  #nextContested(): NodeRecord | undefined {
    const name = this.#membership.moves.takeUnprobed();
    const record = name === undefined ? undefined : this.#state.table.get(name);
    return record?.kind === "alive" ? record : undefined;
  }

  /**
   * Starts the indirect phase: asks `indirectChecks` random alive nodes to ping the target (SWIM, section 3.1), and
   * pings it over TCP in parallel. Nacks are expected only from peers that support them, or old peers would raise the
   * health score.
   */
  #probeIndirectly(probe: Probe): void {
    const { table, name, address, options, outbox, nowMs } = this.#state;
    const { target, ping } = probe;
    const { address: to, vsn } = lastAliveMessage(target);
    probe.isDirect = false;
    outbox.log("debug", `Failed UDP ping: ${target.node} (timeout reached)`);

    const helpers = table.pick(
      options.indirectChecks,
      ({ kind, node }) => kind === "alive" && node !== name && node !== target.node,
    );
    for (const helper of helpers) {
      const claim = lastAliveMessage(helper);
      const nack = (claim.vsn[1] ?? 0) >= nackVersion;
      if (nack) probe.nacksExpected += 1;
      this.#dissemination.sendWithPiggyback(claim, {
        kind: "indirectPing",
        seqNo: ping.seqNo,
        node: target.node,
        target: to,
        nack,
        source: address,
        sourceNode: name,
      });
    }

    const timeoutMs = probe.deadlineMs - nowMs;
    if (!options.streamPings || (vsn[1] ?? 0) < streamPingVersion || timeoutMs <= 0) return;
    outbox.streamPing({
      seqNo: ping.seqNo,
      to,
      node: target.node,
      message: ping,
      timeoutMs,
    });
  }

  /** Ends the probe and lowers the health score. An ack does not clear a suspicion; only a refutation does. */
  #succeed(probe: Probe): void {
    this.#end(probe);
    this.#state.adjustHealthScore(-1);
    this.#membership.moves.recordAck(probe.target.node, probe.sentMs);
  }

  /** Ends the probe at its deadline. Suspects the target unless it acked over TCP. */
  #fail(probe: Probe): void {
    const { outbox, name } = this.#state;
    const { nacksExpected, nackCount } = probe;
    const { node, incarnation } = probe.target;
    if (probe.hasTcpAck) {
      outbox.log(
        "warn",
        `Was able to connect to ${node} over TCP but UDP probes failed, network may be misconfigured`,
      );
      return this.#succeed(probe);
    }
    this.#end(probe);
    // Missed nacks point to a local problem. If every relay sent a nack, the health score is unchanged.
    this.#state.adjustHealthScore(nacksExpected > 0 ? nacksExpected - nackCount : 1);
    outbox.log("info", `Suspect ${node} has failed, no acks received`);
    this.#membership.receive({ kind: "suspect", node, from: name, incarnation });
  }

  #end(probe: Probe): void {
    this.#probe = undefined;
    this.#state.outbox.timer("probeNode", this.#state.nowMs - probe.sentMs);
  }
}
