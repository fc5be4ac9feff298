/** Invitations between two real servers, called through the follower. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../src/lib/assert.ts";
import { callOnce } from "../../src/rpc/single-call.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { openJoinChannel } from "../../src/runtime/joining/channel.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { parseInvitation, type InvitationText } from "../../src/domain/joining/invitation-text.ts";
import { clusterJoin } from "../../src/wire/joining/methods.ts";
import { JoinRequest, type JoinReply } from "../../src/wire/joining/structs.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { program } from "../../tools/harness/program.ts";
import { fast, outputs } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { rejection } from "../../src/lib/testing/rejection.ts";

const root = "7c1d0a52-0000-4000-8000-000000000001";
const headers = { "X-Consul-Token": root };
const encrypt = btoa("g".repeat(32));
const slowMs = 60_000;
const cluster = new Cluster(loopbackNetwork(2));
const path = (name: string): string => join(cluster.folder, name);
const read = (name: string): string => readFileSync(path(name), "utf8");
let follower: ClusterAgent;

function start(host: number, flag: string): ClusterAgent {
  const name = `S${host}`;
  const settings = {
    encrypt,
    acl: { enabled: true, default_policy: "deny", tokens: { initial_management: root, agent: root } },
    tls: {
      defaults: { ca_file: path("consul-agent-ca.pem"), verify_outgoing: true },
      internal_rpc: {
        ca_key_file: path("consul-agent-ca-key.pem"),
        verify_incoming: true,
        verify_server_hostname: true,
      },
    },
    auto_encrypt: { allow_tls: true },
    // On a busy machine, 100 handshakes can outlast a short lease.
    performance: { raft_multiplier: 5, rpc_hold_timeout: "30s" },
    limits: { rpc_max_conns_per_client: 200 },
    audit: {
      enabled: true,
      sink: { file: { type: "file", format: "json", path: path(`audit-${name}.json`) } },
    },
  };
  writeFileSync(path(`${name}.json`), JSON.stringify(settings));
  return cluster.start({
    name,
    host,
    args: ["-server", flag, ...fast(cluster), `-config-file=${name}.json`],
  });
}

async function api(method: string, route: string): Promise<unknown> {
  const { status, text } = await follower.send(`/v1/${route}`, { method, headers });
  if (status !== 200) throw new Error(`${status}: ${text}`);
  return JSON.parse(text);
}

async function invite(query = ""): Promise<InvitationText> {
  const { Invitation } = (await api("POST", `operator/invitations${query}`)) as { Invitation: string };
  return must(parseInvitation(Invitation), "it parses");
}

async function redeem(
  { id, secret, role }: InvitationText,
  fields: Partial<JoinRequest>,
): Promise<JoinReply> {
  const request = JoinRequest.make({
    Datacenter: "dc1",
    ID: id,
    Secret: secret,
    Role: role,
    MachineKey: crypto.randomUUID(),
    ...fields,
  });
  const trust = { authority: read("consul-agent-ca.pem"), serverName: "server.dc1.consul" };
  const connection = await openJoinChannel({ host: follower.address, port: 8300 }, trust);
  return callOnce(connection, systemClock, {
    method: clusterJoin,
    request,
    timeoutMs: slowMs,
    signal: new AbortController().signal,
  });
}

beforeAll(async () => {
  execFileSync(program, ["tls", "ca", "create"], { cwd: cluster.folder });
  writeFileSync(path("management.token"), `${root}\n`);
  const leader = start(1, "-bootstrap");
  follower = start(2, `-retry-join=${leader.address}`);
  await until(
    "both servers in the catalog",
    async () => ((await api("GET", "catalog/nodes?stale")) as []).length > 1,
    { explain: outputs([leader, follower]) },
  );
}, slowMs);
afterAll(() => cluster[Symbol.asyncDispose]());

test(
  "the printed command admits a server, which the timeline and the audit log show",
  async () => {
    const { stdout, stderr } = await follower.cli(
      "cluster",
      "invite",
      "-server",
      "-ttl=10m",
      `-config-dir=${cluster.folder}`,
    );
    expect(stderr).toContain("admits one server");
    expect(stdout).toMatch(/cluster join -server( -address=[\d.]+:8300){2} pci1:/u);
    const text = must(parseInvitation(stdout.split(" ").at(-1) ?? ""), "it parses");
    expect(text.caHash).toBe(
      new X509Certificate(read("consul-agent-ca.pem")).fingerprint256.replaceAll(":", "").toLowerCase(),
    );
    expect(await rejection(redeem(text, { Node: "s1" }))).toThrow("is taken");
    expect(await rejection(redeem(text, { Node: "s3", Datacenter: "dc2" }))).toThrow(
      'in the datacenter "dc1"',
    );
    expect(await redeem(text, { Node: "s3" })).toMatchObject({
      CAKey: expect.stringContaining("PRIVATE KEY"),
      GossipKey: encrypt,
      Domain: "consul",
    });
    expect(JSON.stringify(await api("GET", "activity"))).toContain(`server, invitation ${text.id}`);
    const audit = (): string =>
      readdirSync(cluster.folder)
        .filter((name) => name.startsWith("audit-"))
        .map(read)
        .join("");
    await until("the audit event", () => /node=s3","remote_addr":"127\..*"status":"200"/u.test(audit()), {
      explain: audit,
    });
    expect(audit()).not.toContain(text.secret);
    const manage = async (flag: string): Promise<string> =>
      (await follower.cli("cluster", "invite", `-token=${root}`, flag)).stdout;
    expect(await manage("-list")).toMatch(/server +\(any\) +1\/1/u);
    expect(await manage(`-revoke=${text.id}`)).toContain("Revoked");
  },
  slowMs,
);

test.each([
  { shared: "use", callers: 100, query: "", nameOf: (at: number) => `web-${at}` },
  { shared: "name", callers: 10, query: "?uses=10", nameOf: () => "db" },
])(
  "one of $callers callers gets the same $shared, and no CA key",
  async ({ callers, query, nameOf }) => {
    const text = await invite(query);
    const results = await Promise.allSettled(
      Array.from({ length: callers }, (_, at) => redeem(text, { Node: nameOf(at) })),
    );
    const others = results.filter(
      (one) => one.status === "fulfilled" || !String(one.reason).includes("Join refused"),
    );
    expect(others).toMatchObject([{ value: { CAKey: "" } }]);
  },
  slowMs,
);

test(
  "the rollback check names invitations and the CA key, and a restore revokes all",
  async () => {
    const text = await invite();
    const verified = await follower.cli("operator", "verify", `-token=${root}`);
    expect(verified).toMatchObject({ code: 0 });
    const verdict = JSON.stringify(await api("GET", "operator/rollback"));
    expect(verdict).toMatch(/S2 sets tls.internal_rpc.ca_key_file.*an invitation exists/u);
    const body = await (await fetch(`${follower.url}/v1/snapshot`, { headers })).bytes();
    expect((await follower.send("/v1/snapshot", { method: "PUT", headers, body })).status).toBe(200);
    expect(await rejection(redeem(text, { Node: "late" }))).toThrow("revoked");
    expect(await api("GET", "operator/invitations")).toEqual([]);
  },
  slowMs,
);
