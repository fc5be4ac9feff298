/** Builds the components of a gossip node and binds its sockets. See `gossip-node.ts` for the diagram. */
import { assert, unreachable } from "../../lib/assert.ts";
import type { WallMs } from "../../lib/clock.ts";
import { GoRegexp } from "../../lib/go/regexp.ts";
import { networkContains, parseIp } from "../../lib/ip.ts";
import { encodeMessage } from "../../wire/gossip/bodies.ts";
import { encryptionOverheadBytes } from "../../wire/gossip/encryption.ts";
import { labelOverheadBytes } from "../../wire/gossip/label.ts";
import { PacketCodec, type GossipSecurity } from "../../wire/gossip/packet-codec.ts";
import { serfCodec } from "../../wire/gossip/serf-codec.ts";
import { Serf } from "../core/serf/serf.ts";
import type { SerfSnapshot } from "../core/serf/snapshot.ts";
import type { SwimInput, SwimOutcome } from "../core/swim/effects.ts";
import { Swim } from "../core/swim/swim.ts";
import { Cores } from "./cores.ts";
import { FormerPool } from "./former-pool.ts";
import type { GossipNodeOptions, GossipNodeDeps } from "./gossip-options.ts";
import { openGossipSockets, type GossipSockets } from "./gossip-sockets.ts";
import { InboundStreams, type InboundRequest } from "./inbound-streams.ts";
import { Joiner } from "./joiner.ts";
import { KeyringHolder } from "./keyring-holder.ts";
import { PacketIntake } from "./packet-intake.ts";
import { Pending } from "./pending.ts";
import { SerfEffectRunner } from "./serf-effect-runner.ts";
import { StreamClient } from "./stream-client.ts";
import { SwimEffectRunner } from "./swim-effect-runner.ts";

/** Components of one running node. */
export interface GossipDeps {
  readonly sockets: GossipSockets;
  readonly swim: Swim;
  readonly serf: Serf;
  readonly cores: Cores;
  readonly inbound: InboundStreams;
  readonly client: StreamClient;
  readonly joiner: Joiner;
  readonly pings: Pending<boolean>;
  readonly carrier: SerfEffectRunner;
  readonly keys: KeyringHolder;
}

export interface AssemblyExtras {
  readonly snapshot: SerfSnapshot | undefined;
  /** Called when the node must stop. */
  readonly stop: () => void;
}

/** Dependencies for decoding and dispatching inbound traffic. */
interface Intake {
  readonly former: FormerPool;
  readonly codec: PacketCodec;
  readonly security: () => GossipSecurity;
  readonly input: (input: SwimInput) => void;
}

/** Resolves once the cores are running. Rejects with `GossipError` if the sockets cannot be bound. */
export async function assembleGossip(
  options: GossipNodeOptions,
  deps: GossipNodeDeps,
  extras: AssemblyExtras,
): Promise<GossipDeps> {
  const { clock, metrics, net, memberlistLog: log, serfLog, snapshotFile } = deps;
  const keys = new KeyringHolder(options.keyring, deps.keyringFile);
  const security = securityOf(options, deps, keys);
  const codec = new PacketCodec(security);

  // The cores need the bound port, so the sockets open first. Traffic that arrives in between is dropped.
  const later: { cores: Cores | undefined } = { cores: undefined };
  const input = (one: SwimInput): void => later.cores?.input(one);
  const former = new FormerPool(extras.snapshot?.ignored);
  const { inbound, sockets } = await openSockets(options, deps, { codec, security, input, former });
  const client = new StreamClient({ net, clock, metrics, security, localHost: undefined });

  const bindPort = sockets.address.port;
  const { swim, serf } = makeCores(options, deps, { bindPort, snapshot: extras.snapshot });
  const joiner = new Joiner({ net, log, portDefault: bindPort, input });
  const carrier: SerfEffectRunner = new SerfEffectRunner({
    cores: () => cores,
    clock,
    joiner,
    keys,
    log: serfLog,
    metrics,
    snapshotFile,
    stop: extras.stop,
  });

  const send: GossipSockets["send"] = (to, bytes, node) => sockets.send(to, bytes, node);
  const pings = new Pending<boolean>();
  const outcome = (one: SwimOutcome): void => settle(one, { joiner, pings, carrier });
  const swimCarrier = new SwimEffectRunner({
    clock,
    codec,
    send,
    client,
    inbound,
    log,
    metrics,
    input,
    outcome,
  });

  const cores = new Cores({
    swim,
    serf,
    clock,
    swimEffects: (effects) => swimCarrier.carryOut(effects),
    serfEffect: (effect) => carrier.carryOut(effect),
  });
  cores.input({ kind: "start" });
  later.cores = cores;
  return { sockets, swim, serf, cores, inbound, client, joiner, pings, carrier, keys };
}

