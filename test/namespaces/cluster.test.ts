/** Namespaces through a client agent of three servers with ACLs. The tests share the cluster and run in order. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { Resolver } from "node:dns/promises";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/consul.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { Cluster, type ClusterAgent, runCommand } from "../../tools/harness/cluster.ts";
import { program } from "../../tools/harness/program.ts";
import { fast, startServers, leaderOf } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

const slowMs = 120_000;
const secret = "3a5ebf6b-ca6f-1e4f-9f0d-f0a4c4b6e0c5";
const cluster = new Cluster(loopbackNetwork(4));
const auditFile = join(cluster.folder, "audit.json");
let servers: readonly ClusterAgent[];
let client: ClusterAgent;
let root: ApiCaller;
let blue: ApiCaller;

const acl = (tokens: string): string =>
  `-hcl=acl { enabled = true default_policy = "deny" tokens { agent = "${secret}" ${tokens} } }`;

async function startClient(): Promise<void> {
  const service = `-hcl=service { name = "filed" namespace = "Red" token = "${secret}" }`;
  const audit = `-hcl=audit { enabled = true sink "all" { type = "file" format = "json" path = "${auditFile}" delivery_guarantee = "best-effort" } }`;
  const joins = servers.map(({ address }) => `-retry-join=${address}`);
  client = cluster.start({
    name: "c1",
    host: 4,
    args: [...joins, ...fast(cluster), acl(""), service, audit],
  });
  root = new ApiCaller({ httpUrl: client.url }, secret);
  await root.until("GET health/node/c1", /serfHealth/u);
}

async function cli(line: string): Promise<string> {
  const { stdout, stderr } = await runCommand(program, line.split(" "), {
    CONSUL_HTTP_ADDR: client.url,
    CONSUL_HTTP_TOKEN: secret,
  });
  return stdout + stderr;
}

beforeAll(async () => {
  servers = await startServers(cluster, 3, [
    acl(`initial_management = "${secret}" default = "${secret}"`),
    '-hcl=session_ttl_min = "1s"',
  ]);
  const atServer = new ApiCaller({ httpUrl: servers[0]?.url ?? "" }, secret);
  for (const Name of ["red", "blue"]) await atServer.json("PUT namespace", { Name });
  await startClient();
  blue = await root.withNewToken({ Namespace: "blue", Policies: [{ Name: "namespace-management" }] });
}, slowMs);

afterAll(() => cluster[Symbol.asyncDispose]());

const web = (Address: string): object => ({ Name: "web", Address, Check: { TTL: "1h", Status: "passing" } });

test(
  "an agent keeps equal IDs apart, across a restart, and repairs each namespace",
  async () => {
    await root.json("PUT agent/service/register", web("192.0.2.1"));
    await root.json("PUT agent/service/register", { ...web("192.0.2.2"), Namespace: "red" });
    await blue.json("PUT agent/service/register", web("192.0.2.3"));
    await blue.json("PUT agent/check/warn/service:web");
    expect(await root.send("PUT agent/service/register?ns=none", web("::1"))).toBe(
      '400 Namespace "none" does not exist',
    );
    await until("the audit log names the body's namespace", () =>
      /service\/register","namespace":"red"/u.test(readFileSync(auditFile, "utf8")),
    );
    await root.json("PUT catalog/deregister?ns=red", { Node: "c1", ServiceID: "web" });
    await root.json("PUT catalog/register?ns=blue", {
      Node: "c1",
      SkipNodeUpdate: true,
      Service: { Service: "stray" },
    });
    await client.end("SIGKILL");
    await startClient();
    await until("the catalog is repaired", async () => {
      const rows = await root.json<{ Namespace: string; Name: string }[]>("GET namespaces/services");
      return (
        rows.map(({ Namespace, Name }) => `${Namespace}/${Name}`).join() ===
        "blue/web,default/consul,default/web,red/filed,red/web"
      );
    });
    expect(await blue.json("GET agent/checks")).toMatchObject({
      "service:web": { Status: "warning", Namespace: "blue" },
    });
    for (const namespace of ["default", "red"])
      await root.json(`PUT agent/check/pass/service:web?ns=${namespace}`);
  },
  slowMs,
);

test(
  "retained responses, the agent cache and DNS keep namespaces apart",
  async () => {
    const hosts = Object.entries({ default: "192.0.2.1", red: "192.0.2.2", blue: "192.0.2.3" });
    const resolver = new Resolver({ timeout: 10_000 });
    resolver.setServers([`${client.address}:8600`]);
    await root.json("PUT agent/token/default", { Token: blue.token });
    for (const server of servers)
      await new ApiCaller({ httpUrl: server.url }).until(
        "GET health/service/web?stale&passing&ns=red",
        /192/u,
      );
    for (let round = 0; round < 6; round += 1) {
      for (const [namespace, address] of hosts) {
        const headers = { "X-Consul-Token": secret, "X-Consul-Namespace": namespace };
        for (const query of ["", "?cached"])
          expect((await client.send(`/v1/health/service/web${query}`, { headers })).text).toContain(address);
        expect(await resolver.resolve4(`web.service.${namespace}.ns.consul`).catch(() => [])).toEqual(
          namespace === "blue" ? [address] : [],
        );
      }
      expect(await blue.send("GET health/service/web?cached")).toContain("192.0.2.3");
    }
    await root.json("PUT catalog/deregister?sticky&ns=red", { Node: "c1", ServiceID: "web" });
    await root.until("GET agent/service/web?ns=red", /^404/u);
    await root.json("GET agent/service/web");
  },
  slowMs,
);

test(
  "each operation of a transaction has the permissions of its namespace",
  async () => {
    const kv = (Verb: string, Namespace: string, Key = "t"): object => ({ KV: { Verb, Namespace, Key } });
    const Rules =
      'namespace "blue" { key_prefix "" { policy = "write" } } namespace "red" { key "t" { policy = "read" } }';
    await root.json("PUT acl/policy", { Name: "both", Rules });
    const both = await root.withNewToken({ Policies: [{ Name: "both" }] });
    const { results } = await new Consul({ address: client.url, token: secret }).txn([
      { verb: "set", key: "t", value: "1", namespace: "red" },
      { verb: "set", key: "t2", value: "2", namespace: "red" },
      { verb: "set", key: "t2", value: "3", namespace: "blue" },
    ]);
    expect(results.map(({ namespace }) => namespace)).toEqual(["red", "red", "blue"]);
    await until("the audit log names both", () =>
      readFileSync(auditFile, "utf8").includes('"namespace":"blue,red"'),
    );
    for (const denied of [kv("set", "red"), kv("get", "red", "t2"), kv("set", "")])
      expect(await both.send("PUT txn", [kv("set", "blue"), denied])).toMatch(
        /^409 .*\[\{"OpIndex":1,"What":"Permission denied/u,
      );
    const reads = [
      kv("get", "red"),
      kv("get", "red", "t2"),
      kv("get", "red", "none"),
      kv("get", "blue", "t2"),
    ];
    expect(await both.json<object>("PUT txn", reads)).toMatchObject({
      Results: [{ KV: { Value: btoa("1") } }, { KV: { Value: btoa("3") } }],
    });
    await both.json("PUT txn", [kv("check-exists", "red"), kv("set", "blue")]);

    // An operation without a namespace is in the token's.
    for (const other of ["red", "default", "none"]) {
      expect(await blue.send("PUT txn", [kv("set", ""), kv("set", other)])).toStartWith("403 ");
      expect(await blue.json<object>("PUT txn", [kv("get", ""), kv("get", other)])).toMatchObject({
        Results: [{ KV: { Namespace: "blue" } }],
      });
    }
    await blue.json("PUT txn", [kv("get", ""), kv("set", "blue")]);
    for (const { url } of servers)
      await new ApiCaller({ httpUrl: url }).until("GET kv/t2?ns=red&stale&raw", /^200 2/u);
    await root.json("PUT txn", [kv("delete-tree", "red"), kv("delete-tree", "blue")]);
  },
  slowMs,
);

test(
  "the timeline names the caller of a deregistration, and the agent where the caller lacks the permission",
  async () => {
    await blue.json("PUT acl/policy", { Name: "till", Rules: 'service "till" { policy = "write" }' });
    const till = await blue.withNewToken({ Policies: [{ Name: "till" }] });
    await blue.json("PUT agent/service/register", {
      Name: "till",
      Port: 1,
      Connect: { SidecarService: { Check: { TTL: "1h" } } },
    });
    await blue.until("GET catalog/services", /till-sidecar-proxy/u);
    await till.json("PUT agent/service/deregister/till");
    await blue.until("GET catalog/services", /^200 (?!.*till)/u);
    const events = await root.json<object[]>("GET activity?ns=blue");
    for (const [Name, author] of Object.entries({ till, "till-sidecar-proxy": root })) {
      const { AccessorID } = await author.json("GET acl/token/self");
      expect(events).toContainEqual(expect.objectContaining({ Name, Operation: "delete", AccessorID }));
    }
  },
  slowMs,
);

test(
  "the CLI sets a quota, which concurrent writes cannot exceed, and restores one namespace",
  async () => {
    const [file, snapshot] = [join(cluster.folder, "red.hcl"), join(cluster.folder, "before.snap")];
    writeFileSync(file, 'name = "red" meta { team = "r" } quota { instances = 1 }');
    await cli(`namespace write ${file}`);
    expect(await cli("namespace update -name=red -max-keys=5")).toBe(
      "Name: red\nMetadata:\n   team = r\nQuota:\n   Keys = 5\n   Instances = 1\n",
    );
    const replies = await Promise.all(
      Array.from({ length: 10 }, (_, at) => root.send(`PUT kv/${at}?ns=red`, 1)),
    );
    expect(replies.filter((reply) => reply.startsWith("413 "))).toHaveLength(5);
    expect(await root.send("PUT agent/service/register?ns=red", web("::1"))).toStartWith("413 ");
    expect(await cli("namespace usage")).toMatch(/Objects +Rate Limit\nblue( +\d+){6} /u);
    expect(await cli("namespace usage")).toMatch(/^red +5\/5 +10 +1\/1 /mu);

    await new Consul({ address: client.url, token: secret }).kv.put("k", "saved", { namespace: "blue" });
    await blue.json("PUT config", { Kind: "service-resolver", Name: "web" });
    await root.json("POST query", { Name: "q", Service: { Service: "web", Namespace: "blue" } });
    await cli(`snapshot save ${snapshot}`);
    expect(await cli(`operator upgrade check ${snapshot}`)).toContain("keeps all of this data");
    await blue.json("DELETE config/service-resolver/web");
    await blue.json("DELETE kv/k");
    expect(await cli(`snapshot diff -kind=kv ${snapshot}`)).toBe("- kv k (namespace blue)\n");
    expect(await cli(`snapshot restore -namespace=blue -kind=kv,config,acl -yes ${snapshot}`)).toContain(
      "Applied 2 changes.",
    );
    expect(await blue.send("GET kv/k?raw")).toBe("200 saved");
    await blue.json("GET config/service-resolver/web");
  },
  slowMs,
);

test(
  "a new leader expires keys, sessions and leases in a namespace, and deletes another",
  async () => {
    const { ID } = await blue.json("PUT session/create", { TTL: "1s", NodeChecks: [] });
    const leader = await leaderOf(client);
    await root.json("DELETE namespace/red");
    await servers.find(({ address }) => leader.startsWith(`${address}:`))?.end("SIGKILL");
    await root.until("GET namespace/red", /^404/u);
    await blue.until("PUT kv/brief?ttl=1s", /^200/u);
    await root.json("PUT lease/register?ns=blue", {
      TTL: "1s",
      DeregisterAfter: "1s",
      Service: { Name: "leased" },
    });
    expect(await blue.send("GET catalog/services")).toContain("leased");
    await blue.until(`GET session/info/${ID}`, /^200 \[\]/u);
    await blue.until("GET kv/brief", /^404/u);
    await blue.until("GET catalog/service/leased", /^200 \[\]/u);
    expect(await root.send("GET kv/?keys&ns=*")).toBe('200 ["k"]');
  },
  slowMs,
);
