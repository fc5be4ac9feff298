/** Clusters with TLS between agents: migration and admission. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { testAuthority, type IssuedFiles } from "../../src/runtime/tls/testing/authority.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { eventually } from "../../tools/harness/programs.ts";
import { get, outputs, put, voters } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { jwtIssuer } from "../support/jwt-issuer.ts";

const slowMs = 900_000;
const writePauseMs = 100;
type Keys = Readonly<Record<string, string | boolean>>;

let folder = "";
let caFile = "";
let server: Keys = {};
let client: Keys = {};

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "tls-cluster-"));
  const authority = await testAuthority(folder);
  const files = ({ certFile, keyFile }: IssuedFiles): Keys => ({
    ca_file: authority.caFile,
    cert_file: certFile,
    key_file: keyFile,
  });
  ({ caFile } = authority);
  server = files(await authority.issue(["server.dc1.consul"]));
  client = files(await authority.issue(["client.dc1.consul"]));
}, slowMs);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

const outgoing = { verify_outgoing: true, verify_server_hostname: true };

/** Agents on separate hosts that can be restarted with a new configuration. */
class Agents {
  readonly #cluster: Cluster;
  readonly #running = new Map<string, ClusterAgent>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get all(): readonly ClusterAgent[] {
    return [...this.#running.values()];
  }

  /** Starts or restarts an agent: `s1` is a server on host 1, `c4` a client on host 4. */
  async start(name: string, keys: Keys, more: object = {}): Promise<ClusterAgent> {
    await this.#running.get(name)?.end("SIGINT");
    const { network: net } = this.#cluster;
    const file = this.#configure(name, keys, more);
    const isServer = name.startsWith("s");
    const started = this.#cluster.start({
      name,
      host: Number(name.slice(1)),
      args: [
        ...(isServer ? ["-server"] : []),
        `-retry-join=${net.address(1)}`,
        `-retry-join=${net.address(2)}`,
        `-config-file=${file}`,
      ],
    });
    this.#running.set(name, started);
    return started;
  }

  /** Reloads a running agent with new TLS settings. */
  async reload(name: string, keys: Keys, more: object = {}): Promise<void> {
    this.#configure(name, keys, more);
    expect(await this.#running.get(name)?.send("/v1/agent/reload", { method: "PUT" })).toMatchObject({
      status: 200,
    });
  }

  #configure(name: string, keys: Keys, more: object): string {
    const file = join(this.#cluster.folder, `${name}.json`);
    const settings = {
      tls: { internal_rpc: keys },
      // Holds writes until the next leader is elected, even on a busy host.
      performance: { rpc_hold_timeout: "60s" },
      autopilot: { server_stabilization_time: "1s" },
      retry_interval: "1s",
      ...more,
    };
    writeFileSync(file, JSON.stringify(settings));
    return file;
  }
}

test.concurrent(
  "a cluster moves to TLS and back while a client writes, and loses no write",
  async () => {
    await using cluster = new Cluster(loopbackNetwork(4));
    const agents = new Agents(cluster);
    const waitOptions = { timeoutMs: slowMs / 2, explain: () => outputs(agents.all)() };
    const expecting = { bootstrap_expect: 3 };
    const names = ["s1", "s2", "s3"];
    for (const name of names) await agents.start(name, {}, expecting);
    const writer = await agents.start("c4", { ...client, verify_outgoing: false });
    await until("the first write", () => put(writer, "a", "b"), waitOptions);

    let written = 0;
    let refused = 0;
    let isOver = false;
    const write = async (): Promise<void> => {
      while (!isOver) {
        const path = `/v1/kv/w/${written + 1}`;
        const { status } = await writer.send(path, { method: "PUT", body: "x", timeoutMs: 120_000 });
        if (status === 200) written += 1;
        else refused += 1;
        // Leaves CPU time for the servers.
        await Bun.sleep(writePauseMs);
      }
    };
    const writing = write();
    const restart = async (name: string, keys: Keys): Promise<void> => {
      const again = await agents.start(name, keys, expecting);
      await until(`${name} votes`, async () => (await voters(again)).length === 3, waitOptions);
      await until(`${name} has caught up`, () => get(again, `w/${written}`, "&stale"), waitOptions);
      const before = written;
      await until(`the client writes after the restart of ${name}`, () => written >= before + 2, waitOptions);
    };
    const strict = { ...server, ...outgoing };
    // First every server accepts TLS. Then outgoing connections require it, and a restart opens many new ones.
    for (const name of names) await restart(name, server);
    for (const name of names) await agents.reload(name, strict, expecting);
    await restart("s1", strict);
    // Reverses the migration, mixing servers with and without certificates in another order.
    for (const name of names) await agents.reload(name, server, expecting);
    await restart("s2", {});
    isOver = true;
    await writing;
    expect(await writer.json<string[]>("/v1/kv/w/?keys")).toHaveLength(written);
    // Each leader change fails at most one write. A busy host causes extra elections, so the bound is the term.
    const [first] = agents.all as [ClusterAgent];
    const { Stats } = await first.json<{ Stats: { raft: { term: string } } }>("/v1/agent/self");
    expect(refused).toBeLessThanOrEqual(Number(Stats.raft.term));
  },
  slowMs,
);

