/** Real agents with `-consensus=etcd`: daily operation, moving between the engines, and each way to fail at startup. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { testCertificates } from "../../src/runtime/testing/certificates.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { startEtcd, type EtcdCluster } from "../../tools/harness/etcd-server.ts";
import { fast, get, leaderOf, outputs, voters, write } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { hasEtcd } from "./nodes.ts";

let cluster: Cluster;
let lastHost = 0;
beforeAll(() => void (cluster = new Cluster(loopbackNetwork(60))));
afterAll(() => cluster[Symbol.asyncDispose]());

function start(name: string, args: readonly string[], host = (lastHost += 1)): ClusterAgent {
  return cluster.start({
    name,
    host,
    args: [...fast(cluster), '-hcl=performance { leave_drain_time = "0s" }', ...args],
  });
}

/** Returns the output of a server that must not start. */
async function refusal(name: string, args: readonly string[]): Promise<string> {
  const agent = start(name, ["-server", ...args]);
  await until(`${name} exits`, () => !agent.isRunning(), { explain: outputs([agent]) });
  return agent.output();
}

async function run(agent: ClusterAgent, ...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await agent.cli(...words);
  if (code !== 0) throw new Error(`${words.join(" ")}: ${stderr}`);
  return stdout;
}

const indexOf = async (agent: ClusterAgent, key: string): Promise<number> =>
  Number((await agent.send(`/v1/kv/${key}`)).headers.get("X-Consul-Index"));

