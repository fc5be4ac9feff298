import { describe, expect, test } from "bun:test";
import { AgentTokens } from "../../agent/access/tokens.ts";
import { initialCaConfig } from "../../config/build/initial-ca-config.ts";
import { storedKeys } from "../../config/keys/keys.ts";
import type { LoadedConfig } from "../../config/load.ts";
import { restartWarnings } from "../../config/reload.ts";
import { withSetting, type SettingTree, type SettingValue } from "../../config/settings.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { silentLog, type LogFields } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { ConsensusStatus } from "../../ports/consensus.ts";
import { CaStore } from "../../server/authority/ca-store.ts";
import { loadOrCreateConfig } from "../../server/authority/configuration.ts";
import { initializeAutopilot } from "../../server/leader/autopilot/autopilot-config.ts";
import { writeBootstrapEntries } from "../../server/mesh/config/bootstrap-entries.ts";
import { InstantConsensus, testContext } from "../../server/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import { initialAutopilot } from "../server/leader.ts";
import { StoredSettings } from "./stored-settings.ts";

const hostId = "11111111-2222-3333-4444-555555555555";
const gossipKey = (fill: number): string => new Uint8Array(32).fill(fill).toBase64();
const entry = (protocol: string): SettingValue => [{ kind: "service-defaults", name: "web", protocol }];
const secrets = ["secret-1", "secret-2"] as const;

/** By key, the value that is stored and another one. The first is never the default. */
const values: Readonly<Record<string, readonly [SettingValue, SettingValue]>> = {
  disable_host_node_id: [false, true],
  "acl.tokens.default": secrets,
  "acl.tokens.agent": secrets,
  "acl.tokens.agent_recovery": secrets,
  "acl.tokens.replication": secrets,
  "acl.tokens.config_file_service_registration": secrets,
  "acl.tokens.dns": secrets,
  encrypt: [gossipKey(1), gossipKey(2)],
  "autopilot.cleanup_dead_servers": [false, true],
  "autopilot.last_contact_threshold": ["1s", "200ms"],
  "autopilot.max_trailing_logs": [9, 250],
  "autopilot.min_quorum": [3, 0],
  "autopilot.server_stabilization_time": ["1m", "10s"],
  "autopilot.disable_upgrade_migration": [true, false],
  "autopilot.redundancy_zone_tag": ["zone", ""],
  "autopilot.upgrade_version_tag": ["build", "release"],
  "config_entries.bootstrap": [entry("http"), entry("grpc")],
  "connect.ca_provider": ["vault", "consul"],
  "connect.ca_config": [{ token: secrets[0] }, { token: secrets[1] }],
};

const file = (path: string, value: SettingValue): SettingTree => withSetting({}, path, value);
const load = (tree: SettingTree): LoadedConfig =>
  testLoad("-config-file f.json", { "f.json": { server: true, ...tree } });

/** Stores what a first start with this file stores. */
async function firstRun(tree: SettingTree) {
  const { config, tokens: persisted } = load(tree);
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  await initializeAutopilot({ consensus, scope: store }, initialAutopilot(config));
  await loadOrCreateConfig(
    new CaStore({ consensus, store, datacenter: "dc1" }),
    initialCaConfig(config.settings),
  );
  await writeBootstrapEntries(testContext(store, consensus), config.configEntries, silentLog);

  const { encryptKey } = config.gossip;
  const pool = {
    isEncrypted: encryptKey !== undefined,
    hasKey: (key: Uint8Array) => key.toBase64() === encryptKey,
  };
  const nodeId = config.hostNodeId ? hostId : hostId.replace("1", "9");
  const tokenFile = { read: async () => JSON.stringify(persisted), write: async () => undefined };
  return { store, consensus, pools: { lan: pool, wan: pool }, nodeId, tokenFile };
}

async function restarted(first: SettingTree, next: SettingTree, status: Partial<ConsensusStatus> = {}) {
  const { consensus, nodeId, tokenFile, ...parts } = await firstRun(first);
  const loaded = load(next);
  const tokens = new AgentTokens(loaded.tokens, tokenFile);
  await tokens.load(silentLog);

  const lines: string[] = [];
  const warn = (text: string, fields?: LogFields): void =>
    void lines.push(text + JSON.stringify(fields ?? {}));
  const clock = new ManualClock();
  const log = { ...silentLog, warn };
  const stored = new StoredSettings({ started: loaded.config, tokens, nodeId, hostId, clock, log }, loaded);
  stored.attach({ ...parts, consensus: { status: () => ({ ...consensus.status(), ...status }) } });

  const reload = (tree: SettingTree): void => {
    const again = load(tree);
    lines.push(...restartWarnings(loaded.config, again.config, stored.overriddenKeys(again.config)));
    tokens.reload(again.tokens);
    stored.reload(again);
  };
  return { lines, clock, reload, stored };
}

test("the table covers every declared key", () => {
  expect(storedKeys.map(({ path }) => path).toSorted()).toEqual(Object.keys(values).toSorted());
});

describe.each(Object.entries(values))("%s", (path, [value, other]) => {
  const [first, changed] = [file(path, value), file(path, other)];
  const warning = expect.stringMatching(
    `^The value of '${path}' has no effect.*To change the stored value, `,
  );

  test("a start with another value warns once, and shows no secret", async () => {
    const { lines, clock, reload } = await restarted(first, changed);
    expect(lines).toEqual([warning]);
    reload(changed);
    await clock.pass(5_000);
    expect(lines).toEqual([warning]);
    for (const secret of [...secrets, gossipKey(1), gossipKey(2)]) expect(lines[0]).not.toContain(secret);
  });

  test("a reload warns of each new difference, and advises no restart", async () => {
    const { lines, reload } = await restarted(first, first);
    for (const tree of [changed, changed, first, changed]) reload(tree);
    expect(lines).toEqual([warning, warning]);
  });

  test("the stored value, or none, gives no warning", async () => {
    const { lines, reload } = await restarted(first, {});
    for (const tree of [first, {}]) reload(tree);
    expect(lines).toEqual([]);
  });
});

