/** A cluster with the settings of `cluster init`, applications on its healthy machines, and faults for the others. */
import { Router } from "../../../src/agent/servers/router.ts";
import type { Config } from "../../../src/config/config.ts";
import { assert, must } from "../../../src/lib/assert.ts";
import { isLong } from "../../../src/rpc/patches/rows.ts";
import { getCheck } from "../../../src/state/catalog/tables.ts";
import { leaderOf } from "../../cluster/convergence.ts";
import { managementSecret } from "../../cluster/host-config.ts";
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";
import { patched, pick, type RunOptions } from "../scenario.ts";
import { Applications } from "./applications.ts";
import { check, type Finding } from "./checker.ts";
import { History, type Subject } from "./history.ts";
import { inject, type Sickness } from "./sickness.ts";
import { StayingCaller } from "./staying-caller.ts";
import { subjects, writeOf } from "./subjects.ts";

const applicationSecret = "5ec2e700-0000-4000-8000-000000000002";
const operatorHeaders = { "x-consul-token": managementSecret };
const healthPollMs = 250;
/** The longest time between two changes of a subject. */
const changeMsMax: Readonly<Record<Subject, number>> = {
  key: 5_000,
  quiet: 36_000,
  web: 10_000,
  fleet: 20_000,
};
/** A subject's writer goes on after this time without a response. */
const writeTimeoutMs = 3_000;

const defaultLayout = {
  voterCount: 3,
  replicaCount: 0,
  clientCount: 2,
  hasAcls: true,
  delayMs: 1,
  syncMs: 1,
};

export type Layout = Readonly<typeof defaultLayout>;

/** Call `start`, `startApplications`, `sicken`, `cluster.pass` and `findings` in this order. */
export class World {
  readonly cluster: SimCluster;
  readonly history = new History();
  readonly voters: readonly SimHost[];
  readonly replicas: readonly SimHost[];
  /** Every second one, from the first, has `dns_config.use_cache`. */
  readonly clients: readonly SimHost[];
  #onsetMs: number | undefined;

