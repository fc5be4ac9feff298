/** Finds callers and the causes of slow requests on two real servers and a client, with ACLs. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import type { CallerLoad, LoadReport, SlowRequest } from "../../src/wire/load/structs.ts";
import { Cluster, type ClusterAgent, type HttpResult } from "../../tools/harness/cluster.ts";
import { have } from "../../tools/harness/needs.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { straceMissing } from "../../tools/torture/failed-syncs.ts";

const slowMs = 120_000;
const [root, app, appAccessor, operator] = [randomUUID(), randomUUID(), randomUUID(), randomUUID()];
const cluster = new Cluster(loopbackNetwork(4));
const configFile = join(cluster.folder, "agent.json");
let leader: ClusterAgent;
let follower: ClusterAgent;
let client: ClusterAgent;

function configure(threshold: string): void {
  const config = {
    acl: { enabled: true, default_policy: "deny", tokens: { initial_management: root, agent: root } },
    autopilot: { server_stabilization_time: "1ms" },
    limits: { txn_max_ops: 2_000 },
    retry_join: [cluster.network.address(1)],
    retry_interval: "200ms",
    telemetry: { slow_request_threshold: threshold },
  };
  writeFileSync(configFile, JSON.stringify(config));
}

const start = (host: number, ...args: readonly string[]): ClusterAgent =>
  cluster.start({ name: `n${host}`, host, args: [`-config-file=${configFile}`, ...args] });
const as = (token: string): { headers: Record<string, string> } => ({ headers: { "X-Consul-Token": token } });

async function put(path: string, body: unknown = ""): Promise<void> {
  const sent = await leader.send(`/v1/${path}`, { method: "PUT", body: JSON.stringify(body), ...as(root) });
  if (sent.status !== 200) throw new Error(sent.text);
}

async function report(
  agent: ClusterAgent,
  path = "operator/load",
  token: string = root,
): Promise<LoadReport> {
  return JSON.parse((await agent.send(`/v1/${path}`, as(token))).text) as LoadReport;
}

async function appLoad(operation: string): Promise<CallerLoad | undefined> {
  const { Callers } = await report(client, "operator/load?by=token,operation");
  return Callers?.find(({ AccessorID, Operation }) => AccessorID === appAccessor && Operation === operation);
}

async function slowAt(agent: ClusterAgent, key: string): Promise<SlowRequest | undefined> {
  return (await report(agent, "agent/load")).Slow?.find(({ Key }) => Key === key);
}

beforeAll(async () => {
  configure("500ms");
  [leader, follower, client] = [start(1, "-server", "-bootstrap"), start(2, "-server"), start(3)];
  await until("two voters", async () => {
    const { text } = await client.send("/v1/operator/raft/configuration", as(root));
    return text.match(/"Voter":true/gu)?.length === 2;
  });
  await put("acl/policy", { Name: "app", Rules: 'key_prefix "app" { policy = "write" }' });
  await put("acl/policy", { Name: "operator", Rules: 'operator = "read"' });
  await put("acl/token", {
    AccessorID: appAccessor,
    SecretID: app,
    Description: "billing",
    Policies: [{ Name: "app" }],
  });
  await put("acl/token", { SecretID: operator, Policies: [{ Name: "operator" }] });
  await put("kv/app");
  await until("replication", async () => (await follower.send("/v1/kv/app?stale", as(app))).status === 200);
}, slowMs);
afterAll(() => cluster[Symbol.asyncDispose]());

test(
  "counts forwarded, confirmed and repeated requests once each",
  async () => {
    for (const agent of [leader, follower, client]) {
      for (let count = 0; count < 20; count += 1) await agent.send("/v1/kv/app?recurse", as(app));
      await agent.send("/v1/kv/denied", { method: "PUT", body: "x".repeat(1_000), ...as(app) });
    }
    await until("the repeats", async () => ((await appLoad("KVS.List"))?.Requests ?? 0) >= 60);
    expect(await appLoad("KVS.List")).toMatchObject({ Requests: 60, Errors: 0, Description: "billing" });
    const writes = await appLoad("KVS.Apply");
    expect(writes).toMatchObject({ Requests: 3, Errors: 3 });
    expect(writes?.Bytes).toBeWithin(3_000, 5_000);
    const { Callers } = await report(client, "agent/load");
    expect(Callers?.find(({ Operation }) => Operation === "GET /v1/kv/")?.Requests).toBe(20);
  },
  slowMs,
);

test(
  "one address has a row for each agent that it calls",
  async () => {
    const localAddress = cluster.network.address(4);
    for (const agent of [leader, follower, client]) {
      const { hostname: host, port } = new URL(agent.url);
      const socket = connect({ host, port: Number(port), localAddress });
      socket.write(`DELETE /v1/kv/absent HTTP/1.0\r\nX-Consul-Token: ${root}\r\n\r\n`);
      await once(socket.resume(), "close");
    }
    for (const token of [root, operator]) {
      const { Callers } = await report(client, "operator/load", token);
      const rows = (Callers ?? []).filter(
        ({ Address, Operation }) => Address === localAddress && Operation === "KVS.Apply",
      );
      expect(new Set(rows.map((row) => [row.ViaNode, row.ViaAddress, row.Requests]))).toEqual(
        new Set(
          [1, 2, 3].map((host) => [token === root ? `n${host}` : "", cluster.network.address(host), 1]),
        ),
      );
    }
  },
  slowMs,
);

test(
  "the anonymous token has only the calls that are checked against it",
  async () => {
    const callers = async (): Promise<readonly CallerLoad[]> => (await report(client)).Callers ?? [];
    await client.send("/v1/agent/diagnose", as(root));
    await leader.send("/v1/kv/app");
    await until("a poll", async () =>
      (await callers()).some(({ Operation }) => Operation === "Status.RaftStats"),
    );
    const anonymous = (await callers()).filter(({ Description }) => Description === "Anonymous Token");
    expect(anonymous.map(({ Operation }) => Operation)).toEqual(["KVS.Get"]);
  },
  slowMs,
);

test(
  "counts open watches, also shared ones, and leaves out their wait",
  async () => {
    const index = (await leader.send("/v1/kv/app", as(app))).headers.get("X-Consul-Index");
    const watch = (agent: ClusterAgent): Promise<HttpResult> =>
      agent.send(`/v1/kv/app?index=${index}`, as(app));
    const watches = [leader, leader, leader, leader, follower, client].map(watch);
    await until("six watches and a shared RPC", async () => (await appLoad("KVS.Get"))?.Watches === 7);
    await client.send(`/v1/kv/app?index=${index}&wait=2s`, as(app));
    await put("kv/app", "changed");
    await Promise.all(watches);
    await until("their end", async () => (await appLoad("KVS.Get"))?.Watches === 0);
    for (const agent of [leader, follower, client])
      expect((await slowAt(agent, "app"))?.DurationMs ?? 0).toBeLessThan(2_000);
  },
  slowMs,
);

test(
  "a frozen follower shows as the quorum, under the request's trace ID",
  async () => {
    const TraceID = "ab".repeat(16);
    const headers = { ...as(app).headers, traceparent: `00-${TraceID}-${"cd".repeat(8)}-01` };
    // On a busy machine, the disk may take even longer.
    await until("a write that waits longest for the quorum", async () => {
      follower.signal("SIGSTOP");
      const writing = leader.send("/v1/kv/app/frozen", { method: "PUT", headers });
      await Bun.sleep(1_000);
      follower.signal("SIGCONT");
      await writing;
      return (await slowAt(leader, "app/frozen"))?.Phase === "quorum";
    });
    expect(await slowAt(leader, "app/frozen")).toMatchObject({
      Phase: "quorum",
      AccessorID: appAccessor,
      TraceID,
    });
    await until("the log line", () => leader.output().includes("slow request: operation="));
    const redacted = JSON.stringify(await report(client, "operator/load", operator));
    expect(redacted).toContain(TraceID);
    for (const hidden of ["app/frozen", "billing", 'Node":"n', app, root])
      expect(redacted).not.toContain(hidden);
    expect((await client.send("/v1/operator/load", as(app))).status).toBe(403);
  },
  slowMs,
);

test.if(have("strace", straceMissing()))(
  "a slow disk shows at the leader, and as forwarding at the client",
  async () => {
    const delay = ["--trace=pwrite64", "--inject=pwrite64:delay_enter=700000"];
    await using strace = Bun.spawn(["strace", "-f", "-o/dev/null", ...delay, `-p${leader.process.pid}`], {
      stderr: "pipe",
    });
    await strace.stderr.getReader().read();
    const TraceID = "ef".repeat(16);
    const headers = { ...as(app).headers, traceparent: `00-${TraceID}-${"cd".repeat(8)}-01` };
    await until("a write that waits longest for the disk", async () => {
      await client.send("/v1/kv/app/disk", { method: "PUT", headers });
      return (await slowAt(leader, "app/disk"))?.Phase === "disk";
    });
    expect(await slowAt(leader, "app/disk")).toMatchObject({ Phase: "disk", TraceID });
    expect(await slowAt(client, "app/disk")).toMatchObject({ Phase: "forwarded", TraceID });
  },
  slowMs,
);

test(
  "a caller that does not read shows as sending",
  async () => {
    for (let at = 0; at < 30; at += 1) await put(`kv/large/${at}`, "x".repeat(400_000));
    const { hostname, port } = new URL(leader.url);
    await until("a read that waits longest for its caller", async () => {
      const socket = connect(Number(port), hostname).pause();
      socket.write(`GET /v1/kv/large/?recurse HTTP/1.0\r\nX-Consul-Token: ${root}\r\n\r\n`);
      await Bun.sleep(1_500);
      await once(socket.resume(), "close");
      return (await slowAt(leader, "large/"))?.Phase === "sending";
    });
    expect((await slowAt(leader, "large/"))?.Operation).toBe("KVS.List");
  },
  slowMs,
);

test(
  "a long deletion shows as applying, after a reload has lowered the threshold",
  async () => {
    configure("1ms");
    await put("agent/reload");
    let partCount = 0;
    await until("a tree that is large enough for this machine", async () => {
      partCount += 3;
      for (let part = 0; part < partCount; part += 1)
        await put(
          "txn",
          Array.from({ length: 2_000 }, (_, at) => ({ KV: { Verb: "set", Key: `tree/${part}/${at}` } })),
        );
      await leader.send("/v1/kv/tree/?recurse", { method: "DELETE", ...as(root) });
      return ((await slowAt(leader, "tree/"))?.Phases.ApplyingMs ?? 0) > 2;
    });
    expect((await report(leader, "agent/load")).Agents).toMatchObject([{ SlowThresholdMs: 1 }]);
  },
  slowMs,
);

test(
  "needs no leader, and names the missing server",
  async () => {
    await leader.end("SIGKILL");
    for (const agent of [follower, client]) {
      const { Agents } = await report(agent);
      expect(Agents?.map(({ Name, Error }) => [Name, Error === ""])).toEqual([
        ["n1", false],
        ["n2", true],
      ]);
    }
  },
  slowMs,
);