const quorum = (count: number): SettingTree => file("autopilot.min_quorum", count);

test("a server compares only after it has a leader and has applied the log", async () => {
  const status: { -readonly [K in keyof ConsensusStatus]?: ConsensusStatus[K] } = { leaderId: undefined };
  const { lines, clock } = await restarted(quorum(3), quorum(5), status);
  await clock.pass(5_000);
  Object.assign(status, { leaderId: "other", leaderCommitIndex: 90, appliedIndex: 89 });
  await clock.pass(5_000);
  expect(lines).toEqual([]);

  Object.assign(status, { leaderCommitIndex: 99, appliedIndex: 90 });
  await clock.pass(5_000);
  expect(lines).toHaveLength(1);
});

test("a stopped agent compares nothing", async () => {
  const status = { appliedIndex: 0 };
  const { lines, clock, stored } = await restarted(quorum(3), quorum(5), status);
  stored[Symbol.dispose]();
  status.appliedIndex = 99;
  await clock.pass(5_000);
  expect(lines).toEqual([]);
});

const key = (fill: number): SettingTree => ({ encrypt: gossipKey(fill) });
const inMemory = { disable_keyring_file: true };

test.each<{ name: string; first: SettingTree; next: SettingTree; status?: Partial<ConsensusStatus> }>([
  { name: "the first gossip key", first: {}, next: key(1) },
  {
    name: "a key without a keyring file",
    first: { ...key(1), ...inMemory },
    next: { ...key(2), ...inMemory },
  },
  {
    name: "a server without a log",
    first: quorum(3),
    next: quorum(5),
    status: { lastIndex: 0, leaderId: undefined },
  },
  { name: "another node ID", first: {}, next: { node_id: hostId } },
])("a restart applies $name", async ({ first, next, status }) => {
  const { lines, reload } = await restarted(first, first, status);
  reload(next);
  expect(lines).toEqual([expect.stringContaining("when the agent is restarted")]);
});

const ca = (settings: SettingTree): SettingTree => file("connect.ca_config", settings);
const entries = (...list: SettingTree[]): SettingTree => file("config_entries.bootstrap", list);
const proxy = (config: SettingTree): SettingTree => ({ kind: "proxy-defaults", name: "global", config });
const mesh = { kind: "mesh", transparent_proxy: { mesh_destinations_only: true } };

test.each<[string, SettingTree, SettingTree]>([
  ["a duration's spelling", ca({ LeafCertTTL: "24h0m0s" }), ca({ leaf_cert_ttl: "1440m" })],
  [
    "a default of the CA",
    {},
    ca({ private_key_type: "ec", csr_max_per_second: "50", tls_skip_verify: false }),
  ],
  ["a block's spelling", ca({ AuthMethod: { MountPath: "a" } }), ca({ auth_method: [{ mount_path: "a" }] })],
  ["a stored setting that the file lacks", ca({ token: "a", address: "b" }), ca({ token: "a" })],
  ["a disabled mesh", {}, { connect: { enabled: false, ca_config: { leaf_cert_ttl: "2h" } } }],
  [
    "the order of an entry's map",
    entries(proxy({ protocol: "http", a: 1 })),
    entries(proxy({ a: 1, protocol: "http" })),
  ],
  ["an entry that the leader will write", entries(mesh), entries(mesh, proxy({}))],
  ["a configured node ID", {}, { disable_host_node_id: false, node_id: hostId }],
  ["a client's autopilot settings", quorum(3), { ...quorum(5), server: false }],
])("%s is no difference", async (_, first, next) => {
  expect((await restarted(first, next)).lines).toEqual([]);
});

test("a reload advises no restart for a node_id that is removed, or stored already", async () => {
  const first = { disable_host_node_id: false };
  for (const [from, to] of [
    [first, { ...first, node_id: hostId }],
    [{ ...first, node_id: hostId }, first],
  ] as const) {
    const { lines, reload } = await restarted(first, from);
    reload(to);
    expect(lines).toEqual([]);
  }
});

test("names the CA settings that differ, and no command for cluster_id", async () => {
  const next = ca({ cluster_id: hostId.replace("1", "9"), leaf_cert_ttl: "2h", root_cert_ttl: "87600h" });
  const { lines } = await restarted(ca({ cluster_id: hostId }), next);
  expect(lines).toEqual([
    expect.stringMatching(/ca set-config.*"settings":"LeafCertTTL"/u),
    expect.stringMatching(/"suggested_action":"Remove cluster_id/u),
  ]);
});

test("a deprecated name counts as its key", async () => {
  const { lines } = await restarted(file("acl.tokens.agent", "a"), { acl_agent_token: "b" });
  expect(lines).toEqual([expect.stringContaining("set-agent-token agent SECRET")]);
});

test("with etcd, a restart applies last_contact_threshold to the polling", async () => {
  const { stored } = await restarted({}, {});
  const { config } = load({ consensus: "etcd", etcd: { endpoints: ["http://127.0.0.1:2379"] } });
  expect(stored.overriddenKeys(config)).toContain("autopilot.min_quorum");
  expect(stored.overriddenKeys(config)).not.toContain("autopilot.last_contact_threshold");
});
