/** Tests `migrate check` against a fake Consul agent, with the real state machine. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ConfigVerdict } from "../cli/host.ts";
import { runFake, type FakeReply } from "../cli/testing/fake-host.ts";
import type { Assessment } from "../client/migrate/assessment.ts";
import { encodeState, packArchive } from "../client/snapshot/testing/archives.ts";
import { semaphoreFlags } from "../domain/well-known-names.ts";
import { openTempDirectory } from "../runtime/data/scratch-folder.ts";
import { snapshotTools } from "./snapshot-tools.ts";
import { validate } from "./validate-files.ts";
import { ext, oddCertificate } from "../runtime/tls/testing/odd-certificates.ts";

type Records = Parameters<typeof encodeState>[0];

interface Cluster {
  readonly version?: string;
  readonly records?: Records;
  readonly members?: readonly object[];
  readonly wan?: readonly object[];
  readonly settings?: object;
  /** Content of the configuration file. */
  readonly config?: object;
  readonly isClient?: boolean;
  readonly servers?: readonly string[];
  readonly failure?: readonly [path: string, reply: FakeReply];
}

const defaultSettings = {
  DataDir: "/var/lib/consul",
  PrimaryDatacenter: "",
  ACLsEnabled: false,
  ConnectEnabled: true,
  GRPCPort: -1,
  HTTPSPort: -1,
  RetryJoinLAN: [],
  RetryJoinWAN: [],
  Telemetry: {},
};
const indexes = { CreateIndex: 1n, ModifyIndex: 1n };
const key = (Key: string, Value: string, more = {}) => [2, { Key, Value, ...indexes, ...more }] as const;
const node = { Node: "s1", Address: "10.0.0.1" };
const proxy = (Config = {}): Records => [
  [0, node],
  [
    0,
    {
      ...node,
      Service: {
        Kind: "connect-proxy",
        ID: "p",
        Service: "p",
        Weights: { Passing: 1n, Warning: 1n },
        Proxy: { DestinationServiceName: "w", Config },
      },
    },
  ],
];
const lockSession = [
  3,
  { ID: crypto.randomUUID(), Node: "s1", Name: "Consul lock for 'SECRET' at 'a'" },
] as const;
const semaphore = ["jobs/.lock", "jobs/holder"].map((name) => key(name, "", { Flags: semaphoreFlags }));
const legacyToken = [
  17,
  { AccessorID: "accessor", SecretID: "SECRET", Type: "client", Rules: "SECRET" },
] as const;

function member(Name: string, version: string, tags = {}): object {
  return {
    Name,
    Addr: "10.0.0.1",
    Port: 8301,
    Status: 1,
    Tags: { role: "node", dc: "dc1", raft_vsn: "3", build: `${version}:a`, ...tags },
  };
}

function validateSettings(settings: object | undefined, defaults = {}): ConfigVerdict {
  using folder = openTempDirectory("validate-");
  writeFileSync(
    join(folder.path, "a.json"),
    JSON.stringify({ data_dir: folder.path, bind_addr: "127.0.0.1", ...settings }),
  );
  return validate([folder.path], "", defaults);
}

async function run(cluster: Cluster, ...flags: readonly string[]) {
  const { version = "1.16.4", servers = ["s1", "s2", "s3"], failure } = cluster;
  const lan = [
    ...["s1", "s2", "s3"].map((name) => member(name, version, { role: "consul" })),
    ...(cluster.members ?? []),
  ];
  const archive = await packArchive(encodeState(cluster.records ?? []));
  const json: Readonly<Record<string, unknown>> = {
    "/v1/operator/raft/configuration": {
      Servers: servers.map((Node) => ({ Node, Voter: true, Leader: Node === "s1" })),
    },
    "/v1/agent/self": {
      Config: { Datacenter: "dc1", NodeName: "s1", Server: cluster.isClient !== true },
      DebugConfig: { ...defaultSettings, ...cluster.settings },
      Stats: {
        serf_lan: { members: `${lan.length}` },
        ...(cluster.wan && !cluster.isClient && { serf_wan: { members: `${cluster.wan.length}` } }),
      },
    },
    "/v1/catalog/datacenters": cluster.wan === undefined ? ["dc1"] : ["dc1", "dc2"],
    "/v1/agent/members?segment=_all": lan,
    "/v1/agent/members?wan=1": cluster.wan ?? [],
  };
  return runFake(["migrate", "check", ...flags], {
    snapshotTools,
    config: { validate: async (_paths, _format, defaults) => validateSettings(cluster.config, defaults) },
    respond: ({ target }) => {
      if (target === failure?.[0]) return failure[1];
      return { body: target === "/v1/snapshot" ? archive : JSON.stringify(json[target]) };
    },
  });
}