test.concurrent(
  "servers that verify clients issue certificates to clients with or without a token, and reject others",
  async () => {
    await using cluster = new Cluster(loopbackNetwork(5));
    const agents = new Agents(cluster);
    const waitOptions = { explain: () => outputs(agents.all)() };
    const { publicKey, issue } = jwtIssuer();
    const encrypt = Buffer.alloc(32, 7).toString("base64");
    const management = crypto.randomUUID();
    const nowSeconds = Math.floor(Date.now() / 1000);
    const token = issue({ sub: "c4", iat: nowSeconds, exp: nowSeconds + 3600 });
    const trusting = { ca_file: caFile, verify_outgoing: true };
    const withToken = (name: string, intro_token: string): Promise<ClusterAgent> =>
      agents.start(name, trusting, {
        auto_config: { enabled: true, intro_token, server_addresses: [cluster.network.address(1)] },
      });
    const first = await agents.start(
      "s1",
      { ...server, ...outgoing, verify_incoming: true },
      {
        bootstrap_expect: 1,
        encrypt,
        auto_encrypt: { allow_tls: true },
        acl: { enabled: true, default_policy: "allow", tokens: { initial_management: management } },
        auto_config: {
          authorization: {
            enabled: true,
            static: {
              jwt_validation_pub_keys: [publicKey],
              claim_mappings: { sub: "node" },
              claim_assertions: ['value.node == "${node}"'],
            },
          },
        },
      },
    );
    const issued = await agents.start("c2", trusting, { encrypt, auto_encrypt: { tls: true } });
    const plain = await agents.start("c3", {}, { encrypt, performance: { rpc_hold_timeout: "1s" } });
    const introduced = await withToken("c4", token);
    const outsider = await withToken("c5", token);

    await until("a write of the client with an issued certificate", () => put(issued, "a", "b"), waitOptions);
    expect(await get(first, "a")).toBe("b");
    // Peerings are fetched over gRPC.
    expect(await issued.json<unknown>("/v1/peerings")).toEqual([]);
    await until("the refusal", () => first.output().includes("Non-TLS connection attempted"), waitOptions);
    expect((await plain.send("/v1/kv/a", { timeoutMs: 120_000 })).status).toBe(500);

    await until("a write of the client that has shown a token", () => put(introduced, "a", "c"), waitOptions);
    expect(await get(first, "a")).toBe("c");
    const headers = { "X-Consul-Token": management };
    const made = JSON.parse((await first.send("/v1/acl/tokens", { headers })).text) as readonly object[];
    expect(made).toContainEqual(
      expect.objectContaining({
        Description: 'Auto Config Token for Node "c4"',
        Local: true,
        NodeIdentities: [{ NodeName: "c4", Datacenter: "dc1" }],
      }),
    );
    const refusal = "Failed JWT claim assertion";
    await until(
      "both say why the other is refused",
      () => [first, outsider].every((one) => one.output().includes(refusal)),
      waitOptions,
    );
    const rotation = JSON.stringify({
      Provider: "consul",
      Config: { PrivateKeyBits: 384, PrivateKeyType: "ec" },
    });
    const rotated = await first.send("/v1/connect/ca/configuration", {
      method: "PUT",
      headers,
      body: rotation,
    });
    expect(rotated.status).toBe(200);
    // The issued configuration is persisted, so an expired token suffices now.
    const again = await withToken("c4", issue({ sub: "c4", exp: 1 }));
    await until("a write after the restart", () => put(again, "a", "d"), waitOptions);
    expect(again.output()).toMatch(/auto-config\.json.*\n==> Starting/u);
    const told = await again.send("/v1/agent/self");
    for (const text of [told.text, ...agents.all.map((one) => one.output())]) {
      expect(text).not.toContain(token.slice(0, 20));
      expect(text).not.toContain(encrypt);
    }
    await until("a certificate of the new root", () => issued.output().includes("renewed the certificate"), {
      ...waitOptions,
      timeoutMs: 120_000,
    });
    await until("a write with it", () => put(issued, "a", "e"), waitOptions);
  },
  slowMs,
);