describe.skipIf(!hasEtcd)("a datacenter in etcd", () => {
  let etcd: EtcdCluster;
  let flags: readonly string[];
  let raft: ClusterAgent;
  let servers: ClusterAgent[];
  let client: ClusterAgent;
  const large = "0123456789abcdef".repeat(32 * 1024);
  const archive = (): string => join(cluster.folder, "moved.snap");
  const waitFor = <T>(what: string, condition: () => Promise<T | false> | T | false): Promise<T> =>
    until(what, condition, { explain: outputs(servers), timeoutMs: 50_000 });

  beforeAll(async () => {
    etcd = await startEtcd();
    flags = ["-consensus=etcd", `-etcd-endpoint=${etcd.endpoints.join()}`, '-hcl=etcd { lease_ttl = "3s" }'];
    const joining = `-retry-join=${cluster.network.address(lastHost + 1)}`;
    servers = ["s1", "s2", "s3"].map((name) => start(name, ["-server", joining, ...flags]));
    client = start("c1", [joining]);
    raft = start("raft", ["-server", "-bootstrap"]);
    await waitFor("three voters", async () => (await voters(client)).length === 3);
  });
  afterAll(() => etcd[Symbol.asyncDispose]());

  test("a snapshot of Raft servers moves in, and a client reads it", async () => {
    await write(raft, "large", large);
    await run(raft, "snapshot", "save", archive());
    await run(client, "snapshot", "restore", archive());
    expect(await get(client, "large", "&consistent")).toBe(large);
    await write(client, "new", large);
    expect(await indexOf(client, "new")).toBeGreaterThan(await indexOf(raft, "large"));
  });

  test("the operator commands describe the servers and etcd", async () => {
    expect((await client.json<string[]>("/v1/status/peers")).length).toBe(3);
    const { stdout, stderr } = await client.cli("operator", "raft", "list-peers");
    expect(stdout).toMatch(/ leader +true/u);
    expect(stderr).toContain("The log and its quorum are in etcd (http://");
    const { Stats } = await servers[0]!.json<{ Stats: { raft: object } }>("/v1/agent/self");
    expect(Stats.raft).toMatchObject({
      engine: "etcd",
      log_location: `${etcd.endpoints.join()} under /proconsul/dc1`,
    });
    await waitFor("two servers may fail", async () => {
      const health = await client.json<{ FailureTolerance: number }>("/v1/operator/autopilot/health");
      return health.FailureTolerance === 2;
    });
    expect(await client.json<object>("/v1/agent/diagnose")).toMatchObject({ Quorum: 1 });
    for (const agent of [...servers, client])
      await waitFor("readiness", async () => (await agent.send("/v1/agent/ready")).status === 200);
    const before = await leaderOf(client);
    await run(client, "operator", "raft", "transfer-leader");
    expect(await leaderOf(client)).not.toBe(before);
  });

  test("a Raft server and a server of another prefix cannot join", async () => {
    const other = start("other", ["-server", ...flags, "-etcd-prefix=/proconsul/dc1-other"]);
    await leaderOf(other);
    for (const outsider of [raft, other]) {
      const { text } = await outsider.send(`/v1/agent/join/${servers[0]!.address}`, { method: "PUT" });
      expect(text).toContain("all need the same consensus");
      expect((await outsider.json<object[]>("/v1/agent/members")).length).toBe(1);
    }
    expect((await client.json<object[]>("/v1/agent/members")).length).toBe(4);
    await other.end("SIGKILL");
  });

  test("after one server leaves and all others crash, one with an empty data directory has everything", async () => {
    const [first, ...rest] = servers as [ClusterAgent, ...ClusterAgent[]];
    await first.send("/v1/agent/leave", { method: "PUT" });
    await waitFor("two voters", async () => (await voters(client)).length === 2);
    const index = await indexOf(client, "new");
    await Promise.all(rest.map((one) => one.end("SIGKILL")));
    servers = [start("s4", ["-server", `-retry-join=${client.address}`, ...flags])];
    await write(client, "later", "x");
    expect(await get(client, "new", "&consistent")).toBe(large);
    expect(await indexOf(client, "later")).toBeGreaterThan(index);
    for (const { name } of rest) await client.send(`/v1/agent/force-leave/${name}`, { method: "PUT" });
    await waitFor("both dead servers are removed", async () => (await voters(client)).join() === "s4");
  });

  test("a snapshot moves back to Raft", async () => {
    await run(client, "snapshot", "save", archive());
    await run(raft, "snapshot", "restore", archive());
    expect(await get(raft, "later")).toBe("x");
    await write(raft, "last", "y");
  });

  test("a data directory is refused by the other engine, and by another log", async () => {
    await raft.end("SIGKILL");
    const copy = (name: string): void => {
      mkdirSync(join(cluster.folder, name));
      cpSync(join(cluster.folder, "s2", "etcd-log-id"), join(cluster.folder, name, "etcd-log-id"));
    };
    copy("to-raft");
    copy("to-empty");
    mkdirSync(join(cluster.folder, "peers", "raft"), { recursive: true });
    writeFileSync(join(cluster.folder, "peers", "raft", "peers.json"), "[]");
    const [toEtcd, toRaft, toEmpty, peers, otherDc] = await Promise.all([
      refusal("raft", flags),
      refusal("to-raft", []),
      refusal("to-empty", [...flags, "-etcd-prefix=/empty"]),
      refusal("peers", flags),
      refusal("dc2", [...flags, "-datacenter=dc2", "-etcd-prefix=/proconsul/dc1"]),
    ]);
    expect(toEtcd).toMatch(/is a Raft log.*snapshot save.*snapshot restore/u);
    expect(toRaft).toMatch(/keeps its log in etcd.*snapshot save.*snapshot restore/u);
    expect(toEmpty).toContain("under /empty has none");
    expect(await etcd.keys("/empty")).toEqual([]);
    expect(peers).toContain("peers.json has no meaning");
    expect((await client.cli("operator", "recover", "inspect", join(cluster.folder, "s2"))).stderr).toContain(
      "log in etcd",
    );
    expect(otherDc).toContain("belongs to datacenter dc1, not dc2");
    await Promise.all([client, ...servers].map((one) => one.end("SIGKILL")));
  });
});