async function assess(cluster: Cluster, ...flags: readonly string[]): Promise<Assessment & { exit: number }> {
  const { exit, stdout, stderr } = await run(cluster, "-format=json", ...flags);
  expect(stderr).toBe("");
  return { ...(JSON.parse(stdout) as Assessment), exit };
}

test("a plain cluster passes, and receives only reads", async () => {
  const { exit, stdout, sent } = await run({ records: [key("a", "1")] });
  expect([exit, new Set(sent.map(({ method }) => method))]).toEqual([0, new Set(["GET"])]);
  expect(stdout).toContain("Consul 1.16.4 servers in dc1: 3");
  expect(stdout).toMatch(/boltdb\.free.*: use consul\.host\.disk\.used/u);
  expect(stdout).toContain("s2, s3, s1 (the leader, last)");
  expect(stdout).toMatch(/own gossip key[^]*snapshot restore/u);
});

test("a certificate that peers would refuse has a finding of its own", async () => {
  using folder = openTempDirectory("migrate-");
  const file = join(folder.path, "pair.pem");
  const pair = oddCertificate({ extensions: [ext.usage(0x30)] });
  writeFileSync(file, pair.cert + pair.key);
  const config = { tls: { defaults: { cert_file: file, key_file: file } } };
  expect(await assess({ config }, "-config-dir=a")).toMatchObject({
    exit: 2,
    Findings: [
      { Code: "certificates-refused", Items: [expect.stringContaining("lacks digitalSignature")] },
      { Code: "metrics-absent" },
    ],
  });
});

const checks = (...all: readonly object[]): Records => [
  [0, node],
  ...all.map(
    (one, at) =>
      [0, { ...node, Check: { Node: "s1", CheckID: String(at), Status: "passing", ...one } }] as const,
  ),
];
const vaultCa = (Config = {}) => [15, { Provider: "vault", Config, ...indexes }] as const;
const remote = (version: string) => [member("r.dc2", version, { role: "consul", dc: "dc2" })];

