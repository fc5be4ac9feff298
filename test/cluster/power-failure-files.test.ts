/** Starts a server and two client agents from what a power failure can leave of the files that have no sync. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { cpSync, readdirSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { createAuthority } from "../../src/runtime/cli/certificates.ts";
import { LoopbackHost, type LaunchedAgent } from "../../tools/harness/launch.ts";
import { have } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";
import { straceMissing } from "../../tools/torture/failed-syncs.ts";
import { durableAt, straceInto, SyscallTrace } from "../support/syscall-trace.ts";
import { jwtIssuer } from "../support/jwt-issuer.ts";

/** Classifies each file by its path in the data directory. docs/internals/data-directory.md describes them. */
const classes = {
  /** Written without a sync, or with a late one. */
  unsynced: [
    /^proconsul\.lock$/u,
    /^serf\/(?:local|remote)\.snapshot$/u,
    /^server_metadata\.json$/u,
    /^checks\/state\/[\da-f]{64}$/u,
    /^raft\/(?:log\/log-end|log\/process\.lock|log-committed|reserve|peers\.info)$/u,
    /^agent\.pid$/u,
    /^logs\//u,
  ],
  /** Synced, but the agent can do without the content. These are damaged too. */
  replaceable: [
    /^(?:node-id|data-format|update-sequence|known-servers|cluster-id)$/u,
    /^(?:auto-config\.json|server-certificate\.pem)$/u,
  ],
  /** Synced before each acknowledgement. An unfinished write can leave zeros after the last record. */
  journal: [/^registrations-[ab]\.journal$/u, /^raft\/log\/segment-0*[1-9]\d*$/u],
  /** Synced before anything relies on them. */
  durable: [
    /^(?:node-id\.copy|known-voters|acl-tokens\.json)$/u,
    /^serf\/(?:local|remote)\.keyring$/u,
    /^(?:services|checks)\/[\da-f]{64}$/u,
    /^raft\/log\/(?:manifest|segment-0+|data\.mdb)$/u,
    /^raft\/snapshots\/[\d-]+\/(?:meta\.json|meta\.json\.copy|state\.bin)$/u,
  ],
} as const;
/** A kill leaves these only by chance. They are damaged too. */
const temporary = /\.(?:tmp|compact)(?:$|\/)/u;

const withZeroTail = (bytes: Buffer): Uint8Array => Buffer.concat([bytes, Buffer.alloc(26)]);
const damages: Readonly<Record<string, (bytes: Buffer) => Uint8Array>> = {
  "a tail of zeros": withZeroTail,
  "only zeros": (bytes) => Buffer.alloc(bytes.length),
  // Half of a padded file would still be all of its text.
  "a cut": (bytes) => bytes.subarray(0, bytes.toString("latin1", 0, 65_536).trimEnd().length >> 1),
  "no content": () => new Uint8Array(),
};

const slowMs = 300_000;
const names = ["server", "configured", "encrypted"] as const;
type Name = (typeof names)[number];
const keys = ["a-in-snapshot", "b-in-log"];
const token = crypto.randomUUID();
const canTrace = have("strace", straceMissing());
const hosts = {} as Record<Name, LoopbackHost>;

const pathIn = (name: Name, ...parts: readonly string[]): string =>
  join(realpathSync(hosts[name].folder), ...parts);
const isIn = (kind: keyof typeof classes, file: string): boolean =>
  classes[kind].some((pattern) => pattern.test(file));

function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" }).filter(
    (file) => statSync(join(folder, file), { throwIfNoEntry: false })?.isFile() === true,
  );
}

/** Enables each feature that has files of its own. */
async function configure(): Promise<void> {
  const authority = await createAuthority({
    commonName: "ca",
    permittedDnsNames: [],
    uris: [],
    days: 400,
    nowMs: Date.now() - 3_600_000,
  });
  const [ca_file, ca_key_file] = [pathIn("server", "ca.pem"), pathIn("server", "ca-key.pem")];
  writeFileSync(ca_file, authority.cert);
  writeFileSync(ca_key_file, authority.key);

  const { publicKey, issue } = jwtIssuer();
  const nowSeconds = Math.floor(Date.now() / 1000);
  const intro_token = issue({ sub: "configured", iat: nowSeconds, exp: nowSeconds + 3600 });
  const encrypt = btoa("k".repeat(32));
  const acl = { enabled: true, default_policy: "allow", enable_token_persistence: true };
  const tls = { ca_file, verify_outgoing: true };
  const sink = { type: "file", format: "json", delivery_guarantee: "best-effort" };
  const shared = {
    acl,
    data_dir: "data",
    pid_file: "data/agent.pid",
    log_file: "data/logs/agent.log",
    audit: { enabled: true, sink: { file: { ...sink, path: "data/logs/audit.json" } } },
    tls: { internal_rpc: tls },
  };
  const client = {
    retry_join: [`127.0.0.1:${hosts.server.port("serf-lan")}`],
    retry_interval: "1s",
    rejoin_after_leave: true,
  };
  const server_addresses = [`127.0.0.1:${hosts.server.port("server")}`];
  const settings = {
    server: {
      server: true,
      bootstrap_expect: 1,
      encrypt,
      performance: { raft_multiplier: 1 },
      acl: { ...acl, tokens: { initial_management: token } },
      tls: { internal_rpc: { ...tls, ca_key_file, verify_incoming: true } },
      auto_encrypt: { allow_tls: true },
      auto_config: { authorization: { enabled: true, static: { jwt_validation_pub_keys: [publicKey] } } },
    },
    configured: { ...client, auto_config: { enabled: true, intro_token, server_addresses } },
    encrypted: { ...client, encrypt, auto_encrypt: { tls: true } },
  };
  for (const name of names) {
    writeFileSync(
      pathIn(name, "agent.json"),
      JSON.stringify({ ...shared, ...settings[name], node_name: name }),
    );
  }
}