test.concurrent(
  "the manual's steps replace the CA by reloads, and diagnose reports a skipped step",
  async () => {
    await using cluster = new Cluster(loopbackNetwork(3));
    const agents = new Agents(cluster);
    const waitOptions = { explain: () => outputs(agents.all)() };
    const next = await testAuthority(join(folder, "next"));
    const both = join(folder, "both.pem");
    writeFileSync(both, [caFile, next.caFile].map((path) => readFileSync(path, "utf8")).join(""));
    const issue = async (name: string): Promise<Keys> => {
      const { certFile, keyFile } = await next.issue([name]);
      return { cert_file: certFile, key_file: keyFile };
    };
    const old = { s1: server, c2: client, c3: {} };
    const renewed = { s1: await issue("server.dc1.consul"), c2: await issue("client.dc1.consul"), c3: {} };
    const more = {
      s1: { bootstrap_expect: 1, auto_encrypt: { allow_tls: true } },
      c2: {},
      c3: { auto_encrypt: { tls: true } },
    };
    const apply = async (action: "start" | "reload", pairs: typeof old, ca_file: string): Promise<void> => {
      for (const name of ["s1", "c2", "c3"] as const)
        await agents[action](
          name,
          { ...pairs[name], ...outgoing, ca_file, verify_incoming: name === "s1" },
          more[name],
        );
    };
    // Each snapshot opens a connection of its own.
    const connect = async (): Promise<void> => {
      for (const one of agents.all)
        await until("a snapshot", async () => (await one.send("/v1/snapshot")).status === 200, waitOptions);
    };
    const findings = async (): Promise<readonly string[] | undefined> => {
      const found = await agents.all[1]?.json<{ Findings: { Kind: string; Fact: string }[] }>(
        "/v1/agent/diagnose",
      );
      return found?.Findings.filter(({ Kind }) => Kind.startsWith("certificate-")).map(({ Fact }) => Fact);
    };
    await apply("start", old, caFile);
    for (const one of agents.all) await until("a write", () => put(one, "a", "b"), waitOptions);

    await apply("reload", renewed, caFile);
    // A diagnosis leaves out a server that responds late.
    expect(await eventually(findings, (facts = []) => facts.length > 1)).toEqual([
      expect.stringMatching(/of this agent, .* configured CA/u),
      expect.stringMatching(/of s1, .* configured CA/u),
    ]);
    expect((await agents.all[2]?.send("/v1/snapshot"))?.text).toContain("unknown authority");

    for (const [pairs, trusted] of [
      [old, both],
      [renewed, both],
      [renewed, next.caFile],
    ] as const) {
      await apply("reload", pairs, trusted);
      await connect();
      expect(await findings()).toEqual([]);
    }
    const again = await agents.start("c3", { ...outgoing, ca_file: next.caFile }, more.c3);
    await until("a write after the restart", () => put(again, "a", "c"), waitOptions);
  },
  slowMs,
);