test.each<[code: string, exit: number, items: readonly string[], cluster: Cluster]>([
  ["agents-too-old", 3, ["c (1.6.10)"], { members: [member("c", "1.6.10")] }],
  ["agents-too-old", 3, ["r.dc2 (1.4.0)"], { wan: remote("1.4.0") }],
  ["legacy-tokens", 3, ["accessor"], { version: "1.10.3", records: [legacyToken] }],
  ["legacy-tokens-ignored", 0, ["accessor"], { records: [legacyToken] }],
  ["legacy-tokens", 3, ["accessor"], { version: "", records: [legacyToken] }],
  [
    "legacy-tokens-unchecked",
    2,
    [],
    { wan: remote("1.10.0"), settings: { ACLsEnabled: true, PrimaryDatacenter: "dc2" } },
  ],
  ["agents-unchecked", 2, ["r.dc2"], { wan: remote("") }],
  [
    "agents-unchecked",
    2,
    ["unlisted WAN members: 1"],
    {
      wan: [...remote("1.16.4"), member("hidden.dc2", "1.6.0")],
      failure: ["/v1/agent/members?wan=1", { body: JSON.stringify(remote("1.16.4")) }],
    },
  ],
  [
    "agents-unchecked",
    2,
    ["unlisted LAN members: 2"],
    {
      servers: ["s1"],
      failure: ["/v1/agent/members?segment=_all", { body: JSON.stringify([member("s1", "1.16.4")]) }],
    },
  ],
  ["wan-unchecked", 2, ["dc2"], { wan: remote("1.6.0"), isClient: true }],
  ["answers-incomplete", 2, ["DebugConfig.ACLsEnabled"], { settings: { ACLsEnabled: undefined } }],
  [
    "answers-incomplete",
    2,
    ["the Raft protocol of s4"],
    { servers: ["s1", "s4"], members: [member("s4", "1.16.4", { raft_vsn: undefined })] },
  ],
  ["records-unchecked", 2, ["ACLPolicy: 1"], { records: [[19, { ID: ["SECRET"] }]] }],
  ["records-lost", 3, ["kv a: dropped Owner"], { records: [key("a", "1", { Owner: "x" })] }],
  ["snapshot-refused", 3, ["records of unknown types: type 99 (1 record)"], { records: [[99, {}]] }],
  ["servers-down", 3, ["s4"], { servers: ["s1", "s4"] }],
  ["segments-or-partitions", 3, ["c (1.16.4)"], { members: [member("c", "1.16.4", { segment: "a" })] }],
  ["raft-protocol", 3, ["c (1.8.0)"], { members: [member("c", "1.8.0", { raft_vsn: "2" })] }],
  ["vault-login", 3, [], { records: [vaultCa({ auth_method: { type: "gcp", params: { type: "iam" } } })] }],
  ["vault-policy", 2, [], { version: "1.9.1", records: [vaultCa({ Token: "SECRET" })] }],
  ["agents-filter-at-servers", 2, ["c (2.0.0)"], { members: [member("b", "1.18.2"), member("c", "2.0.0")] }],
  ["secondaries-first", 3, ["dc2"], { wan: remote("1.15.0"), settings: { ACLsEnabled: true } }],
  ["no-way-back", 2, [], { version: "1.15.9" }],
  ["snapshot-unreadable", 2, [], { version: "1.7.3" }],
  ["old-federation", 2, ["r.dc2 (1.8.0)"], { wan: remote("1.8.0") }],
  [
    "envoy-escape-hatches",
    2,
    ["s1/p"],
    { version: "1.9.1", records: proxy({ envoy_local_cluster_json: "{}" }) },
  ],
  [
    "auto-join-unsupported",
    2,
    ["mdns"],
    { settings: { RetryJoinLAN: ["provider=aws", "provider=mdns a=b"] } },
  ],
  [
    "tls-checks",
    2,
    ["s1/0", "s1/1", "s1/2", "s1/3"],
    {
      records: checks(
        { Type: "http", Output: "HTTP GET https://a/?SECRET: 200 OK" },
        { Type: "http" },
        { Type: "grpc" },
        { Definition: { HTTP: "https://a" } },
        { Type: "http", Output: "HTTP GET http://a: 200 OK Output: https://b" },
        { Type: "http", Output: 'Get "http://a": EOF' },
        { Type: "ttl" },
      ),
    },
  ],
  ["circonus", 2, [], { settings: { Telemetry: { CirconusAPIApp: "consul" } } }],
  ["climbing-keys", 2, ["a/../b"], { records: [key("a/../b", "SECRET"), key("a/..b", "")] }],
  ["lock-exit-code", 0, [], { records: [[0, node], lockSession] }],
  ["semaphore-delay", 0, ["jobs/.lock"], { records: semaphore }],
  ["escape-hatch-errors", 0, ["s1/p"], { records: proxy({ envoy_public_listener_json: "SECRET" }) }],
  ["check-tokens", 0, [], { settings: { ACLsEnabled: true } }],
  ["blocked-keys", 0, ["/v1/kv/a"], { settings: { HTTPBlockEndpoints: ["/v1/kv/a", "/v1/event"] } }],
])("%s exits with %d and lists %j", async (...[code, exit, items, cluster]) => {
  const report = await assess(cluster);
  expect([report.exit, report.Findings.find(({ Code }) => Code === code)?.Items]).toEqual([exit, items]);
  expect(JSON.stringify(report)).not.toContain("SECRET");
});

test("Proconsul agents, departed agents and the virtual IPs of Consul 1.12 cause no finding", async () => {
  const members = [member("p", "1.19.0", { ft_proconsul: "1" }), { ...member("gone", "1.2.0"), Status: 3 }];
  const records = [[32, { Service: { Name: "web" }, IP: "\0\0\0\u0001" }]] as const;
  expect((await assess({ members, records })).Status).toBe("passing");
});

test("an invalid configuration blocks the switch", async () => {
  const { exit, Findings } = await assess({ config: { old: 1 } }, "-config-dir=d");
  expect([exit, Findings[0]]).toMatchObject([
    3,
    { Code: "config-invalid", Items: [expect.stringContaining("invalid config key old")] },
  ]);
});

