/** Restarts an agent between two clusters, on real gossip nodes with a simulated network and clock. */
import { expect, test } from "bun:test";
import { testLoad } from "../../src/config/testing/kit.ts";
import { serfLanDefaults } from "../../src/gossip/core/serf/options.ts";
import { consulLanOptions } from "../../src/gossip/core/swim/options.ts";
import { silentLog as log } from "../../src/lib/log.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { joinPools } from "../../src/main/gossip/join-pools.ts";
import type { Consensus } from "../../src/ports/consensus.ts";
import { memorySnapshot, startNode } from "../support/gossip-nodes.ts";
import { SimCluster } from "../../sim/agents/cluster.ts";

const serverTags = { role: "consul", dc: "dc1", port: "8300", vsn: "2", build: "1.16.4" };
const [blueHost, greenHost, ownHost, peerHost] = ["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4"] as const;

/** Joins an agent to blue through a name, then points the name at green. */
function scene(flags = "", status?: { readonly leaderId?: string; readonly servers: readonly string[] }) {
  const sim = new SimCluster({ plan: { serverCount: 0, agentCount: 0 } });
  const state = { target: blueHost as string, snapshot: memorySnapshot(), known: "", isJoined: false };
  const open = (name: string, address: string, isServer = true) => {
    const life = { address, isOver: false, stalledUntilMs: 0 };
    const clock = sim.scheduler.clockOf(life, { rate: 1_000, offsetMs: 0 });
    const net = { ...sim.network.netOf(life), resolve: () => Promise.resolve([state.target]) };
    const options = {
      bind: { host: address, port: 8301 },
      tags: isServer ? serverTags : { role: "node" },
      swim: consulLanOptions,
      serf: serfLanDefaults,
      rejoinAfterLeave: flags.includes("-rejoin"),
      defersRejoin: true,
    };
    const deps = { net, clock, rng: seededRng(1), snapshotFile: name === "own" ? state.snapshot : undefined };
    const lan = sim.run(() => startNode(name, { options, deps }));
    const alive = () => lan.members().filter((one) => one.status === "alive");
    const names = () =>
      alive()
        .map((one) => one.name)
        .toSorted()
        .join();
    return { lan, life, clock, names, stop: () => sim.run(() => lan.shutdown()) };
  };
  const start = (name = "servers.test") => {
    const node = open("own", ownHost, status !== undefined);
    const { lan, clock } = node;
    const ending = new AbortController();
    const file = { read: async () => state.known, write: async (text: string) => void (state.known = text) };
    state.isJoined = false;
    sim.spawn(() =>
      joinPools({
        config: testLoad(`-node=own ${name && `-retry-join=${name}`} ${flags}`).config,
        core: {
          pools: { lan, wan: undefined },
          consensus: status && ({ status: () => status } as unknown as Consensus),
          knownServers: () => lan.servers().filter((one) => one.status === "alive").length,
        },
        host: { clock, openPrivateFile: () => file },
        log,
        joined: () => void (state.isJoined = true),
        random: () => 0,
        signal: ending.signal,
      }),
    );
    sim.pass(100);
    const stop = (how?: "leave") => {
      if (how === "leave") sim.run(() => lan.leave());
      ending.abort();
      node.stop();
    };
    return { ...node, stop, ending };
  };
  const [blue, green, own] = [
    open("blue", blueHost, status?.servers.length !== 1),
    open("green", greenHost),
    start(),
  ];
  state.target = greenHost;
  /** Returns both pools after several reconnect and sync intervals. */
  const pools = () => {
    sim.pass(100_000);
    return `${blue.names()} | ${green.names()}`;
  };
  return { sim, state, blue, green, own, open, start, pools };
}

const inBlue = "blue,own | green";
const inGreen = "blue | green,own";
const merged = "blue,green,own | blue,green,own";

