/** The planned events, each with all the ways in which it may change a request's outcome. */
import { assert, must } from "../../../src/lib/assert.ts";
import type { Consensus } from "../../../src/ports/consensus.ts";
import type { SimHost } from "../../cluster/host.ts";
import type { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";
import type { refusalKinds } from "./refusals.ts";
import type { requestKinds } from "./requests.ts";

interface Exception {
  readonly reason: string;
  /** Default: all kinds. */
  readonly kinds?: readonly (keyof typeof requestKinds | keyof typeof refusalKinds)[];
  readonly outcome: RegExp;
}

export interface PlannedEvent {
  /** Passes time until the event is over. */
  run(cluster: SimCluster): void;
  readonly exceptions?: readonly Exception[];
}

const earlyReturn = {
  kinds: ["idle blocking query", "woken blocking query"],
  outcome: /^(?:returned early|wrong result: first)/u,
} as const;

/** The state machine decides these, so they pass through the log. */
const loggedRefusals = [
  "failed check-and-set",
  "failed conditional delete",
  "failed transaction",
  "held lock without a delay",
  "expired wait for a lock",
  "release of another's lock",
  "lock with an unknown session",
] as const;

function command(cluster: SimCluster, host: SimHost, line: string): void {
  const { status, text } = cluster.run(() => http(host, line));
  assert(status === 200, `${line} succeeds: ${text}`);
}

function shutDown(cluster: SimCluster, host: SimHost, how: "stop" | "leave"): void {
  host.life?.deliver(() => host[how]());
  cluster.until(() => (host.isUp ? `${host.name} runs` : undefined));
}

function restart(cluster: SimCluster, hosts: readonly SimHost[]): void {
  for (const host of hosts) {
    shutDown(cluster, host, "stop");
    cluster.pass(200);
    cluster.start();
  }
}

/** The route of a handover needs gRPC, and that of a restore a binary body. */
function consensusOf({ leader }: SimCluster): Consensus {
  return must(leader.core?.consensus, "the leader runs");
}

function followers({ servers, leader }: SimCluster): SimHost[] {
  return servers.filter((host) => host !== leader);
}

export const plannedEvents: Readonly<Record<string, PlannedEvent>> = {
  "a handover": { run: (cluster) => cluster.run(() => consensusOf(cluster).transferLeadership()) },
  "each server's restart": { run: (cluster) => restart(cluster, [cluster.leader, ...followers(cluster)]) },
  "the leader's leave and replacement": {
    run: (cluster) => {
      const host = cluster.leader;
      shutDown(cluster, host, "leave");
      host.disk.wipe();
      host.id = `1${host.id.slice(1)}`;
      cluster.start();
    },
  },
  "a reload": {
    run: (cluster) => {
      for (const host of cluster.hosts) {
        host.setup = { config: { ...host.setup.config, service: { name: "added" } } };
        command(cluster, host, "PUT /v1/agent/reload");
      }
    },
  },
  "the client's restart": {
    run: (cluster) => restart(cluster, [cluster.client]),
    exceptions: [
      { reason: "a restarting agent closes and refuses connections", outcome: /^no response/u },
      { reason: "a stopping agent answers its blocking queries first", ...earlyReturn },
    ],
  },
  "a restore": {
    run: (cluster) => {
      const consensus = consensusOf(cluster);
      const { state } = cluster.run(() => consensus.snapshot());
      cluster.pass(100);
      cluster.run(() => consensus.restore(state));
    },
    exceptions: [
      { reason: "a restore replaces the data", kinds: ["write"], outcome: /^lost a write/u },
      { reason: "a restore replaces the holder", kinds: ["lock"], outcome: /^wrong result: false/u },
      {
        reason: "a restore discards the writes that are in the log",
        kinds: ["write", "transaction", "lock", ...loggedRefusals],
        outcome: /^(?:500|wrong result:) .*snapshot restored while committing/u,
      },
      { reason: "any result may have changed, so all watchers read again", ...earlyReturn },
    ],
  },
};