test("settings that the agent got as flags do not block the switch", async () => {
  const config = { data_dir: undefined, bootstrap_expect: 3 };
  expect(await assess({ config }, "-config-dir=d")).toMatchObject({
    exit: 0,
    Findings: [{ Code: "config-needs-flags", Items: ["-data-dir", "-server"] }, { Code: "metrics-absent" }],
  });
  expect((await assess({ config, isClient: true }, "-config-dir=d")).exit).toBe(3);
  expect((await assess({ config: { advertise_reconnect_timeout: "1h" } }, "-config-dir=d")).exit).toBe(0);
  using empty = openTempDirectory("migrate-");
  expect(validate([empty.path], "", { data_dir: empty.path, bind_addr: "127.0.0.1" }).kind).toBe("invalid");
});

test("no failed or empty answer gives exit code 0", async () => {
  const wan = remote("1.16.4");
  const { exit, sent } = await run({ wan });
  expect(exit).toBe(0);
  const replies = [
    ...[403, 404, 500].map((status) => ({ status })),
    ...["", "null", "{}", "[]", "[{}]"].map((body) => ({ body })),
  ];
  for (const { target } of sent) {
    for (const reply of replies) {
      expect(
        (await run({ wan, failure: [target, reply] })).exit,
        `${target}: ${JSON.stringify(reply)}`,
      ).not.toBe(0);
    }
  }
});

test("bootstrap_expect causes no warning", async () => {
  const { exit } = await assess({ config: { server: true, bootstrap_expect: 3 } }, "-config-dir=d");
  expect(exit).toBe(0);
});

const grpc = { cert_file: "c.pem", key_file: "k.pem", ports: { grpc: 8502 } };
const issued = { auto_encrypt: { tls: true }, ports: { grpc: 8502, https: 8501 } };
const relaxed = { verify_incoming: true, verify_incoming_rpc: false };

test.each<[string, boolean, Cluster]>([
  ["config-meaning", true, { version: "1.11.2", config: relaxed }],
  ["config-meaning", false, { version: "1.12.0", config: relaxed }],
  ["config-meaning", true, { version: "1.9.1", config: { acl_datacenter: "dc1", acl: { enabled: false } } }],
  ["grpc-becomes-tls", true, { version: "1.12.0", config: grpc }],
  ["grpc-becomes-tls", false, { version: "1.12.0", config: grpc, settings: { HTTPSPort: 8501 } }],
  ["grpc-becomes-tls", false, { version: "1.13.2", config: grpc }],
  ["grpc-becomes-tls", false, { version: "1.14.0", config: issued }],
  ["envoy-selects-tls", true, { version: "1.16.4", config: issued }],
  ["envoy-selects-tls", false, { version: "1.12.0", config: issued }],
  ["envoy-selects-tls", false, { config: { ...issued, ports: { ...issued.ports, grpc_tls: -1 } } }],
  [
    "grpc-becomes-plaintext",
    true,
    { version: "1.12.0", config: { ...issued, tls: { grpc: { tls_min_version: "TLSv1_2" } } } },
  ],
  ["grpc-becomes-plaintext", false, { version: "1.12.0", config: issued }],
])("%s is %p for %j", async (code, isFound, cluster) => {
  const codes = (await assess(cluster, "-config-dir=d")).Findings.map(({ Code }) => Code);
  expect([codes.includes(code), codes.includes("config-invalid")]).toEqual([isFound, false]);
});

