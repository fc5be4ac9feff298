import { expect, test } from "bun:test";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast, network, outputs } from "../../tools/harness/server-cluster.ts";

const secret = "6f0c1c52-5d0e-4d3b-9a55-0d6a5c1f7e11";
const tokens = `tokens { initial_management = "${secret}", agent = "${secret}", replication = "${secret}" }`;
const acl = `-hcl=acl { enabled = true, default_policy = "deny", enable_token_replication = true, ${tokens} }`;

test("a federated site keeps its objects until a command has saved them", async () => {
  await using cluster = new Cluster(network(2));
  const start = (host: number, ...more: readonly string[]): ClusterAgent =>
    cluster.start({
      name: `s${host}`,
      host,
      args: [
        "-server",
        "-bootstrap",
        `-datacenter=dc${host}`,
        "-retry-interval-wan=1s",
        acl,
        ...fast(cluster),
        ...more,
      ],
    });
  const main = start(1);
  let site = start(2);
  const api = new ApiCaller({ httpUrl: site.url }, secret);
  const paused = (count: number): Promise<unknown> =>
    until(
      `${count} paused objects`,
      async () => (await api.send("GET operator/replication")).includes(`"Count":${count},`),
      { explain: outputs([site]) },
    );
  await paused(0);
  await api.json("PUT acl/policy", {
    Name: "own",
    Rules: 'key_prefix "" { policy = "write" } agent_prefix "" { policy = "read" }',
  });
  const user = await api.withNewToken({ Policies: [{ Name: "own" }] });
  await api.json("PUT namespace", { Name: "team" });
  await api.json("PUT acl/policy?ns=team", { Name: "tenant" });
  await api.json("PUT connect/intentions/exact?source=web&destination=db", { Action: "deny" });
  await site.end("SIGKILL");

  site = start(2, '-hcl=primary_datacenter = "dc1"', `-retry-join-wan=${main.address}`);
  await api.until("GET acl/replication", /"ReplicatedTokenIndex":[1-9]/u);
  await paused(3);
  expect(await user.send("PUT kv/a", 1)).toStartWith("200");
  expect(await api.send("GET agent/diagnose")).toMatch(
    /replication-paused.*policy \\"own\\", token .*service-intentions/u,
  );
  const unprivileged = await user.send("GET agent/diagnose");
  expect(unprivileged).toContain("paused for 3 objects");
  expect(unprivileged).not.toMatch(/\\"own|token [\da-f]{8}|service-intentions/u);
  await until("a log line", () => /replication is paused.*own/u.test(site.output()));
  await api.json("PUT namespace", { Name: "team" });
  await api.until("GET operator/replication", /tenant\\" in namespace/u);
  expect(await api.send("PUT operator/replication?id=0")).toStartWith("409");
  const resume = ["operator", "resume-replication", `-token=${secret}`];
  expect((await site.cli(...resume, join(cluster.folder, "missing/before.snap"))).code).toBe(1);
  const file = join(cluster.folder, "before.snap");
  expect(await site.cli(...resume, file)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('policy "own"'),
  });
  await user.until("GET kv/a", /^403/u);
  await api.until("GET connect/intentions", /^200 \[\]/u);
  expect((await site.cli("snapshot", "decode", file)).stdout).toContain('"own"');
}, 300_000);
