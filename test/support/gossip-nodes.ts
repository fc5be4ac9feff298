/** Gossip nodes on the loopback with short intervals, for tests. */
import { silentLog } from "../../src/lib/log.ts";
import type { Member, MemberStatus } from "../../src/ports/members.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { messageOf } from "../../src/lib/errors.ts";
import { systemAead, systemNonces } from "../../src/runtime/aead.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { systemNet } from "../../src/runtime/net/system-net.ts";
import { serfLanDefaults } from "../../src/gossip/core/serf/options.ts";
import { consulLanOptions } from "../../src/gossip/core/swim/options.ts";
import type { SnapshotFile } from "../../src/gossip/node/gossip-files.ts";
import { GossipNode } from "../../src/gossip/node/gossip-node.ts";
import type { GossipNodeOptions, GossipNodeDeps } from "../../src/gossip/node/gossip-options.ts";
import { until } from "../../src/runtime/testing/until.ts";

/** Consul's rules at ten times the speed. */
export const quickSwim = {
  ...consulLanOptions,
  probeIntervalMs: 100,
  probeTimeoutMs: 50,
  gossipIntervalMs: 20,
  suspicionMult: 3,
  streamTimeoutMs: 2_000,
  pushPullIntervalMs: 1_000,
  deadNodeReclaimMs: 1,
};

const quickSerf = {
  ...serfLanDefaults,
  gossipIntervalMs: 20,
  leavePropagateDelayMs: 50,
  broadcastTimeoutMs: 1_000,
  reconnectIntervalMs: 200,
};

export interface NodeSetup {
  readonly options?: Partial<GossipNodeOptions>;
  readonly deps?: Partial<GossipNodeDeps>;
}

let seed = 0;

/** Starts a node on a free port of 127.0.0.1. Stop it with `shutdown` or `await using`. */
export async function startNode(name: string, { options = {}, deps = {} }: NodeSetup = {}) {
  seed += 1;
  const node = await GossipNode.start(
    {
      name,
      bind: { host: "127.0.0.1", port: 0 },
      tags: { role: "node" },
      swim: quickSwim,
      serf: quickSerf,
      resolveNameConflicts: false,
      verifyIncoming: true,
      verifyOutgoing: true,
      label: "",
      compression: true,
      rejoinAfterLeave: false,
      ...options,
    },
    {
      net: systemNet,
      clock: systemClock,
      rng: seededRng(seed),
      nonces: systemNonces,
      aead: systemAead,
      memberlistLog: silentLog,
      serfLog: silentLog,
      metrics: noMetrics,
      ...deps,
    },
  );
  return Object.assign(node, { [Symbol.asyncDispose]: () => node.shutdown() });
}

/** Returns the join address of `node`. */
export function addressOf(node: GossipNode): string {
  return `${node.address.host}:${node.address.port}`;
}

/** Returns every member as `name=status`, sorted. */
export function seen(node: GossipNode): readonly string[] {
  return node
    .members()
    .map(({ name, status }) => `${name}=${status}`)
    .toSorted();
}

/** Resolves when `node` sees `name` with this status. */
export async function untilStatus(node: GossipNode, name: string, status: MemberStatus): Promise<Member> {
  const find = (): Member | undefined =>
    node.members().find((one) => one.name === name && one.status === status);
  await until(`${name} is ${status}; seen: ${seen(node).join(" ")}`, () => find() !== undefined);
  return find() as Member;
}

/** A snapshot in memory that outlives its node. */
export function memorySnapshot(): SnapshotFile & { readonly text: string } {
  let text = "";
  return {
    get text() {
      return text;
    },
    read: () => Promise.resolve(text),
    append: (more) => void (text += more),
    replace: (full) => void (text = full),
    close: () => Promise.resolve(),
  };
}

/** Returns the message with which a promise rejects. */
export async function failureOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
  } catch (error) {
    return messageOf(error);
  }
  throw new Error("it did not fail");
}
