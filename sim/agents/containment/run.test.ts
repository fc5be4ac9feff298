import { describe, expect, test } from "bun:test";
import { ReadRelay } from "../../../src/server/freshness/relay.ts";
import { WaitingQueries } from "../../../src/server/waiting-queries.ts";
import { http } from "../http.ts";
import { patched } from "../scenario.ts";
import { testMutations, testReplay, timeoutMs } from "../testing/suites.ts";
import { check } from "./checker.ts";
import { History, type Observer, type Request } from "./history.ts";
import { cellCount, drawPlan } from "./plan.ts";
import { runContainmentSeed } from "./run.ts";
import { World } from "./world.ts";

const source = { application: "app", machine: "agent" };

function violationTimes(history: History): readonly number[] {
  const findings = check(history, { onsetMs: 0, endMs: 45_000 });
  return findings.filter(({ exception }) => exception === undefined).map(({ atMs }) => atMs);
}

function view(version: number, atMs: number, index = version): Observer["views"][number] {
  return { version, atMs, index };
}

// Hung disks in each role, a cut-off leader and replica, and a client and a replica that drop off the network.
test.each([1, 2, 3, 9, 11, 32, 67])(
  "seed %d harms no healthy machine",
  (seed) => expect(runContainmentSeed(seed).failure).toBeUndefined(),
  timeoutMs,
);

test(
  "applications stay current while all followers lag",
  () => {
    const world = new World().start();
    const { cluster, clients, followers } = world;
    for (const [at, client] of clients.entries()) world.prefer(client, followers[at]!);
    world.startApplications(clients);
    world.markOnset();
    // They still store the log, so writes commit.
    for (const { core } of followers) {
      const status = core!.consensus!.status.bind(core!.consensus);
      const { appliedIndex } = status();
      core!.consensus!.status = () => ({ ...status(), appliedIndex });
    }
    cluster.pass(25_000);
    expect(world.findings()).toEqual([]);
    for (const host of followers) {
      const { headers } = cluster.run(() => http(host, "GET /v1/catalog/nodes?stale"));
      expect(headers).toMatchObject({ "X-Consul-Lastcontact": "0" });
    }
  },
  timeoutMs,
);

describe("the checker", () => {
  test.each<[string, Partial<Request>, number[]]>([
    ["accepts a failure within the grace period", { endMs: 14_999 }, []],
    ["reports a later failure", { endMs: 15_000 }, [15_000]],
    ["reports a request without a response", { error: undefined }, [25_000]],
    ["accepts an open wait", { kind: "wait", error: undefined }, []],
    ["accepts a write in flight at a pause", { startMs: 29_999, endMs: 33_000 }, []],
    ["accepts a write just after its start", { startMs: 32_000, endMs: 33_000 }, []],
    ["reports a write later in the pause", { startMs: 32_001, endMs: 33_000 }, [33_000]],
    ["reports a read in flight", { kind: "read", startMs: 30_000, endMs: 33_000 }, [33_000]],
    ["reports a refused write", { startMs: 30_000, endMs: 33_000, error: "500 No cluster leader" }, [33_000]],
  ])("%s", (_name, request, times) => {
    const history = new History();
    history.outages.push({ startMs: 30_000, endMs: 40_000, isServer: true });
    history.requests.push({ ...source, kind: "write", startMs: 10_000, error: "500 EOF", ...request });
    expect(violationTimes(history)).toEqual(times);
  });

  test.each<[string, Partial<Observer>, number[]]>([
    [
      "reports a stale read only after the grace period",
      { views: [view(1, 14_999), view(1, 15_000)] },
      [15_000],
    ],
    ["allows a lag of 2 s", { views: [view(2, 21_999), view(2, 22_000)] }, [22_000]],
    ["adds the cache age", { cacheAgeMs: 3_000, views: [view(2, 24_999), view(2, 25_000)] }, [25_000]],
    ["reports a silent watch", { isWatch: true, views: [view(1, 0)] }, [15_000, 22_000]],
    ["reports a late watch", { isWatch: true, views: [view(2, 15_000), view(3, 22_001)] }, [22_000]],
    [
      "reports a watch that goes back",
      { isWatch: true, views: [view(3, 15_000), view(2, 30_000)] },
      [30_000],
    ],
    ["accepts a write that took effect late", { views: [view(3, 20_000), view(2, 30_000, 4)] }, []],
  ])("%s", (_name, observer, times) => {
    const history = new History();
    history.acks.push(
      { subject: "key", version: 2, atMs: 1_000 },
      { subject: "key", version: 3, atMs: 20_000 },
    );
    history.observers.push({
      ...source,
      subject: "key",
      isWatch: false,
      cacheAgeMs: 0,
      views: [],
      ...observer,
    });
    expect(violationTimes(history)).toEqual(times);
  });

  test("reports a loss within the grace period", () => {
    const history = new History();
    history.losses.push({ ...source, atMs: 1, saw: "the key is released" });
    expect(violationTimes(history)).toEqual([1]);
  });
});

test("consecutive seeds cover all cells", () => {
  const cells = Array.from({ length: cellCount }, (_, at) => drawPlan(100 + at).cell);
  expect(new Set(cells).size).toBe(4 * 9);
});

test(
  "each application notices that its own machine is cut off, and no other machine has a finding",
  () => {
    const world = new World().start();
    const { cluster, history } = world;
    world.startApplications(cluster.hosts, world.clients);
    world.sicken(cluster.client, { kind: "cut", peers: "all", direction: "both" });
    cluster.pass(45_000);
    const findings = world.findings();
    const { name } = cluster.client;
    const readers = history.observers.filter(({ machine }) => machine === name).map((one) => one.application);
    expect(new Set(findings.map(({ machine }) => machine))).toEqual(new Set([name]));
    expect(findings.map(({ application }) => application)).toEqual(
      expect.arrayContaining([...readers, "write", "lock", "health"]),
    );
  },
  timeoutMs,
);

testReplay(runContainmentSeed, 29);

testMutations(runContainmentSeed, [
  {
    name: "a lagging server answers stale reads itself",
    harm: /stale staying:read:key:stale/u,
    seed: 2,
    patch: () => patched(ReadRelay.prototype, "takes", () => () => false),
  },
  {
    name: "a lagging server keeps its waiting queries",
    harm: /stale staying:wait/u,
    seed: 2,
    patch: () => patched(WaitingQueries.prototype, "move", () => () => undefined),
  },
]);