async function send(name: Name, path: string, body?: unknown): Promise<string> {
  const response = await fetch(`${hosts[name].url}/v1/${path}`, {
    headers: { "X-Consul-Token": token },
    ...(body !== undefined && { method: "PUT", body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${path} answered ${response.status}: ${text}`);
  return text;
}

/** Resolves once every agent reaches the leader. */
async function startAll(stack: AsyncDisposableStack, { isTraced = false } = {}): Promise<() => string> {
  const agents: LaunchedAgent[] = [];
  const start = async (name: Name): Promise<void> => {
    const host = hosts[name];
    const prefix = isTraced ? straceInto(pathIn(name, "trace"), { delaysWrites: false }) : [];
    // With auto-encrypt, a client dials the servers at its own server port.
    const flags = [...host.flags, `-server-port=${hosts.server.port("server")}`];
    const command = [...prefix, program, "agent", "-config-file=agent.json", ...flags];
    const agent = stack.use(host.launch(command, { cwd: host.folder }));
    agents.push(agent);
    await agent.until(`${name} reaches the leader`, async () =>
      (await send(name, "catalog/nodes?consistent")).includes(name),
    );
  };
  await start("server");
  await Promise.all([start("configured"), start("encrypted")]);
  return () => agents.map(({ output }) => output).join("\n");
}

/** Lists the files of the class `durable` for which the agent's trace shows no sync. */
function withoutSync(name: Name): readonly string[] {
  const durable = filesIn(pathIn(name, "data")).filter((file) => isIn("durable", file));
  const calls = new SyscallTrace(pathIn(name, "trace")).read();
  const renames = calls.filter(({ kind }) => kind === "rename").map(({ data }) => data);
  const dataDir = pathIn(name, "data/");
  const synced = calls
    .filter((call) => call.kind === "write" && call.target.startsWith(dataDir))
    .filter((call) => durableAt(calls, call) < Infinity)
    .map(({ target }) => target.slice(dataDir.length).replace(".tmp/", "/"));
  const becomes = (source: string, file: string): boolean =>
    source === file || renames.some((paths) => paths.includes(source) && paths.endsWith(file));
  return durable.filter((file) => !synced.some((source) => becomes(source, file)));
}

async function populate(): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const explain = await startAll(stack, { isTraced: canTrace });
  await send("server", `kv/${keys[0]}`, 1);
  await send("server", "snapshot");
  await send("server", `kv/${keys[1]}`, 1);
  for (const name of names) {
    await send(name, "agent/token/agent", { Token: token });
    await send(name, "agent/service/register", { Name: "web", Check: { CheckID: "ttl", TTL: "1h" } });
    await send(name, "agent/check/pass/ttl", {});
  }

  // No pattern may be idle: it would hide a feature that this test no longer enables.
  const missing = (): readonly RegExp[] => {
    const files = names.flatMap((name) => filesIn(pathIn(name, "data")));
    return Object.values(classes)
      .flat()
      .filter((pattern) => !files.some((file) => pattern.test(file)));
  };
  await until("all files", () => missing().length === 0, {
    explain: () => `${missing().join(" ")}\n${explain()}`,
  });
  for (const name of canTrace ? names : []) {
    await until(`${name} has synced each durable file`, () => withoutSync(name).length === 0, {
      explain: () => withoutSync(name).join(" "),
    });
  }
}

function restoreDamaged(name: Name, damage: (bytes: Buffer) => Uint8Array): void {
  rmSync(pathIn(name, "data"), { recursive: true });
  cpSync(pathIn(name, "original"), pathIn(name, "data"), { recursive: true });
  for (const file of filesIn(pathIn(name, "data"))) {
    const path = pathIn(name, "data", file);
    const bytes = readFileSync(path);
    if (isIn("journal", file)) writeFileSync(path, withZeroTail(bytes));
    else if (!isIn("durable", file)) writeFileSync(path, damage(bytes));
    // A replacement was under way.
    if (!file.startsWith("raft/")) writeFileSync(`${path}.tmp`, damage(bytes));
  }
}

beforeAll(async () => {
  for (const name of names) hosts[name] = await LoopbackHost.reserve();
  await configure();
  await populate();
  for (const name of names) cpSync(pathIn(name, "data"), pathIn(name, "original"), { recursive: true });
}, slowMs);

afterAll(() => Promise.all(Object.values(hosts).map((host) => host[Symbol.asyncDispose]())));

test.each([...names])("every file of the agent %s has a class", (name) => {
  const patterns = [temporary, ...Object.values(classes).flat()];
  const files = filesIn(pathIn(name, "original"));
  expect(files.filter((file) => !patterns.some((pattern) => pattern.test(file)))).toEqual([]);
});

test.each(Object.keys(damages))(
  "with %s in each unsynced file, the agents start with all writes and registrations",
  async (kind) => {
    for (const name of names) restoreDamaged(name, damages[kind]!);

    await using stack = new AsyncDisposableStack();
    const explain = await startAll(stack);
    for (const name of names) {
      expect(JSON.parse(await send(name, "kv/?keys&consistent"))).toEqual(keys);
      expect(await send(name, "agent/self")).toContain(
        readFileSync(pathIn(name, "original/node-id"), "utf8"),
      );
      await send(name, "agent/check/pass/ttl?note=restarted", {});
    }
    const healthy = async (): Promise<number> =>
      (await send("server", "health/service/web?passing")).split('"restarted"').length - 1;
    await until("all instances are healthy", async () => (await healthy()) === names.length, { explain });
  },
  slowMs,
);
