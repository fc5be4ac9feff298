/** Every route to another datacenter, while other processes take the addresses of its servers. */
import { describe, expect, test } from "bun:test";
import { must } from "../../../lib/assert.ts";
import { messageOf } from "../../../lib/errors.ts";
import { silentLog } from "../../../lib/log.ts";
import { noMetrics as metrics } from "../../../lib/metrics.ts";
import type { Net } from "../../../lib/net.ts";
import { seededRng, type Rng } from "../../../lib/rng.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { MemoryNet } from "../../../lib/testing/memory-net.ts";
import { externalLogTag, type Member, type MemberEvent, type MemberStatus } from "../../../ports/members.ts";
import { DatacenterIds, idRefreshMs } from "../../../rpc/failover/datacenter-ids.ts";
import { failedPingIntervalMs } from "../../../rpc/failover/remote-datacenters.ts";
import type { GrpcCaller } from "../../../rpc/grpc/grpc-caller.ts";
import { RpcPool, serverPoolOptions } from "../../../rpc/rpc-pool.ts";
import { RpcListener } from "../../../rpc/rpc-server.ts";
import type { RpcServer } from "../../../rpc/service.ts";
import { noSnapshots, testMethod, testService } from "../../../rpc/testing/kit.ts";
import { testPool } from "../../../server/testing/kit.ts";
import { proconsulFeatureTag } from "../../../wire/gossip/agent-tags.ts";
import { features } from "../../../wire/gossip/features.ts";
import { peeringList } from "../../../wire/peering/methods.ts";
import { kvsApply, kvsGet, statusLeader } from "../../../wire/rpc/methods.ts";
import { RaftStats, statusRaftStats } from "../../../wire/rpc/status-methods.ts";
import { pingFailedDatacenters, remoteDatacenters } from "../datacenter-rpc.ts";
import { trackDatacenterIds } from "./datacenter-ids.ts";

const first = "10.0.0.1";
const second = "10.0.0.2";
const production = { name: "production", ClusterID: "a", Voters: [first, second] };
const rebuilt = { ...production, name: "rebuilt", ClusterID: "b" };
const stranger = { name: "stranger", ClusterID: "c", Voters: ["other"] };
const consul = { name: "Consul", ClusterID: "", Voters: [] };
type Process = typeof production;

const down = "Remote DC has no server currently reachable";
const onAllRoutes = ({ name }: Process): string[] => Array.from({ length: 5 }, () => name);

/** A server that calls dc1. Each process has its own host, to which a server's address leads. */
class World {
  readonly clock = new ManualClock();
  readonly warnings: string[] = [];
  readonly received: string[] = [];
  readonly ids: DatacenterIds;
  statsCount = 0;
  readonly #network = new MemoryNet();
  readonly #running = new Map<string, { name: string; host: string; listener: RpcListener }>();
  readonly #members = new Map<string, Member>();
  readonly #listeners = new Set<(event: MemberEvent) => void>();
  readonly #datacenters: ReturnType<typeof remoteDatacenters>;
  #processCount = 0;
  readonly #wan = {
    members: () => [...this.#members.values()],
    roundTripMs: () => 0,
    onMember: (listener: (event: MemberEvent) => void): Disposable => {
      this.#listeners.add(listener);
      return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
    },
  };