  constructor({ seed = 1, log, ...layout }: Partial<Layout> & RunOptions & { readonly seed?: number } = {}) {
    const { voterCount, replicaCount, clientCount, hasAcls, delayMs, syncMs } = {
      ...defaultLayout,
      ...layout,
    };
    const plan = {
      serverCount: voterCount,
      agentCount: clientCount,
      hasAcls,
      network: { delayMs, longDelayMs: 0, longDelayRate: 0, lossRate: 0, copyRate: 0 },
      disk: { syncMs, slowSyncRate: 0, lies: false, servesDamage: false },
      trailingLogs: 10_240,
      stepMs: 0,
      memoryLimitBytes: 2 ** 30,
    };
    this.cluster = new SimCluster({ seed, plan, replicaCount, log });
    const { hosts, servers, network } = this.cluster;
    network.hasTcpBackoff = true;
    this.voters = servers.slice(0, voterCount);
    this.replicas = servers.slice(voterCount);
    this.clients = hosts.slice(servers.length);
    for (const host of hosts) {
      const config = {
        rejoin_after_leave: true,
        performance: { raft_multiplier: 1 },
        dns_config: { use_cache: this.#hasDnsCache(host) },
        ...(hasAcls && { acl: { tokens: { default: applicationSecret } } }),
      };
      host.setup = { config, adjust: withDefaultAutopilot };
    }
  }

  get followers(): readonly SimHost[] {
    return this.voters.filter((host) => host !== this.cluster.leader);
  }

  /** Starts the agents, and writes the first version of each subject. */
  start(): this {
    const { cluster } = this;
    cluster.start();
    if (cluster.plan.hasAcls) {
      const Rules = ["key", "node", "service", "session"]
        .map((kind) => `${kind}_prefix "" { policy = "write" }`)
        .join("\n");
      this.#operate("PUT /v1/acl/policy", { Name: "application", Rules });
      this.#operate("PUT /v1/acl/token", {
        SecretID: applicationSecret,
        Policies: [{ Name: "application" }],
      });
    }
    // Makes the list long enough to be pinned to a server.
    for (let instance = 1; !isLong(Array.from({ length: instance })); instance += 1)
      this.#operate(...writeOf("fleet", 1, instance));
    for (const subject of subjects) {
      this.#operate(...writeOf(subject, 1));
      this.history.acks.push({ subject, version: 1, atMs: cluster.scheduler.nowMs });
    }
    // Clients use a replica only after a poll.
    cluster.pass(this.replicas.length > 0 ? 2_500 : 200);
    return this;
  }

  /** Transfers the leadership, unless the voter has it. */
  elect(voter: SimHost): void {
    const { cluster } = this;
    if (cluster.leader !== voter) this.#operate(`POST /v1/operator/raft/transfer-leader?id=${voter.id}`);
    cluster.until(() => (leaderOf(this.voters) === voter ? undefined : `${voter.name} does not lead`));
  }

  /** Puts the server first in the client's list, as a rebalance may. */
  prefer(client: SimHost, server: SimHost): void {
    const router = routerOf(client);
    const position = router.servers.findIndex(({ name }) => name === server.name);
    for (const other of router.servers.slice(0, position)) router.notifyFailedServer(other);
    assert(router.findServer()?.name === server.name, "the client prefers the server");
  }

  /** Shuffles the client's servers after `delayMs`, as its own timer does every few minutes. */
  rebalance(client: SimHost, delayMs = 0): void {
    const { scheduler, fail } = this.cluster;
    scheduler.after(delayMs, client.life, () => void routerOf(client).rebalance().catch(fail));
  }

  /** Each `healthy` machine must keep its health and a lock. The `active` ones run all other applications too. */
  startApplications(healthy: readonly SimHost[], active = healthy): void {
    const { cluster } = this;
    const writers: Applications[] = [];
    for (const host of healthy) {
      const applications = new Applications(cluster, host, this.history);
      this.#watchHealth(host);
      cluster.run(() => applications.lock());
      if (!active.includes(host)) continue;
      applications.start(this.#hasDnsCache(host));
      writers.push(applications);
    }
    cluster.pass(500 + cluster.rng.fork("onset").below(2_000));
    for (const subject of subjects) cluster.spawn(() => this.#change(subject, writers));
  }

  /** Reads and watches at one server from `host`, past that machine's agent. */
  startStayingCaller(host: SimHost, server: SimHost): void {
    new StayingCaller(this.cluster, this.history, { host, server, token: applicationSecret }).start();
  }

  /** Starts the grace period, unless it has begun. */
  markOnset(): void {
    if (this.#onsetMs === undefined) this.cluster.log("ONSET");
    this.#onsetMs ??= this.cluster.scheduler.nowMs;
  }

  /** Returns a function that ends the sickness. The first call marks the onset. */
  sicken(host: SimHost, sickness: Sickness): () => void {
    const { cluster } = this;
    this.markOnset();
    const onOutage = (durationMs: number): void => {
      const startMs = cluster.scheduler.nowMs;
      cluster.log(`FAULT ${host.name} ${sickness.kind} for ${durationMs} ms`);
      this.history.outages.push({ startMs, endMs: startMs + durationMs, isServer: host.isServer });
    };
    // Makes a client agent use its disk too. The outcome is not checked.
    cluster.spawn(() => http(host, "PUT /v1/agent/service/register", { body: { Name: "local" } }));
    return inject({ cluster, host, onOutage }, sickness);
  }

  /** Returns the violations so far. `withExcepted` adds those that the table of exceptions covers. */
  findings({ withExcepted = false } = {}): readonly Finding[] {
    const endMs = this.cluster.scheduler.nowMs;
    const onsetMs = this.#onsetMs ?? this.history.requests[0]?.startMs ?? endMs;
    const findings = check(this.history, { onsetMs, endMs });
    return findings.filter(({ exception }) => withExcepted || exception === undefined);
  }

  #hasDnsCache(host: SimHost): boolean {
    return !host.isServer && this.clients.indexOf(host) % 2 === 0;
  }

  #operate(line: string, body?: object): void {
    const { cluster } = this;
    const host = leaderOf(this.voters) ?? cluster.client;
    const { status, text } = cluster.run(() => http(host, line, { body, headers: operatorHeaders }));
    if (status !== 200) throw new Violation(`setup: ${line} returns ${status} ${text}`);
  }

  /** Writes each version through a random machine, so that one stuck agent does not hide stale reads. */
  async #change(subject: Subject, writers: readonly Applications[]): Promise<void> {
    const { cluster } = this;
    const rng = cluster.rng.fork(`changes of ${subject}`);
    let isAcknowledged = true;
    for (let version = 2; writers.length > 0; version += 1) {
      await cluster.sleep(100 + rng.below(isAcknowledged ? changeMsMax[subject] : 500));
      const written = pick(rng, writers).write(subject, version);
      isAcknowledged = (await Promise.race([written, cluster.sleep(writeTimeoutMs)])) === true;
    }
  }

  /** Compares indexes, which also reveal a failure that is over by the next poll. */
  #watchHealth({ name }: SimHost): void {
    const { servers, scheduler } = this.cluster;
    const read = () => servers.flatMap(({ store }) => (store ? [getCheck(store, name, "serfHealth")] : []));
    const index = Math.max(...read().map((row) => row?.ModifyIndex ?? 0));
    const poll = (): void => {
      const changed = read().filter((row) => row === undefined || row.ModifyIndex > index);
      if (changed.length === 0) return scheduler.after(healthPollMs, undefined, poll);
      const status = changed[0]?.Status ?? "deregistered";
      const saw = status === "passing" ? "serfHealth has failed briefly" : `serfHealth is ${status}`;
      this.history.losses.push({ application: "health", machine: name, atMs: scheduler.nowMs, saw });
    };
    poll();
  }
}

/** Undoes the simulator's shorter intervals. */
function withDefaultAutopilot(config: Config): Config {
  const intervals = { serverStabilizationTimeMs: 10_000, serverHealthIntervalMs: 2_000 };
  return { ...config, autopilot: { ...config.autopilot, ...intervals } };
}

/** Finds the router, which the core does not expose, as the receiver of a call. */
function routerOf({ core }: SimHost): Router {
  const routers: Router[] = [];
  function capture(this: Router): void {
    routers.push(this);
  }
  using _patched = patched(Router.prototype, "expectServers", () => capture);
  core?.expectServers?.();
  return must(routers[0], "a running client agent has a router");
}
