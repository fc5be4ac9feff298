import { expect, test } from "bun:test";
import { electionMs } from "../../src/agent/servers/cluster-guard.ts";
import type { QuorumDiagnosis } from "../../src/wire/structs/quorum.ts";
import type { SimHost } from "../cluster/host.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";
import { timeoutMs } from "./testing/suites.ts";

const idOf = ({ core }: SimHost) => core?.consensus?.status().clusterId;

/** Three servers and four clients. The key `cluster` tells which cluster answers. */
class World extends SimCluster {
  readonly clients = this.hosts.slice(3);
  readonly copy = this.servers[0]!;
  readonly originals = this.servers.slice(1);

  constructor() {
    super({ plan: { serverCount: 3, agentCount: 4 }, hasTwoClusters: true });
    this.start().until(() => (this.servers.every(idOf) ? undefined : "a server has no cluster ID"));
    this.send(this.client, "PUT /v1/kv/cluster", "original");
    this.pass(10_000);
  }

  send(host: SimHost, line: string, body?: string): string {
    return this.run(() => http(host, line, { body })).text;
  }

  firstRemedy(host: SimHost): string | undefined {
    return (JSON.parse(this.send(host, "GET /v1/agent/diagnose")) as QuorumDiagnosis).Findings?.[0]?.Remedy;
  }

  /** Bootstraps the first server again at its address, before gossip misses it. */
  rebuild(): void {
    const { copy, hosts, network } = this;
    copy.crash(false);
    copy.disk.wipe();
    this.pass(10);
    for (const host of hosts.slice(1)) network.cut(host.address, copy.address);
    copy.setup = {
      adjust: (config) => ({
        ...config,
        bootstrap: true,
        bootstrapExpect: 0,
        join: { ...config.join, retryLan: [] },
      }),
    };
    copy.start();
    this.until(() => (idOf(copy) === undefined ? "it has no cluster ID" : undefined));
    this.send(copy, "PUT /v1/kv/cluster", "copy");
    network.heal();
    this.send(copy, `PUT /v1/agent/join/${this.client.address}`);
  }

  /** Returns the distinct answers of the clients, which read every second. */
  answers(seconds = 1, clients = this.clients): string[] {
    const all = new Set<string>();
    for (let second = 0; second < seconds; second += 1) {
      for (const client of clients) all.add(this.send(client, "GET /v1/kv/cluster?raw&stale"));
      this.pass(1_000);
    }
    return [...all];
  }
}

const scenario = (name: string, run: (world: World) => void): void =>
  test(name, () => run(new World()), timeoutMs);

scenario(
  "clients stay with their cluster through its outage and their restart, until it is force-left",
  (world) => {
    const ids = [idOf(world.leader)];
    world.rebuild();
    ids.push(idOf(world.copy));
    expect(world.answers(200)).toEqual(["original"]);
    const expectBothIds = (host: SimHost) => {
      const { Findings } = JSON.parse(world.send(host, "GET /v1/agent/diagnose")) as { Findings: unknown };
      for (const id of ids) expect(JSON.stringify(Findings)).toContain(id!);
    };
    for (const host of world.hosts) expectBothIds(host);
    for (const host of world.originals) host.crash(true);
    world.pass(120_000);
    world.client.crash(false);
    world.client.start();
    world.pass(5_000);
    expect(world.answers(20)).toEqual([expect.stringMatching(/^No known Consul servers/u)]);
    expectBothIds(world.client);
    const others = world.clients.slice(1);
    for (const { name } of world.originals) {
      expect(world.answers()).not.toContain("copy");
      world.send(others[0]!, `PUT /v1/agent/force-leave/${name}?prune`);
      world.pass(5_000);
    }
    expect(world.answers(1, others)).toEqual(["copy"]);
  },
);

scenario("a join chooses the cluster of its address, and takes the watches along", (world) => {
  const { client, copy } = world;
  world.rebuild();
  world.pass(5_000);
  const [{ ModifyIndex }] = JSON.parse(world.send(client, "GET /v1/kv/cluster")) as [{ ModifyIndex: number }];
  let watched = "";
  world.spawn(
    async () => (watched = (await http(client, `GET /v1/kv/cluster?raw&index=${ModifyIndex}`)).text),
  );
  world.pass(2_000);
  world.send(client, `PUT /v1/agent/join/${copy.address}`);
  expect([world.answers(5), watched]).toEqual([["copy", "original"], "copy"]);
  world.send(client, `PUT /v1/agent/join/${world.originals[0]!.address}:8301`);
  expect(world.answers()).toEqual(["original"]);
});

scenario("a rebuild needs no step on the clients", (world) => {
  for (const host of world.servers) host.crash(true);
  world.pass(60_000);
  world.rebuild();
  world.pass(5_000);
  expect(world.answers()).toEqual(["copy"]);
});

scenario("a survivor without a leader keeps the clients for the time of an election", (world) => {
  for (const host of world.servers.slice(0, 2)) host.crash(false);
  world.pass(3_000);
  world.rebuild();
  expect(world.answers(5)).toEqual(["original"]);
  world.pass(electionMs);
  expect(world.answers()).toEqual(["copy"]);
});

scenario("a client whose servers have no leader names the join to the cluster that has one", (world) => {
  const { client, copy, originals } = world;
  const advice = `proconsul join ${copy.address}:8301`;
  world.rebuild();
  world.pass(10_000);
  originals[0]!.crash(false);
  world.pass(30_000);

  expect(world.send(client, "GET /v1/kv/cluster")).toMatch(new RegExp(`No cluster leader.*${advice}`, "u"));
  expect(world.firstRemedy(client)).toContain(advice);
});

scenario("the advised join returns a client from an emptied server that had started first", (world) => {
  const { client, copy, originals } = world;
  for (const host of world.hosts) host.crash(false);
  client.start();
  world.rebuild();
  world.pass(electionMs + 10_000);
  expect(world.answers(1, [client])).toEqual(["copy"]);

  for (const host of originals) host.start();
  world.pass(45_000);
  copy.stop();
  world.pass(45_000);

  const [error = ""] = world.answers(1, [client]);
  const [advice = "", address] = /Only a cluster.*"proconsul join (\S+)"/u.exec(error) ?? [];
  expect(world.firstRemedy(client)).toStartWith(advice);
  world.send(client, `PUT /v1/agent/join/${address}`);
  expect(world.answers(1, [client])).toEqual(["original"]);
});