test("the steps follow the cluster", async () => {
  const steps = async (cluster: Cluster): Promise<string> => (await assess(cluster)).Steps.Rolling.join("\n");
  expect(await steps({ members: [member("c", "1.18.0")] })).toMatch(
    /Replace the servers[^]*Replace the client/u,
  );
  expect(await steps({ members: [member("c", "1.19.0")] })).toMatch(
    /Replace the client[^]*Replace the servers/u,
  );
  expect(await steps({ version: "1.7.3", records: [legacyToken] })).toStartWith("Convert the legacy tokens");
  expect((await assess({ wan: remote("1.16.4") })).Steps.Snapshot.join("\n")).toMatch(
    /restore".\nOnly then join/u,
  );
  expect(await steps({})).toMatch(/raft directory aside.*\/v1\/agent\/ready/u);
  for (const ACLsEnabled of [true, false]) {
    const { Snapshot } = (await assess({ settings: { ACLsEnabled } })).Steps;
    expect(/acl bootstrap[^]*snapshot restore/u.test(Snapshot.join("\n"))).toBe(ACLsEnabled);
  }
  expect(await steps({ version: "1.15.0" })).toContain("transfer-leader");
  expect(await steps({ version: "1.14.0" })).not.toContain("transfer-leader");
  expect(
    await steps({
      records: [
        [0, node],
        [3, { ID: "5e551011-0000-4000-8000-000000000000", Node: "s1" }],
      ],
    }),
  ).toContain('"consul lock"');
  expect(await steps({ servers: ["s1"] })).toContain("Do not replace a server in place");
  const federated = (PrimaryDatacenter: string, version: string): Promise<string> =>
    steps({ wan: remote(version), settings: { ACLsEnabled: true, PrimaryDatacenter } });
  expect(await federated("dc1", "1.9.1")).toContain("secondary datacenters first: dc2");
  expect(await federated("dc2", "1.9.1")).toStartWith("Run this check in the primary datacenter, dc2");
  expect(await federated("dc1", "1.16.4")).toStartWith("Save a snapshot");
});

test("IDs that grant access are hidden, also within names", async () => {
  const [ID, SecretID] = ["5e551011-0000-4000-8000-000000000000", "chosen-by-the-user"];
  const records: Records = [
    [0, node],
    [3, { ID, Node: "s1", Owner: "x" }],
    [17, { AccessorID: "accessor", SecretID }],
    key(`semaphore/${ID}/${SecretID.toUpperCase()}`, "", { Owner: "x" }),
  ];
  for (const format of ["pretty", "json"]) {
    const { stdout } = await run({ records }, `-format=${format}`);
    expect(stdout).toContain("kv semaphore/hidden/hidden: dropped");
    expect(stdout).toContain("session hidden: dropped");
  }
});

test.each<[Cluster["failure"] & {}, string]>([
  [["/v1/snapshot", { status: 403, body: "Permission denied" }], "needs a management token"],
  [["/v1/agent/self", { status: 403, body: "ACL not found" }], "needs a management token"],
  [["/v1/operator/raft/configuration", { status: 500, body: "No cluster leader" }], "has no leader"],
  [["/v1/agent/self", { body: '{"Token": SECRET}' }], "Error checking the cluster"],
  [["/v1/snapshot", { body: "SECRET" }], "Error checking the cluster"],
])("the failure %j is explained", async (failure, text) => {
  const { exit, stdout, stderr } = await run({ failure });
  expect([exit, stdout, stderr]).toEqual([1, "", expect.stringContaining(text)]);
  expect(stderr).not.toContain("SECRET");
});

test("without an agent, the advice is to name a Consul server, and not to start an agent", async () => {
  const { exit, stderr } = await runFake(["migrate", "check"], {});
  expect([exit, stderr]).toEqual([
    1,
    expect.stringMatching(/connection refused\n.*https:.*CONSUL_CACERT\.\n$/u),
  ]);
});

test("client listeners that lose IPv6 are named, from the agent and from files", async () => {
  const items = async (cluster: Cluster): Promise<unknown> =>
    (await assess(cluster, "-config-dir=d")).Findings.find(({ Code }) => Code === "ipv4-only")?.Items;
  const settings = { DNSAddrs: ["tcp://0.0.0.0:53", "udp://0.0.0.0:53"], HTTPAddrs: ["tcp://10.0.0.0:80"] };
  expect(await items({ settings })).toEqual(["0.0.0.0:53"]);
  expect(await items({ config: { addresses: { http: "0.0.0.0" } } })).toEqual(["0.0.0.0:8500"]);
  const pod = { ...settings, BindAddr: "0.0.0.0", ClientAddrs: ["0.0.0.0"], AdvertiseAddrLAN: "fd00::1" };
  expect(await items({ settings: pod })).toBeUndefined();
});

test("warns about services with 500 or more instances", async () => {
  const instances = (Service: string, length: number): Records =>
    Array.from({ length }, (_, at) => [
      0,
      { ...node, Service: { ID: `${Service}${at}`, Service, Weights: { Passing: 1n, Warning: 1n } } },
    ]);
  const records: Records = [[0, node], ...instances("web", 500), ...instances("db", 499)];
  const { Findings } = await assess({ records });
  expect(Findings.find(({ Code }) => Code === "large-services")?.Items).toEqual(["web: 500 instances"]);
});

