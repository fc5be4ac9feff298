/** Drives and checks the `--zones` scenario, whose servers `zone-layout.ts` describes. */
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import type { ConsensusServer } from "../../src/ports/consensus.ts";
import { secondNs } from "../../src/lib/duration.ts";
import { quorumOf } from "../../src/server/leader/autopilot/autopilot-core.ts";
import { kvsList } from "../../src/wire/rpc/methods.ts";
import { KeyRequest } from "../../src/wire/kv/structs.ts";
import { Violation } from "../raft/violation.ts";
import type { SimHost } from "./host.ts";
import type { Scheduler } from "./scheduler.ts";
import { replicaIndex, zoneCount } from "./zone-layout.ts";

const tickMs = 500;
/** A server that has been down for this long cannot have answered autopilot's last poll. */
const knownDownMs = 5_000;
/** An agent has polled a replica that it has known for this long, unless it was paused. */
const discoveryMs = 20_000;

/** Describes how a Raft configuration differs from the one that autopilot must reach; `undefined` if it does not. */
export function rolesProblem(
  servers: readonly SimHost[],
  configuration: readonly ConsensusServer[],
): string | undefined {
  const voters = servers.filter((host) => configuration.some(({ id, voter }) => voter && id === host.id));
  const zones = servers[0]?.plan.zones;
  if (zones === undefined)
    return voters.length === Math.min(servers.length, servers[0]?.plan.serverCount ?? 0)
      ? undefined
      : `${voters.length} of ${servers.length} servers have a vote`;
  const first = zones === "upgrading" ? zoneCount : 0;
  const isSettled =
    configuration.length === servers.length &&
    voters.length === zoneCount &&
    new Set(voters.map(({ index }) => index % zoneCount)).size === zoneCount &&
    voters.every(({ index }) => index >= first && index !== replicaIndex);
  return isSettled ? undefined : `the voters are ${voters.map(({ name }) => name).join(", ")}`;
}

export interface ZoneDeps {
  readonly scheduler: Scheduler;
  readonly hosts: readonly SimHost[];
  /** ACL token secret; "" if ACLs are disabled. */
  readonly secret: string;
  failed(error: Error): void;
}

/** Checks roles and stale reads. */
export class ZoneScenario {
  readonly #deps: ZoneDeps;
  /** Last time at which each host was running. */
  readonly #upMs = new Map<SimHost, number>();
  /** Each leader's voters at the last check. */
  readonly #voters = new Map<SimHost, readonly string[]>();
  /** The agent process whose blocking query is running, and since when it knows the replica. */
  #reader: { readonly life: unknown; readonly sinceMs: number } | undefined;
  demotionCount = 0;

  constructor(deps: ZoneDeps) {
    this.#deps = deps;
    this.#tick();
  }

  /** Throws `Violation` if the replica votes, or if a demotion leaves too few running voters. */
  checkRoles(): void {
    const { hosts, scheduler } = this.#deps;
    for (const host of hosts) if (host.isUp) this.#upMs.set(host, scheduler.nowMs);
    for (const leader of hosts) {
      const status = leader.core?.consensus?.status();
      const before = this.#voters.get(leader) ?? [];
      this.#voters.delete(leader);
      if (status?.role !== "leader") continue;
      const voters = hosts.filter((host) => status.servers.some(({ id, voter }) => voter && id === host.id));
      this.#voters.set(
        leader,
        voters.map(({ id }) => id),
      );
      if (voters.some(({ index }) => index === replicaIndex))
        throw new Violation("autopilot: the replica votes");
      if (!status.servers.some(({ id, voter }) => !voter && before.includes(id))) continue;
      this.demotionCount += 1;
      const running = voters.filter((host) => scheduler.nowMs - (this.#upMs.get(host) ?? 0) < knownDownMs);
      if (running.length < quorumOf(voters.length))
        throw new Violation(
          `autopilot: a demotion by ${leader.name} leaves ${running.length} of ${voters.length} voters`,
        );
    }
  }

  #tick(): void {
    const { scheduler, hosts } = this.#deps;
    for (const host of hosts) {
      if (host.life === undefined || host.isServer) continue;
      scheduler.after(1, host.life, () => this.#startReader(host));
    }
    scheduler.after(tickMs, undefined, () => this.#tick());
  }

  #startReader(agent: SimHost): void {
    const { life, core } = agent;
    const isReplica = ({
      tags,
      status,
    }: {
      tags: Readonly<Record<string, string>>;
      status: string;
    }): boolean => status === "alive" && tags["read_replica"] === "1";
    if (this.#reader?.life === life || core?.pools.lan.members().some(isReplica) !== true) return;
    this.#reader = { life, sinceMs: this.#deps.scheduler.nowMs };
    this.#read(agent, 0);
  }

  /** Repeats a short stale blocking query, whose index must never decrease. */
  #read(agent: SimHost, index: number): void {
    const { scheduler, secret, failed } = this.#deps;
    const { life, core } = agent;
    const isChecked = scheduler.nowMs - (this.#reader?.sinceMs ?? 0) > discoveryMs;
    const request = KeyRequest.make({
      Datacenter: "dc1",
      Token: secret,
      Key: utf8ByteString("k/"),
      AllowStale: true,
      MinQueryIndex: index,
      MaxQueryTime: secondNs,
    });
    const again = (next: number): void => scheduler.after(100, life, () => this.#read(agent, next));
    core?.rpc.call(kvsList, request).then(
      ({ Index }) => {
        if (isChecked && Index < index)
          failed(new Violation(`replicas: the index fell from ${index} to ${Index}`));
        again(Index);
      },
      () => again(index),
    );
  }
}