async function openSockets(
  options: GossipNodeOptions,
  { net, clock, metrics, memberlistLog: log }: GossipNodeDeps,
  { codec, security, input, former }: Intake,
): Promise<{ readonly inbound: InboundStreams; readonly sockets: GossipSockets }> {
  const packets = new PacketIntake({
    codec,
    clock,
    log,
    metrics,
    deliver: (messages, from) => input({ kind: "datagram", from, messages }),
  });

  const inbound: InboundStreams = new InboundStreams({
    clock,
    log,
    metrics,
    security,
    timeoutMs: options.swim.streamTimeoutMs,
    request: (request) =>
      former.hasSent(request.message)
        ? inbound.reply(request.inboundId, { kind: "error", text: "this agent has moved to another cluster" })
        : input(inputOf(request)),
  });

  const sockets = await openGossipSockets(net, options.bind, {
    datagram: (bytes, from) => (former.has(from) ? undefined : packets.take(bytes, from)),
    connection: (connection) => inbound.accept(connection),
  });
  return { inbound, sockets };
}

function inputOf({ inboundId, from, message }: InboundRequest): SwimInput {
  switch (message.kind) {
    case "ping":
      return { kind: "streamPing", inboundId, message };
    case "pushPull":
      return { kind: "pushPullRequest", inboundId, from, message };
    case "user":
      return { kind: "streamUser", bytes: message.bytes };
    default:
      return unreachable(message);
  }
}

function settle(
  outcome: SwimOutcome,
  { joiner, pings, carrier }: Pick<GossipDeps, "joiner" | "pings" | "carrier">,
): void {
  switch (outcome.kind) {
    case "joined":
      return joiner.joined(outcome.joinId, outcome.problem);
    case "pinged":
      return pings.settle(outcome.pingId, outcome.isAcked);
    case "updated":
      return carrier.updated(outcome.updateId);
    case "left":
      return carrier.swimHasLeft();
    default:
      return unreachable(outcome);
  }
}

function securityOf(
  options: GossipNodeOptions,
  { aead, nonces }: GossipNodeDeps,
  keys: KeyringHolder,
): () => GossipSecurity {
  const { verifyIncoming, verifyOutgoing, label, compression } = options;
  return () => {
    const { keyring } = keys;
    const encryption = keyring === undefined ? undefined : { keyring, aead, nonces };
    return { encryption, verifyIncoming, verifyOutgoing, label, compression };
  };
}

function makeCores(
  options: GossipNodeOptions,
  { clock, rng }: GossipNodeDeps,
  { bindPort, snapshot }: { readonly bindPort: number; readonly snapshot: SerfSnapshot | undefined },
): { readonly swim: Swim; readonly serf: Serf } {
  const { allowedNetworks, check } = options;
  const isEncrypted = options.keyring !== undefined;
  const serf = new Serf({
    nodeName: options.name,
    options: options.serf,
    codec: serfCodec,
    rng: rng.fork("serf"),
    nowMs: clock.monotonicMs(),
    tags: options.tags,
    matches: matchesTag,
    ...(check === undefined ? {} : { check }),
    isEncrypted,
    resolveNameConflicts: options.resolveNameConflicts,
    coordinates: true,
    ...(snapshot === undefined ? {} : { snapshot }),
  });

  const host = options.advertiseHost ?? options.bind.host;
  assert(
    parseIp(host)?.some((byte, index) => byte !== 0 && index > 11) === true,
    "an advertise address must be available",
  );
  const encryptedBytes = isEncrypted && options.verifyOutgoing ? encryptionOverheadBytes : 0;
  const swim = new Swim({
    name: options.name,
    address: { host, port: options.advertisePort ?? bindPort },
    bindPort,
    options: { ...options.swim, packetOverheadBytes: encryptedBytes + labelOverheadBytes(options.label) },
    rng: rng.fork("swim"),
    delegate: serf,
    encode: encodeMessage,
    incarnationBefore: incarnationAt(clock.wallMs()),
    ...(allowedNetworks === undefined ? {} : { allowsHost: (one) => isWithin(one, allowedNetworks) }),
  });
  return { swim, serf };
}

/**
 * Returns the seconds since 2025 as the initial incarnation. This exceeds the incarnations of any previous run that
 * refuted less than once per second. Gossip about that run, especially its leave, is then stale for every node,
 * including nodes that never saw it.
 */
function incarnationAt(nowMs: WallMs): number {
  const seconds = Math.floor((nowMs - incarnationOriginMs) / 1_000);
  return Math.min(Math.max(seconds, 0), incarnationBeforeMax);
}

/** 2025-01-01. */
const incarnationOriginMs = 1_735_689_600_000;
/** Reserves the upper half of the range for refutations. */
const incarnationBeforeMax = 0x7fff_ffff;

function isWithin(host: string, networks: NonNullable<GossipNodeOptions["allowedNetworks"]>): boolean {
  const ip = parseIp(host);
  return ip !== undefined && networks.some((network) => networkContains(network, ip));
}

/** Query filters are untrusted. Longer expressions are treated as invalid. */
const expressionLengthMax = 512;

/** Runs an unanchored RE2 match. Returns `undefined` if the expression is invalid. */
function matchesTag(expression: string, text: string): boolean | undefined {
  if (expression.length > expressionLengthMax) return undefined;
  const regexp = GoRegexp.compile(expression);
  return "problem" in regexp ? undefined : regexp.test(text);
}