async function itemsOf(code: string, cluster: Cluster): Promise<readonly string[] | undefined> {
  const { Findings } = await assess(cluster, ...(cluster.config === undefined ? [] : ["-config-dir=d"]));
  return Findings.find(({ Code }) => Code === code)?.Items;
}

const flagged = [member("s4", "1.16.4", { role: "consul", bootstrap: "1" })];

test.each<[Cluster, readonly string[] | undefined]>([
  [{ members: flagged, servers: ["s1", "s4"] }, ["s4"]],
  [{ settings: { Bootstrap: true } }, ["s1"]],
  [{ config: { server: true, bootstrap_expect: 1 } }, ["the checked configuration"]],
  [{ members: flagged, servers: ["s4"], config: { server: true, bootstrap: true } }, undefined],
])("a bootstrap flag is a warning among several voters: %#", async (cluster, items) => {
  expect(await itemsOf("bootstrap-flag", cluster)).toEqual(items);
});

const sans = ["*.dc1.consul", "web.service.consul", "*.node.consul", "c1.node.consul", "a.example.com"];
const requesting = { node_name: "c1", auto_encrypt: { tls: true, dns_san: sans } };

test("validate warns only of the names that are reserved for servers", () => {
  const warningsOf = (settings: object): readonly string[] => {
    const verdict = validateSettings(settings);
    if (verdict.kind === "invalid") throw new Error(verdict.problem);
    return verdict.warnings.filter((line) => line.includes("dns_san"));
  };
  expect(warningsOf(requesting)).toEqual([
    expect.stringContaining('auto_encrypt.dns_san: "*.dc1.consul" is reserved for servers'),
  ]);

  const dns_sans = ["Server.dc1.corp."];
  const auto_config = { enabled: true, intro_token: "t", server_addresses: ["10.0.0.1"], dns_sans };
  const tls = { internal_rpc: { verify_outgoing: true } };
  expect(warningsOf({ auto_config, tls, alt_domain: "corp" })).toEqual([
    expect.stringContaining('auto_config.dns_sans: "Server.dc1.corp."'),
  ]);
  expect(warningsOf({ auto_encrypt: { dns_san: sans }, auto_config: { dns_sans: sans } })).toEqual([]);
});

test("names that the servers refuse, or that need a permission, are warnings", async () => {
  const { exit, Findings } = await assess(
    { config: requesting, settings: { ACLsEnabled: true } },
    "-config-dir=d",
  );
  expect(exit).toBe(2);
  expect(Findings.filter(({ Items }) => Items.join().includes("dns_san"))).toMatchObject([
    { Code: "dns-san-reserved", Items: ["auto_encrypt.dns_san: *.dc1.consul"] },
    {
      Code: "dns-san-permissions",
      Items: [
        "auto_encrypt.dns_san: web.service.consul needs service:write on web",
        "auto_encrypt.dns_san: *.node.consul needs node:write on every node",
      ],
    },
  ]);
  expect(await itemsOf("dns-san-permissions", { config: requesting })).toBeUndefined();
});

test.each<[Cluster, readonly string[] | undefined]>([
  [{ settings: { AutoEncryptTLS: true, AutoEncryptDNSSAN: sans } }, ["auto_encrypt.dns_san: *.dc1.consul"]],
  [{ settings: { AutoConfig: { Enabled: true, DNSSANs: sans } } }, ["auto_config.dns_sans: *.dc1.consul"]],
  [{ settings: { AutoEncryptDNSSAN: sans, AutoConfig: { DNSSANs: sans } } }, undefined],
  [
    { settings: { DNSDomain: "corp." }, config: { auto_encrypt: { tls: true, dns_san: ["*.dc1.corp"] } } },
    ["auto_encrypt.dns_san: *.dc1.corp"],
  ],
])("the running agent's names and domains count too: %#", async (cluster, items) => {
  expect(await itemsOf("dns-san-reserved", cluster)).toEqual(items);
});

test.each([{ AutoEncryptAllowTLS: true }, { AutoConfig: { Authorizer: { Enabled: true } } }])(
  "a server with %j points to the clients' files",
  async (settings) => expect(await itemsOf("dns-san-unchecked", { settings })).toEqual([]),
);
