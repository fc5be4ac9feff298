import { expect, test } from "bun:test";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast, network, outputs } from "../../tools/harness/server-cluster.ts";

const secret = "6f0c1c52-5d0e-4d3b-9a55-0d6a5c1f7e11";
const tokens = `tokens { initial_management = "${secret}", agent = "${secret}", replication = "${secret}" }`;
const acl = `-hcl=acl { enabled = true, default_policy = "deny", enable_token_replication = true, ${tokens} }`;

function startServer(cluster: Cluster, host: number, ...more: readonly string[]): ClusterAgent {
  const args = ["-server", "-bootstrap", `-datacenter=dc${host}`, "-retry-interval-wan=1s", acl];
  return cluster.start({ name: `s${host}`, host, args: [...args, ...fast(cluster), ...more] });
}

/** The secondary datacenter. `api` has the management token, and `user` one that the primary lacks. */
interface Site {
  readonly agent: ClusterAgent;
  readonly api: ApiCaller;
  readonly user: ApiCaller;
}

async function untilPaused({ agent, api }: Omit<Site, "user">, count: number): Promise<void> {
  await until(
    `${count} paused objects`,
    async () => (await api.send("GET operator/replication")).includes(`"Count":${count},`),
    { explain: outputs([agent]) },
  );
}

/** Fills a standalone datacenter with objects of its own, and restarts it as a secondary of an empty primary. */
async function federateUsedSite(cluster: Cluster): Promise<Site> {
  const primary = startServer(cluster, 1);
  const standalone = startServer(cluster, 2);
  const api = new ApiCaller({ httpUrl: standalone.url }, secret);
  await untilPaused({ agent: standalone, api }, 0);
  await api.json("PUT acl/policy", {
    Name: "own",
    Rules: 'key_prefix "" { policy = "write" } agent_prefix "" { policy = "read" }',
  });
  const user = await api.withNewToken({ Policies: [{ Name: "own" }] });
  await api.json("PUT namespace", { Name: "team" });
  await api.json("PUT acl/policy?ns=team", { Name: "tenant" });
  await api.json("PUT connect/intentions/exact?source=web&destination=db", { Action: "deny" });
  await standalone.end("SIGKILL");

  const agent = startServer(
    cluster,
    2,
    '-hcl=primary_datacenter = "dc1"',
    `-retry-join-wan=${primary.address}`,
  );
  await api.until("GET acl/replication", /"ReplicatedTokenIndex":[1-9]/u);
  return { agent, api, user };
}

/** The three objects are the policy `own`, its token and the intention. */
async function expectOwnObjectsStayInEffect(site: Site): Promise<void> {
  await untilPaused(site, 3);
  expect(await site.user.send("PUT kv/a", 1)).toStartWith("200");
}

async function expectOnlyOperatorsSeeTheirNames({ agent, api, user }: Site): Promise<void> {
  expect(await api.send("GET agent/diagnose")).toMatch(
    /replication-paused.*policy \\"own\\", token .*service-intentions/u,
  );
  const unprivileged = await user.send("GET agent/diagnose");
  expect(unprivileged).toContain("paused for 3 objects");
  expect(unprivileged).not.toMatch(/\\"own|token [\da-f]{8}|service-intentions/u);
  await until("a log line", () => /replication is paused.*own/u.test(agent.output()));
}

/** The write goes to the primary. Once it has the namespace, replication would delete the policy in it. */
async function expectPauseInReplicatedNamespace({ api }: Site): Promise<void> {
  await api.json("PUT namespace", { Name: "team" });
  await api.until("GET operator/replication", /tenant\\" in namespace/u);
}

const resume = ["operator", "resume-replication", `-token=${secret}`];

async function expectResumeNeedsIdAndSnapshot({ agent, api }: Site, folder: string): Promise<void> {
  expect(await api.send("PUT operator/replication?id=0")).toStartWith("409");
  expect((await agent.cli(...resume, join(folder, "missing/before.snap"))).code).toBe(1);
}

async function expectResumeSavesAndDeletes({ agent, api, user }: Site, folder: string): Promise<void> {
  const file = join(folder, "before.snap");
  expect(await agent.cli(...resume, file)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('policy "own"'),
  });
  await user.until("GET kv/a", /^403/u);
  await api.until("GET connect/intentions", /^200 \[\]/u);
  expect((await agent.cli("snapshot", "decode", file)).stdout).toContain('"own"');
}

// The steps share one test, because each needs the state that the previous one leaves.
test("a federated site keeps its objects until a command has saved them", async () => {
  await using cluster = new Cluster(network(2));
  const site = await federateUsedSite(cluster);
  await expectOwnObjectsStayInEffect(site);
  await expectOnlyOperatorsSeeTheirNames(site);
  await expectPauseInReplicatedNamespace(site);
  await expectResumeNeedsIdAndSnapshot(site, cluster.folder);
  await expectResumeSavesAndDeletes(site, cluster.folder);
}, 300_000);
