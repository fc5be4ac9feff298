/** A page is true on every agent only if each read of the replicated state is. */
import { expect, test } from "bun:test";
import { until } from "../../../src/runtime/testing/until.ts";
import type { ClusterAgent } from "../../../tools/harness/cluster.ts";
import { routeReads, type Read } from "../../secret-reads/reads.ts";
import { filledCluster, headers } from "./filled-cluster.ts";

/** Routes whose response describes an agent or its gossip, or that change the state. */
const ownPrefixes = [
  "GET /v1/agent/",
  "POST /v1/agent/",
  "GET /debug/",
  "GET /v1/operator/load",
  "GET /v1/operator/keyring",
  "GET /v1/coordinate/datacenters",
  "PUT /v1/session/renew/",
  "PUT /v1/queue/claim/",
];

/** Parts of a response that depend on the time, on the server that answers, or on the hops to it. */
const varying = /"(?:Lag|ResolvedByAgent)":"[^"]*"|"LastContact":\d+,|rpc error making call: /gu;

async function responseOf(agent: ClusterAgent, { method, path, body }: Read): Promise<string> {
  const { status, text } = await agent.send(path, { method, headers, body: body ?? null });
  const stable = text.replaceAll(varying, "");
  if (status !== 200 || !path.includes("/execute?")) return `${status} ${stable}`;
  // A prepared query shuffles its nodes.
  const { Nodes, ...rest } = JSON.parse(stable) as { readonly Nodes: readonly object[] };
  return JSON.stringify([rest, Nodes.map((one) => JSON.stringify(one)).toSorted()]);
}

test("a leader, a follower and a client agent answer every read of the replicated state alike", async () => {
  const { cluster, ids } = await filledCluster();
  const { leader, follower, client } = cluster;
  const allKinds: Read = { covers: "GET /v1/config/{kind}", method: "GET", path: "/v1/config/?" };
  const reads = [...routeReads(ids, "vault"), allKinds]
    .filter(({ covers }) => !ownPrefixes.some((prefix) => covers.startsWith(prefix)))
    // Only a stale read uses the follower's own state.
    .flatMap((read) => [read, ...(read.blocks === true ? [{ ...read, path: `${read.path}&stale` }] : [])]);
  expect(reads.length).toBeGreaterThan(300);

  for (const read of reads) {
    let responses: readonly string[] = [];
    // Coordinates, the mirror's retries and replication can change the state between the requests.
    const isAlike = async (): Promise<boolean> => {
      responses = await Promise.all([leader, follower, client].map((agent) => responseOf(agent, read)));
      return new Set(responses).size === 1;
    };
    await until(`${read.method} ${read.path} is answered alike`, isAlike, {
      timeoutMs: 20_000,
      explain: () => responses.join("\n"),
    });
  }
});
