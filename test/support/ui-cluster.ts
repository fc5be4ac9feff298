/** The cluster behind the browser tests. They reach it through a client agent, whose reads all cross the network. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { outputs } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { ApiCaller } from "./api-caller.ts";
import { atEnd } from "./at-end.ts";

export const managementToken = "f0f0f0f0-1111-4222-8333-444444444444";

export interface UiCluster extends AsyncDisposable {
  /** The URL of the client agent, whose node is `n1`. */
  readonly httpUrl: string;
  readonly leader: ClusterAgent;
  /** A read replica, so that a busy host causes no election. */
  readonly follower: ClusterAgent;
  readonly client: ClusterAgent;
}

export interface UiClusterOptions {
  /** Denies by default, and accepts `managementToken`. */
  readonly hasAcls?: boolean;
  /** Added to each agent's `ui_config`. */
  readonly ui?: object;
}

/** Resolves once the catalog has all three nodes. */
export async function startUiCluster({
  hasAcls = false,
  ui = {},
}: UiClusterOptions = {}): Promise<UiCluster> {
  const cluster = new Cluster(loopbackNetwork(3));
  const token = hasAcls ? managementToken : "";
  const start = (name: string, host: number, role: { readonly server: boolean } & object): ClusterAgent => {
    const tokens = { agent: token, ...(role.server && { initial_management: token }) };
    const settings = {
      ...role,
      ...(hasAcls && { acl: { enabled: true, default_policy: "deny", tokens } }),
      ...(host > 1 && { retry_join: [cluster.network.address(1)], retry_interval: "200ms" }),
      ui_config: { enabled: true, ...ui },
    };
    const file = join(cluster.folder, `${name}.json`);
    writeFileSync(file, JSON.stringify(settings));
    return cluster.start({ name, host, args: [`-config-file=${file}`] });
  };

  const roles = { leader: { server: true, bootstrap: true }, follower: { server: true, read_replica: true } };
  const leader = start("s1", 1, roles.leader);
  const follower = start("s2", 2, roles.follower);
  const client = start("n1", 3, { server: false });
  const agents = [leader, follower, client];
  const isReady = async ({ url }: ClusterAgent): Promise<boolean> => {
    const api = new ApiCaller({ httpUrl: url }, token);
    const checks = await api.json<readonly unknown[]>("GET health/state/passing?stale");
    return (
      checks.length === agents.length && (await api.send("GET connect/ca/roots")).includes("CERTIFICATE")
    );
  };

  try {
    for (const one of agents)
      await until(`${one.name} is ready`, () => isReady(one), { explain: outputs(agents) });
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
  return {
    httpUrl: client.url,
    leader,
    follower,
    client,
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

const shared = new Map<boolean, Promise<UiCluster>>();

/** Returns a cluster that all test files of a process share. Its tests tolerate leftover state. */
export function sharedUiCluster({
  hasAcls = false,
}: Pick<UiClusterOptions, "hasAcls"> = {}): Promise<UiCluster> {
  const known = shared.get(hasAcls);
  if (known !== undefined) return known;
  const started = startUiCluster({ hasAcls }).then((cluster) => {
    atEnd(async () => cluster[Symbol.asyncDispose]());
    return cluster;
  });
  shared.set(hasAcls, started);
  return started;
}