test.each(["", "-rejoin"])(
  "a member returns to its peers, also with no record of retry_join: %j",
  (flags) => {
    const { own, state, start, pools } = scene(flags);
    own.stop();
    start().stop();
    state.known = "";
    start();
    expect(state.isJoined).toBe(true);
    expect(pools()).toBe(inBlue);
  },
);

test.each([
  ["", true],
  ["-rejoin", true],
  ["-rejoin", false],
])("after a leave, retry_join wins: %j, snapshot %p", (flags, hasSnapshot) => {
  const { own, state, start, pools } = scene(flags);
  own.stop("leave");
  if (!hasSnapshot) state.snapshot = memorySnapshot();
  start().stop();
  expect(start().names()).toBe("green,own");
  expect(pools()).toBe(inGreen);
});

test.each([
  [2_000, inGreen],
  [6_000, inBlue],
])("after a leave, retry_join responds in %d ms", (ms, expected) => {
  const { sim, state, own, green, start, pools } = scene("-rejoin");
  own.stop("leave");
  sim.scheduler.stall(green.life, ms);
  start();
  sim.pass(3_000);
  expect(state.isJoined).toBe(true);
  expect(pools()).toBe(expected);
});

test.each([
  [2_000, inBlue],
  [6_000, inGreen],
  [40_000, inGreen],
])("former peers respond in %d ms", (ms, expected) => {
  const { sim, state, own, blue, start, pools } = scene();
  own.stop();
  sim.scheduler.stall(blue.life, ms);
  start();
  sim.pass(3_000);
  expect(state.isJoined).toBe(true);
  expect(pools()).toBe(expected);
});

test("a moved client ignores its former pool after further restarts", () => {
  const { sim, own, blue, start, pools } = scene();
  own.stop();
  sim.scheduler.stall(blue.life, 6_000);
  const moved = start();
  expect(pools()).toBe(inGreen);
  moved.stop();
  start().stop();
  start();
  expect(pools()).toBe(inGreen);
});

test.each(["an explicit join", "the loss of its servers"])(
  "a moved client accepts its former pool after %s",
  (event) => {
    const { sim, state, own, blue, green, start, pools } = scene();
    own.stop();
    sim.scheduler.stall(blue.life, 6_000);
    start();
    expect(pools()).toBe(inGreen);
    expect(state.snapshot.text).toContain("not-alive: blue");
    if (event === "an explicit join") sim.run(() => green.lan.join([blueHost], true));
    else green.stop();
    expect(pools()).toContain("own |");
    expect(sim.run(() => blue.lan.join([ownHost], true))).toBe(1);
  },
);

test("a hundred dead peers do not use up the head start", () => {
  const { sim, state, own, start } = scene();
  own.stop();
  for (let at = 1; at <= 100; at += 1) {
    sim.network.powerOff(`10.0.1.${at}`);
    state.snapshot.append(`alive: dead-${at} 10.0.1.${at}:8301\n`);
  }
  const again = start();
  sim.pass(2_000);
  expect(again.names()).toBe("blue,own");
});

test.each([
  ["blue", false],
  ["stranger", true],
])("retry_join wins if the peer's address has %s, server %p", (name, isServer) => {
  const { own, blue, open, start } = scene();
  own.stop();
  blue.stop();
  open(name, blueHost, isServer);
  expect(start().names()).toBe("green,own");
});

test("without any server, a member joins its peers, reports retry_join's error and retries", () => {
  const { sim, state, own, blue, open, start } = scene();
  own.stop();
  blue.stop();
  open("blue", blueHost, false);
  state.target = peerHost;
  const again = start();
  expect([again.names(), state.isJoined]).toEqual(["blue,own", false]);
  expect(again.lan.joinProblems.join()).toContain(`Failed to join ${peerHost}:8301`);
  open("late", peerHost);
  sim.pass(2_000);
  expect([again.names(), state.isJoined]).toEqual(["blue,late,own", true]);
});