describe.skipIf(!hasEtcd)("an etcd with TLS and users", () => {
  let etcd: EtcdCluster;
  const password = "pw-0f-the-user";
  const file = (name: string): string => join(cluster.folder, name);
  let good: { readonly tls: object };

  function flags(name: string, settings: object): readonly string[] {
    const all = { endpoints: etcd.endpoints, startup_timeout: "1ms", ...good, ...settings };
    writeFileSync(file(`${name}.json`), JSON.stringify({ consensus: "etcd", etcd: all }));
    return [`-config-file=${file(`${name}.json`)}`];
  }

  beforeAll(async () => {
    const { authority, leaf } = testCertificates(["etcd.test", "127.0.0.1"]);
    const outsider = testCertificates(["x"]).authority.cert;
    const files = {
      ca: authority.cert,
      cert: leaf.cert,
      key: leaf.key,
      stranger: outsider,
      password: `${password}\n`,
    };
    for (const [name, content] of Object.entries(files)) writeFileSync(file(name), content);
    const [ca, cert, key] = ["ca", "cert", "key"].map(file);
    good = { tls: { ca_file: ca, cert_file: cert, key_file: key } };
    etcd = await startEtcd({
      isSecure: true,
      args: [
        `--trusted-ca-file=${ca}`,
        `--cert-file=${cert}`,
        `--key-file=${key}`,
        "--client-cert-auth",
        "--bcrypt-cost=4",
      ],
      etcdctlArgs: [`--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`],
    });
    const users = { root: "root", app: password, "etcd.test": "unused" };
    await etcd.ctl("role", "add", "app");
    await etcd.ctl("role", "grant-permission", "app", "--prefix", "readwrite", "/proconsul/");
    await etcd.ctl("role", "add", "root");
    for (const [name, secret] of Object.entries(users)) {
      await etcd.ctl("user", "add", `${name}:${secret}`);
      await etcd.ctl("user", "grant-role", name, name === "root" ? "root" : "app");
    }
    await etcd.ctl("auth", "enable");
  });
  afterAll(() => etcd[Symbol.asyncDispose]());

  test("a password or a certificate logs in, a dead endpoint is skipped, and a lost token is replaced", async () => {
    const endpoints = [`https://127.0.0.1:${await freePortRun(1)}`, ...etcd.endpoints];
    const patient = { startup_timeout: "1m" };
    const user = { ...patient, endpoints, username: "app", password_file: file("password") };
    const byPassword = start("user", ["-server", "-log-level=trace", ...flags("user", user)]);
    const byName = start("cn", ["-server", ...flags("cn", { ...patient, prefix: "/proconsul/cn" })]);
    for (const agent of [byPassword, byName]) await write(agent, "a", "1");
    // Deleting a user revokes its tokens.
    writeFileSync(file("password"), "second-password");
    await etcd.ctl("--user=root:root", "user", "delete", "app");
    await etcd.ctl("--user=root:root", "user", "add", "app:second-password");
    await etcd.ctl("--user=root:root", "user", "grant-role", "app", "app");
    await write(byPassword, "a", "2");
    expect(await get(byPassword, "a", "&consistent")).toBe("2");
    expect(byPassword.output() + (await byPassword.send("/v1/agent/self")).text).not.toContain(password);
    await Promise.all([byPassword.end("SIGKILL"), byName.end("SIGKILL")]);
    rmSync(file("password"));
  });

  test("each mistake ends the start with its cause", async () => {
    const tls = (changed: object): object => ({ tls: { ...good.tls, ...changed } });
    const mistakes: readonly (readonly [object, RegExp])[] = [
      [{ username: "app", password }, /authentication failed.*check etcd.username and etcd.password/u],
      [{ username: "app", password_file: file("none") }, /etcd.password_file cannot be read/u],
      [{ prefix: "/forbidden" }, /permission denied.*readwrite on etcd.prefix/u],
      [tls({ ca_file: file("stranger") }), /unknown authority.*check etcd.tls/u],
      [tls({ ca_file: file("none") }), /none: no such file/u],
      [tls({ server_name: "other.test" }), /is valid for etcd.test.*not other.test/u],
      [{ tls: { ca_file: file("ca") } }, /etcd.tls/u],
      [{ tls: {}, endpoints: [etcd.endpoints[0]!.replace("https", "http")] }, /may require https/u],
      [{ endpoints: [`https://127.0.0.1:${await freePortRun(1)}`] }, /startup_timeout.*connection refused/u],
    ];
    for (const [at, [settings, message]] of mistakes.entries()) {
      const output = await refusal(`wrong-${at}`, flags(`wrong-${at}`, settings));
      expect(output).toMatch(message);
      expect(output).not.toContain(password);
    }
  });
});