  constructor() {
    const { clock } = this;
    const plain = this.#network.host("10.0.0.99");
    const connect: Net["connect"] = (to, options) =>
      plain.connect({ ...to, host: this.#running.get(to.host)?.host ?? to.host }, options);
    const pool = new RpcPool({ net: { ...plain, connect }, clock }, serverPoolOptions);
    const grpc: GrpcCaller = {
      call: (to) => this.#dial(to).then(() => ({ message: new Uint8Array(), header: () => "" })),
      lost: () => undefined,
      close: () => undefined,
    };

    const log = { ...silentLog, warn: (text: string) => void this.warnings.push(text) };
    const rng: Rng = { ...seededRng(1), below: () => 0, fork: () => rng };
    this.ids = new DatacenterIds({ clock, log, pool });
    this.#datacenters = remoteDatacenters({ clock, rng }, { pool, grpc, ids: this.ids }, this.#wan);
  }

  static async beside(process: Process, own = "dc2"): Promise<World> {
    const world = new World();
    await world.run(process);
    await world.declare("alive");

    trackDatacenterIds(world.#wan, world.ids, own);
    pingFailedDatacenters(world.clock, world.#wan, world.#datacenters);
    await world.clock.pass(1);
    return world;
  }

  /** Replaces the process at the address. */
  async run(process: Process, address = first): Promise<void> {
    const { name } = process;
    const service = testService([
      testMethod(statusLeader, async () => `${address}:8300`),
      testMethod(statusRaftStats, async () => {
        this.statsCount += 1;
        return RaftStats.make({ LastContact: "0", ClusterID: process.ClusterID, Voters: process.Voters });
      }),
      testMethod(kvsApply, async () => {
        this.received.push(name);
        return kvsApply.reply.zero;
      }),
      testMethod(kvsGet, async ({ MinQueryIndex }) => {
        this.received.push(name);
        return MinQueryIndex === 0 ? kvsGet.reply.zero : new Promise<never>(() => undefined);
      }),
    ]);

    this.#processCount += 1;
    const host = `10.0.1.${this.#processCount}`;
    const listener = new RpcListener({
      service,
      snapshots: noSnapshots,
      clock: this.clock,
      log: silentLog,
      metrics,
    });
    await listener.listen(this.#network.host(host), { host, port: 8300 });

    this.#running.get(address)?.listener.close();
    this.#running.set(address, { name, host, listener });
    await this.clock.pass(1);
  }

  /** Leaves the connections to the first server open. */
  cutPower(): void {
    this.#network.cut(must(this.#running.get(first), "it runs").host);
    this.#running.delete(first);
  }

  async declare(status: MemberStatus, address = first, more: Member["tags"] = {}): Promise<void> {
    const template = must(testPool.members()[0], "the pool has a server");
    const defaults = { ...template.tags, id: address, [proconsulFeatureTag]: `${features.clusterId.level}` };
    const tags = { ...defaults, ...this.#members.get(address)?.tags, ...more };
    const member = { ...template, name: address, address, status, tags };

    this.#members.set(address, member);
    for (const listener of this.#listeners) listener({ kind: "update", member });
    await this.clock.pass(1);
  }

  /** Resolves with "ok" or the error. */
  read(MinQueryIndex = 0): Promise<string> {
    return this.#datacenters
      .rpc("dc1")
      .call(kvsGet, { ...kvsGet.request.zero, MinQueryIndex })
      .then(() => "ok", messageOf);
  }

  /** Sends a request on each route, and returns the processes that they reach. */
  async reached(): Promise<readonly string[]> {
    const rpc = this.#datacenters.rpc("dc1");
    this.received.length = 0;
    void Promise.allSettled([
      this.read(),
      rpc.call(kvsApply, kvsApply.request.zero),
      rpc.call(peeringList, peeringList.request.zero),
      this.#datacenters.transfer({ kind: "save", send: (to) => this.#dial(to) }, "dc1"),
      this.#datacenters.transfer({ kind: "restore", send: (to) => this.#dial(to) }, "dc1"),
    ]);
    await this.clock.pass(failedPingIntervalMs);
    return this.received;
  }

  async #dial({ rpc }: Pick<RpcServer, "rpc">): Promise<void> {
    this.received.push(this.#running.get(rpc.host)?.name ?? "nobody");
  }
}

describe.each([stranger, consul])("$name at the address of a failed server", (other) => {
  test("gets no request, causes one warning, and does not lock the real server out", async () => {
    const world = await World.beside(production);
    await world.declare("failed");
    expect(await world.reached()).toEqual(onAllRoutes(production));

    await world.run(other);
    for (let round = 0; round < 4; round += 1) expect(await world.reached()).toEqual([]);
    const { statsCount } = world;
    expect([await world.read(), world.warnings.length, world.statsCount]).toEqual([down, 1, statsCount]);

    await world.run(production);
    await world.clock.pass(failedPingIntervalMs);
    expect(await world.reached()).toEqual(onAllRoutes(production));
  });

  test("gets no request while the verified connection still looks open", async () => {
    const world = await World.beside(production);
    await world.declare("failed");

    world.cutPower();
    await world.run(other);
    for (let round = 0; round < 30; round += 1) expect(await world.reached()).toEqual([]);
  });

  test("is not learned before gossip shows the failure, and then loses its blocking queries", async () => {
    const world = await World.beside(production);
    await world.run(other);
    const watch = world.read(5);
    await world.clock.pass(2 * idRefreshMs);

    // The requests precede the response to the first ping.
    const [, reached] = await Promise.all([world.declare("failed"), world.reached()]);
    expect(reached).toEqual([]);
    expect(await watch).toContain("rpc error");
  });

  test("leaves the requests to another failed server", async () => {
    const world = await World.beside(production);
    await world.run(production, second);
    await world.run(other);

    for (const address of [second, first]) await world.declare("failed", address);
    expect(await world.reached()).toEqual(onAllRoutes(production));
  });
});

test("requests continue at the moment of a failure, and a verified connection adds no round trip", async () => {
  const world = await World.beside(production);
  await world.run(production);
  await world.reached();

  const [, reached] = await Promise.all([world.declare("failed"), world.reached()]);
  expect(reached).toEqual(onAllRoutes(production));

  const { statsCount } = world;
  expect([await world.read(), world.statsCount]).toEqual(["ok", statsCount]);
});

describe("a rebuilt datacenter", () => {
  test("is used once gossip shows it alive, and its new ID replaces the old one", async () => {
    const world = await World.beside(production);
    await world.run(rebuilt);
    await world.declare("failed");
    expect(await world.reached()).toEqual([]);

    for (const status of ["alive", "failed"] as const) {
      const [, reached] = await Promise.all([world.declare(status), world.reached()]);
      expect(reached).toEqual(onAllRoutes(rebuilt));
    }

    await world.run(production);
    await world.clock.pass(failedPingIntervalMs);
    expect(await world.reached()).toEqual([]);
  });

  test.each(["b", ""])("with the ID %p is learned without a gossip event", async (ClusterID) => {
    const world = await World.beside(production);
    await world.run({ ...rebuilt, ClusterID });
    await world.clock.pass(idRefreshMs);

    await world.declare("failed");
    expect(await world.reached()).toEqual(onAllRoutes(rebuilt));
  });

  test("is learned from another server if the first is dead", async () => {
    const world = await World.beside(production);
    world.cutPower();
    await world.run(rebuilt, second);
    await world.declare("alive", second);
    await world.clock.pass(idRefreshMs);

    for (const address of [first, second]) await world.declare("failed", address);
    expect(await world.reached()).toEqual(onAllRoutes(rebuilt));
  });
});

test.each(["a retry", "the first request"])(
  "an ID that is assigned after the join is learned with %s",
  async (way) => {
    const process = { ...production, ClusterID: "" };
    const world = await World.beside(process);
    process.ClusterID = "a";
    await (way === "a retry" ? world.clock.pass(1_000) : world.read());

    await world.run(stranger);
    await world.declare("failed");
    expect(await world.reached()).toEqual([]);
  },
);

test.each([
  { what: "Consul", tags: { [proconsulFeatureTag]: "0" } },
  { what: "an older release", tags: { [proconsulFeatureTag]: `${features.clusterId.level - 1}` } },
  { what: "etcd", tags: { [externalLogTag]: "etcd" } },
])("a datacenter that has moved to $what is not asked for an ID", async ({ tags }) => {
  const world = await World.beside(production);
  await world.run(consul);
  await world.declare("alive", first, tags);
  await world.clock.pass(idRefreshMs);

  await world.declare("failed");
  expect([await world.reached(), world.statsCount]).toEqual([onAllRoutes(consul), 1]);
});

test("a datacenter costs one request per interval, and none after the shutdown or if it is the local one", async () => {
  const world = await World.beside(production);
  await world.reached();
  await world.clock.pass(3 * idRefreshMs);
  expect(world.statsCount).toBe(4);

  const answering = world.declare("alive");
  world.ids[Symbol.dispose]();
  await answering;
  await world.clock.pass(3 * idRefreshMs);
  expect(world.statsCount).toBe(5);

  expect((await World.beside(production, "dc1")).statsCount).toBe(0);
});
