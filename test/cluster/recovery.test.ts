/** Takes three real servers with ACLs through a guarded restart, a loss of quorum and its recovery. */
import { afterAll, expect, test } from "bun:test";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

const secret = "5ec2e700-0000-4000-8000-000000000001";
const recoveryToken = "-token=rescue";
const headers = { "X-Consul-Token": secret };
const cluster = new Cluster(loopbackNetwork(3));
afterAll(() => cluster[Symbol.asyncDispose]());

const start = (host: number): ClusterAgent =>
  cluster.start({
    name: `s${host}`,
    host,
    args: [
      "-server",
      "-bootstrap-expect=3",
      `-retry-join=${cluster.network.address(1)}`,
      "-retry-interval=1s",
      "-hcl=performance { raft_multiplier = 1 } autopilot { cleanup_dead_servers = false }",
      `-hcl=quorum_wait_time = "${host === 1 ? "1s" : "5m"}"`,
      `-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "${secret}" agent_recovery = "rescue" } }`,
    ],
  });
const diagnosis = (agent: ClusterAgent): Promise<{ Status: string; Findings: { Kind: string }[] }> =>
  agent.json("/v1/agent/diagnose?token=rescue");
const finds = (agent: ClusterAgent, kind: string): Promise<true> =>
  until(kind, async () => (await diagnosis(agent)).Findings.some(({ Kind }) => Kind === kind) || undefined, {
    explain: agent.output,
  });

test("a server waits for the quorum, and a survivor recovers the cluster", async () => {
  const [one, two, three] = [start(1), start(2), start(3)];
  await until(
    "a write",
    async () =>
      (await one.send("/v1/kv/kept?consistent", { method: "PUT", body: "yes", headers })).status === 200,
  );
  await until(
    "a yes",
    async () => (await three.json<{ MayStop: boolean }>("/v1/agent/may-stop?token=rescue")).MayStop,
  );
  await until("replication", async () => (await one.send("/v1/kv/kept?stale", { headers })).status === 200);
  await three.end("SIGTERM");
  await until("a leader", async () => (await diagnosis(one)).Status === "warning");

  const [verdict, left] = await Promise.all([
    one.cli("operator", "may-stop", recoveryToken),
    one.cli("leave", recoveryToken),
  ]);
  expect(verdict).toMatchObject({ code: 2, stdout: expect.stringMatching(/^No: /u) });
  expect(left).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("409 (Leaving would cost the quorum"),
  });
  two.signal("SIGTERM");
  await until("the wait", () => two.output().includes("waiting until the quorum can do without this server"));
  await two.end("SIGTERM");

  await finds(one, "quorum-lost");
  const [outage, early] = await Promise.all([
    one.cli("operator", "diagnose", recoveryToken),
    one.cli("operator", "recover", "inspect", one.dataDir),
  ]);
  expect(outage).toMatchObject({ code: 3, stdout: expect.stringContaining("Missing: s2, s3.") });
  expect(early).toMatchObject({ code: 1, stderr: expect.stringContaining("its server is running") });
  await one.end("SIGTERM");

  const lost = [`-lost=${two.name}`, `-lost=${three.address}:8300`];
  const plan = join(cluster.folder, "plan.json");
  writeFileSync(
    plan,
    (await one.cli("operator", "recover", "plan", "-format=json", ...lost, one.dataDir)).stdout,
  );
  expect(await one.cli("operator", "recover", "apply", "-yes", `-plan=${plan}`, one.dataDir)).toMatchObject({
    code: 0,
  });
  expect(readdirSync(one.dataDir).join()).toContain("raft.before-recovery-");

  const recovered = start(1);
  await until("the key", async () => (await recovered.send("/v1/kv/kept?raw", { headers })).text === "yes");
  await finds(recovered, "recovered");
  const returned = start(2);
  await until("the lost server's exit", () => !returned.isRunning(), { explain: returned.output });
  expect(returned.output()).toContain("was recovered without this server");
  expect(await recovered.json("/v1/status/peers")).toEqual([`${one.address}:8300`]);
}, 180_000);
