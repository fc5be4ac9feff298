/**
 * Services without an agent in a simulated cluster: lease holders, and a monitor of external checks on every host.
 *
 * A lease that is renewed through every host must never turn critical, since any leader is one of those hosts. An
 * abandoned lease must go with its node. Each check must end up with exactly one monitor and a current result.
 */
import * as codes from "../../src/domain/errors/codes.ts";
import { hasCode } from "../../src/domain/errors/match.ts";
import type { CheckIo } from "../../src/agent/checks/io.ts";
import { runMonitor } from "../../src/agent/external/monitor.ts";
import { millisecondNs } from "../../src/lib/duration.ts";
import { messageOf, ProconsulError } from "../../src/lib/errors.ts";
import { silentLog } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { StateStore } from "../../src/state/store/store.ts";
import { externalNodeMeta, leaseCheckId } from "../../src/wire/external/marks.ts";
import { leaseRegister, leaseRenew } from "../../src/wire/leases/methods.ts";
import type { RpcMethod } from "../../src/wire/rpc/method.ts";
import { catalogRegister } from "../../src/wire/rpc/methods.ts";
import { fromJsonValue } from "../../src/wire/schema/struct.ts";
import { RegisterRequest } from "../../src/wire/structs/catalog.ts";
import { LeaseRegistration, LeaseRequest } from "../../src/wire/leases/structs.ts";
import { Violation } from "../raft/violation.ts";
import { simConfig } from "./host-config.ts";
import type { SimHost } from "./host.ts";
import type { ClusterPlan } from "./plan.ts";
import type { Scheduler } from "./scheduler.ts";
import { getCheck, nodes } from "../../src/state/catalog/tables.ts";

const stepMs = 500;
/** Shorter than many faults. */
const ttlMs = 2_000;
const probeIntervalMs = 1_000;
const targets = Array.from({ length: 8 }, (_, at) => `target-${at}:80`);
const steadyNode = "steady";
const abandonedPrefix = "abandoned-";

export interface ExternalWorldDeps {
  readonly scheduler: Scheduler;
  readonly hosts: readonly SimHost[];
  readonly plan: ClusterPlan;
  readonly rng: Rng;
  readonly secret: string;
  failed(error: Error): void;
}

export class ExternalWorld {
  readonly #deps: ExternalWorldDeps;
  /** The incarnation of each host whose monitor has started. */
  readonly #monitored = new Map<SimHost, number>();
  /** The time of each host's last probe, by target. */
  readonly #probes = new Map(targets.map((target) => [target, new Map<SimHost, number>()]));
  readonly #down = new Set<string>();
  #hasLease = false;
  #hasChecks = false;
  #isCalm = false;
  /** Number of acknowledged renewals. */
  renewalCount = 0;

  constructor(deps: ExternalWorldDeps) {
    this.#deps = deps;
    this.#step();
  }

  /** Stops abandoning leases, and changing the health of the targets. */
  calm(): void {
    this.#isCalm = true;
  }