test.each(["", "-rejoin"])("a changed retry_join is joined beside the former peers: %j", (flags) => {
  const { own, start, pools } = scene(flags);
  own.stop();
  start("other.test");
  expect(pools()).toBe(merged);
});

test("a client that has lost its servers joins one source", () => {
  const { sim, state, own, blue, open } = scene("-rejoin");
  state.target = peerHost;
  sim.run(() => blue.lan.leave());
  blue.stop();
  sim.pass(2_000);
  open("blue", blueHost);
  state.target = greenHost;
  sim.pass(30_000);
  expect(own.names()).toBe("blue,own");
});

test.each([
  [{ leaderId: "a", servers: ["a"] }, inBlue],
  [{ leaderId: "a", servers: ["a", "b", "c"] }, inBlue],
  [{ servers: ["a", "b", "c"] }, merged],
])("a restarted server uses retry_join only without a leader: %j", (status, expected) => {
  const { own, start, pools } = scene("-server", status);
  own.stop();
  start();
  expect(pools()).toBe(expected);
});

test("without rejoin_after_leave, the record shows neither retry_join nor a server", () => {
  expect(scene().state.known).toMatch(/^\{"high":\d+,"low":\d+\}$/u);
});

test("an agent that stops during the head start joins nothing", () => {
  const { sim, state, own, blue, open, start } = scene();
  const peer = open("peer", peerHost, false);
  sim.run(() => peer.lan.join([ownHost], true));
  own.stop();
  peer.stop();
  open("peer", peerHost, false);
  sim.scheduler.stall(blue.life, 6_000);
  const again = start();
  sim.pass(500);
  again.ending.abort();
  sim.pass(500);
  expect([again.names(), state.isJoined]).toEqual(["own", false]);
});

test.each([
  ["", undefined],
  ["-server", { leaderId: "a", servers: ["a"] }],
  ["-server", { leaderId: "a", servers: ["a", "b", "c"] }],
])("a member does not follow a peer that has moved to another cluster: %j %j", (flags, status) => {
  const { sim, state, own, blue, open, start } = scene(flags, status);
  own.stop();
  state.snapshot.append(`alive: peer ${peerHost}:8301\n`);
  const peer = open("peer", peerHost, false);
  sim.run(() => peer.lan.join([greenHost], true));
  sim.scheduler.stall(blue.life, 1_000);
  const again = start();
  sim.pass(2_000);
  expect(again.names()).toBe("blue,own");
});

test.each([
  [undefined, greenHost],
  ["leave", "10.0.0.9"],
] as const)("an agent follows its peer to replaced servers: %p, retry_join %s", (how, target) => {
  const { sim, state, own, blue, open, start } = scene("-rejoin");
  own.stop(how);
  blue.stop();
  open("blue", blueHost, false);
  const next = open("next", peerHost);
  sim.run(() => next.lan.join([blueHost], true));
  state.target = target;
  expect(start().names()).toBe("blue,next,own");
});

test("a moved client accepts a new server at the address of a former one", () => {
  const { sim, own, blue, open, start } = scene();
  own.stop();
  blue.stop();
  start();
  const next = open("next", blueHost);
  expect(sim.run(() => next.lan.join([ownHost], true))).toBe(1);
});

test("a server without a leader returns to a slow peer after it has joined only itself", () => {
  const { sim, state, own, blue, open, start } = scene("-server", { servers: ["a", "b", "c"] });
  own.stop();
  blue.stop();
  sim.scheduler.stall(open("blue", blueHost).life, 8_000);
  state.target = ownHost;
  const again = start();
  sim.pass(10_000);
  expect(again.names()).toBe("blue,own");
});

test("once retry_join is removed, the rejoin is left to the gossip node", () => {
  const { state, own, start } = scene();
  own.stop();
  expect([start("").names(), state.isJoined]).toEqual(["own", true]);
});