  /** Describes what has not settled yet in the leader's state. */
  problem(store: StateStore | undefined): string | undefined {
    if (store === undefined) return "nobody leads";
    if (!this.#hasLease || !this.#hasChecks) return "the external services are not registered";
    const left = nodes.all(store).find(({ Node }) => Node.startsWith(abandonedPrefix));
    if (left !== undefined) return `the node ${left.Node} remains`;
    const sinceMs = this.#deps.scheduler.nowMs - 2 * probeIntervalMs;
    for (const [target, times] of this.#probes) {
      const monitors = [...times].filter(([host, atMs]) => host.isUp && atMs > sinceMs);
      if (monitors.length !== 1) return `${target} has ${monitors.length} monitors`;
      const status = getCheck(store, "external", target)?.Status;
      if (status !== (this.#down.has(target) ? "critical" : "passing")) return `${target} is ${status}`;
    }
    return undefined;
  }

  /** Changes the health of every target, so that only running monitors can settle again. */
  flipAll(): void {
    for (const target of targets) this.#flip(target);
  }

  #flip(target: string): void {
    if (!this.#down.delete(target)) this.#down.add(target);
  }

  #step(): void {
    const { scheduler, hosts, rng } = this.#deps;
    scheduler.after(stepMs, undefined, () => this.#step());
    for (const host of hosts) {
      if (host.core === undefined) continue;
      this.#startMonitor(host);
      if (this.#hasLease) this.#renew(host);
      const status = host.store && getCheck(host.store, steadyNode, leaseCheckId("web"))?.Status;
      if (this.#hasLease && status === "critical")
        this.#violation(`${host.name} holds a renewed lease as expired`);
    }
    const host = hosts[rng.below(hosts.length)];
    if (host === undefined) return;
    if (!this.#hasLease) this.#register(host, steadyNode, () => (this.#hasLease = true));
    if (!this.#hasChecks) this.#registerChecks(host);
    if (this.#isCalm || rng.below(4) > 0) return;
    this.#register(host, `${abandonedPrefix}${scheduler.nowMs}`, () => undefined);
    this.#flip(targets[rng.below(targets.length)] ?? "");
  }

  #register(host: SimHost, Node: string, done: () => void): void {
    const given = { Node, Address: "10.1.0.1", Service: { Name: "web" }, DeregisterAfter: "1s" };
    const TTL = ttlMs * millisecondNs;
    const Registration = { ...fromJsonValue(LeaseRegistration, given), TTL };
    const request = { ...this.#common(), Registration };
    if (Node !== steadyNode) return this.#call(host, { method: leaseRegister, request }, done);
    // The reply may be lost or late, so renewals begin as soon as a leader has stored the lease.
    this.#call(host, { method: leaseRegister, request }, () => undefined);
    const isStored = this.#deps.hosts.some(({ core, store }) => {
      const isLeader = core?.consensus?.status().role === "leader";
      return (
        isLeader && store !== undefined && getCheck(store, Node, leaseCheckId("web"))?.Status === "passing"
      );
    });
    if (isStored) done();
  }

  #renew(host: SimHost): void {
    const request = LeaseRequest.make({ ...this.#common(), ID: `${steadyNode}/web` });
    this.#call(host, { method: leaseRenew, request }, () => (this.renewalCount += 1));
  }

  #registerChecks(host: SimHost): void {
    const Checks = targets.map((TCP) => ({
      CheckID: TCP,
      Definition: { TCP, Interval: `${probeIntervalMs}ms` },
    }));
    const node = { Node: "external", Address: "10.1.0.2", NodeMeta: externalNodeMeta, Checks };
    const request = { ...fromJsonValue(RegisterRequest, node), ...this.#common() };
    this.#call(host, { method: catalogRegister, request }, () => (this.#hasChecks = true));
  }

  /** A paused host receives the request when it resumes. */
  #call<Q>(
    host: SimHost,
    { method, request }: { readonly method: RpcMethod<Q, unknown>; readonly request: Q },
    done: () => void,
  ): void {
    const { core, life } = host;
    if (core === undefined) return;
    this.#deps.scheduler.after(0, life, () => {
      core.rpc.call(method, request).then(done, (error: unknown) => {
        const text = messageOf(error);
        if (!(error instanceof ProconsulError) || hasCode(text, codes.unknownLease))
          this.#violation(`${method.name}: ${text}`);
      });
    });
  }

  #startMonitor(host: SimHost): void {
    const { scheduler, plan, rng, secret } = this.#deps;
    const { core, life } = host;
    if (core === undefined || life === undefined || this.#monitored.get(host) === host.incarnation) return;
    this.#monitored.set(host, host.incarnation);
    const tcp: CheckIo["tcp"] = ({ address }) => {
      this.#probes.get(address)?.set(host, scheduler.nowMs);
      return this.#down.has(address) ? Promise.reject(new Error("i/o timeout")) : Promise.resolve();
    };
    const deps = {
      config: simConfig(host, plan).config.externalChecks,
      nodeName: host.name,
      datacenter: "dc1",
      token: () => secret,
      rpc: core.rpc,
      io: { tcp } as CheckIo,
      icmp: () => Promise.resolve(undefined),
      resolve: () => Promise.resolve([]),
      clock: scheduler.clockOf(life, { rate: 1_000, offsetMs: 0, wall: host.wallClock }),
      random: (limit: number) => rng.below(limit),
      log: silentLog,
      metrics: noMetrics,
      outputBytesMax: 4096,
      outputIntervalMs: 300_000,
    };
    runMonitor(deps, new AbortController().signal).catch((error: unknown) =>
      this.#violation(messageOf(error)),
    );
  }

  #common(): { readonly Datacenter: string; readonly Token: string } {
    return { Datacenter: "dc1", Token: this.#deps.secret };
  }

  #violation(text: string): void {
    this.#deps.failed(new Violation(`external services: ${text}`));
  }
}
