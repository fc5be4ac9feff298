/**
 * Every command that lists or reads prints one JSON document with `-format=json`, and lets no user's text control a
 * terminal. Runs against a real agent.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { registry } from "../../src/cli/registry.ts";
import { runCli } from "../../src/cli/run.ts";
import { configTools } from "../../src/main/config-tools.ts";
import { snapshotTools } from "../../src/main/snapshot-tools.ts";
import { openCliHost } from "../../src/runtime/cli/host.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { runCommand, type CommandResult } from "../../tools/harness/cluster.ts";
import { forgedLine, hostileText, hostileTransports } from "./hostile-text.ts";
import { program } from "../../tools/harness/program.ts";

const root = "7c1d0a52-0000-4000-8000-000000000001";
const anonymous = "00000000-0000-0000-0000-000000000002";
const flagsMax = "18446744073709551615";
/** Stored in a check's header, a config entry and a KV value. */
const secret = "hunter2hunter2";
const folder = mkdtempSync(join(tmpdir(), "json-output-"));
const snapshot = join(folder, "a.snap");
const hostileSnapshot = join(folder, "b.snap");
const stopped = join(folder, "stopped");

/** Arguments with which each reading command is run. `{rule}`, `{version}` and `{envoy}` are known only later. */
const readers: Readonly<Record<string, readonly string[]>> = {
  "acl auth-method list": [""],
  "acl auth-method read": ["-name=staff"],
  "acl binding-rule list": [""],
  "acl binding-rule read": ["-id={rule}"],
  "acl explain": ["key:read a"],
  "acl policy list": [""],
  "acl policy read": ["-name=global-management"],
  "acl record show": [anonymous],
  "acl role list": [""],
  "acl role read": ["-name=web"],
  "acl templated-policy list": [""],
  "acl templated-policy preview": ["-name=builtin/service -var=name:web"],
  "acl templated-policy read": ["-name=builtin/service"],
  "acl token list": [""],
  "acl token read": ["-self"],
  "catalog datacenters": [""],
  "catalog nodes": ["", "-service=web"],
  "catalog services": ["", "-node=n1"],
  "config list": ["-kind=service-defaults"],
  "config read": ["-kind=service-defaults -name=web"],
  "connect ca get-config": [""],
  "health history": [""],
  activity: [""],
  "health min-healthy": [""],
  "health service": ["web"],
  info: [""],
  "intention check": ["web db"],
  "intention get": ["web db"],
  "intention list": [""],
  "intention match": ["db"],
  keyring: ["-list", "-list-primary"],
  "kv export": [""],
  "kv get": ["a", "-recurse", "-keys", "-keys -recurse", "-keys -recurse -detailed"],
  "kv history": ["a", "-diff a", "-version={version} a", "-deleted"],
  "kv keep": [""],
  "kv locks": ["a", "lock"],
  "mirror list": [""],
  "mirror read": ["copy"],
  "namespace list": [""],
  "namespace read": ["default"],
  "namespace services": [""],
  "namespace usage": [""],
  maint: [""],
  members: [""],
  "operator autopilot get-config": [""],
  "operator autopilot state": [""],
  "operator diagnose": [""],
  "operator external-checks": [""],
  "operator rollback check": ["-to=1.0.0-rc.5"],
  "operator verify": [],
  "operator feature get": ["consul-ai"],
  "operator feature list": [""],
  "operator may-stop": [""],
  "operator raft list-peers": [""],
  "operator recover inspect": [stopped],
  "operator recover plan": [stopped],
  "operator security": [""],
  // The fragment is invalid alone, so the verdict does not depend on the names of the nodes.
  "migrate check": [`-config-file=${join(folder, "agent.json")}`],
  "operator upgrade check": [snapshot],
  "operator usage instances": [""],
  "peering exported-services": ["-name=west"],
  "peering list": [""],
  "peering read": ["-name=west"],
  "queue dead": ["jobs"],
  "queue status": ["", "jobs"],
  rtt: ["n1"],
  "services exported-services": [""],
  "services imported-services": [""],
  "services explain": ["-node=n1 -id=web"],
  "services overrides": [""],
  "sites diff": ["/", "-kind=config,policies"],
  "sites each": ["-- catalog services", "-- health service web"],
  "sites find": ["web"],
  "sites status": [""],
  "snapshot decode": [snapshot],
  "snapshot diff": [`${snapshot} ${snapshot}`],
  "snapshot inspect": [snapshot],
  top: ["", "-local", "-slow"],
  "troubleshoot dns": ["web"],
  "troubleshoot ports": ["-host=127.0.0.1 -ports={port}"],
  "troubleshoot proxy": ["-envoy-admin-endpoint={envoy} -upstream-envoy-id=db"],
  "troubleshoot route": ["web"],
  "troubleshoot upstreams": ["-envoy-admin-endpoint={envoy}"],
  version: [""],
  watch: ["-type=services"],
};

/** Commands that write, generate, run until interrupted, or answer only with their exit code. */
const others = `
  cluster init, cluster invite, cluster join, cluster remove,
  acl auth-method create, acl auth-method delete, acl auth-method update, acl binding-rule create,
  acl binding-rule delete, acl binding-rule update, acl bootstrap, acl policy create, acl policy delete,
  acl policy update, acl record start, acl record stop, acl role create, acl role delete, acl role update,
  acl set-agent-token, acl token clone, acl token create, acl token delete, acl token update, agent, config delete,
  config export, config sync,
  config write, connect ca set-config, connect envoy, connect envoy pipe-bootstrap, connect expose, connect proxy,
  connect redirect-traffic, debug, event, exec, force-leave, intention create, intention delete, join, keygen,
  barrier, kv add, kv renew, queue configure, queue discard, queue push, queue retry, queue run,
  migrate tokens, mirror create, mirror delete, mirror pause, mirror resume, mirror update,
  namespace create, namespace delete, namespace update, namespace write,
  kv delete, kv import, kv purge, kv put, kv revert, kv sync, sites rollout, sites ui, leave, lock, login, logout, monitor,
  operator autopilot set-config, operator feature set, operator raft remove-peer, operator raft transfer-leader,
  operator recover apply, operator recover salvage, peering delete, peering establish, peering generate-token, reload,
  services deregister, services export, services register, services update,
  snapshot agent, snapshot restore, snapshot save,
  services drain, services undrain, services weight,
  operator resume-replication, tls ca create, tls cert create, validate
`
  .trim()
  .split(/\s*,\s*/u);

/** Commands that need the parts of the whole program. */
const needsProcess = /^(?:operator (?:recover|upgrade))/u;
const unused = (): never => {
  throw new Error("only a process has this part");
};
const host = openCliHost({
  agent: { loadHelp: unused, run: unused },
  config: configTools,
  planSalvage: unused,
  openStoppedServer: unused,
  loadClusterSetup: () => Promise.reject(new Error("no cluster setup in this test")),
  loadSnapshotTools: async () => snapshotTools,
});
/** An Envoy admin API without listeners. */
const envoy = createServer((_, response) => response.end('{"configs":[]}'));
const known = new Map<string, string>();
let agent: AgentProcess;

async function run(line: string, { isTerminal = false } = {}): Promise<CommandResult> {
  const words = line
    .replaceAll(/\{(\w+)\}/gu, (_, name: string) => known.get(name) ?? "")
    .trim()
    .split(" ");
  const env = {
    CONSUL_HTTP_ADDR: agent.httpUrl,
    CONSUL_HTTP_TOKEN: root,
    PROCONSUL_SITES: join(folder, "sites.json"),
  };
  if (needsProcess.test(line)) return runCommand(program, words, env);
  const written = { stdout: "", stderr: "" };
  const sink = (name: keyof typeof written): typeof host.stdout => ({
    isTerminal,
    write: (data) => void (written[name] += Buffer.from(data).toString()),
  });
  const code = await runCli(words, {
    ...host,
    env,
    transports: isTerminal ? hostileTransports(host.transports) : host.transports,
    stdout: sink("stdout"),
    stderr: sink("stderr"),
    screenWidth: () => undefined,
    screenHeight: () => undefined,
  });
  return { code, ...written };
}

async function succeed(line: string): Promise<string> {
  const { code, stdout, stderr } = await run(line);
  if (code !== 0) throw new Error(`${line}: ${stderr}`);
  return stdout;
}

function fileOf(name: string, content: object): string {
  writeFileSync(join(folder, name), JSON.stringify(content));
  return join(folder, name);
}

async function createRows(): Promise<void> {
  const http = `${agent.httpUrl}/v1/status/leader`;
  const check = { http, interval: "1h", header: { Authorization: [secret] } };
  const entry = { Kind: "service-defaults", Name: "web", Meta: { password: secret } };
  const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const method = { JWTValidationPubKeys: [publicKey.export({ type: "spki", format: "pem" })] };
  for (const line of [
    `services register ${fileOf("web.json", { service: { name: "web", port: 80, check } })}`,
    `config write ${fileOf("entry.json", entry)}`,
    `acl auth-method create -name=staff -type=jwt -config=@${fileOf("method.json", method)}`,
    "acl role create -name=web -service-identity=web",
    `acl record start ${anonymous}`,
    "intention create web db",
    "peering generate-token -name=west",
    "maint -enable -service=web -reason=upgrade",
    "health min-healthy -percent=50 web",
    `mirror create -name=copy -from=${agent.httpUrl} -prefix=origin/ -target-prefix=copy/`,
    "kv put -ttl=1h gone 1",
    "kv delete gone",
    "queue configure -max-attempts=1 jobs",
    "queue push jobs one",
    `kv put -flags=${flagsMax} -ttl=1h a ${secret}`,
    `snapshot save ${snapshot}`,
    `kv import @${fileOf("keys.json", [{ key: `b${hostileText}`, value: btoa("\u001B[2J") }])}`,
    `config write ${fileOf("hostile.json", { ...entry, Name: `b${hostileText}`, Meta: { a: hostileText } })}`,
    `snapshot save ${hostileSnapshot}`,
    `config delete -filename=${join(folder, "hostile.json")}`,
  ])
    await succeed(line);
  const rule = await succeed("acl binding-rule create -method=staff -bind-name=web -format=json");
  known.set("rule", (JSON.parse(rule) as { ID: string }).ID);
  const pair = JSON.parse(await succeed("kv get -format=json a")) as { ModifyIndex: number };
  known.set("version", String(pair.ModifyIndex));
}

/** Makes a dead letter and a held lock, so that their commands have something to print. */
async function buryAndLock(): Promise<void> {
  const put = async (path: string): Promise<string> =>
    (
      await fetch(`${agent.httpUrl}/v1/${path}`, { method: "PUT", headers: { "X-Consul-Token": root } })
    ).text();
  const { ID } = JSON.parse(await put("session/create")) as { ID: string };
  const [item] = /jobs\/\d+/u.exec(await put(`queue/claim/jobs/?session=${ID}`)) ?? [];
  await put(`queue/release/${item}?session=${ID}&reason=failed`);
  expect(await succeed("queue dead jobs")).toContain("failed");
  expect(await put(`kv/lock?acquire=${ID}`)).toStartWith("true");
}

beforeAll(async () => {
  const config = fileOf("agent.json", {
    acl: { enabled: true, tokens: { initial_management: root, agent: root } },
    disable_http_unprintable_char_filter: true,
    encrypt: "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=",
  });
  const [running, durable] = await Promise.all([
    startAgent(undefined, { extra: [`-config-file=${config}`] }),
    startAgent(undefined, { dataDir: stopped }),
  ]);
  agent = running;
  fileOf("sites.json", { site: { here: { address: agent.httpUrl, token_env: "CONSUL_HTTP_TOKEN" } } });
  await durable.end("SIGKILL");
  await durable[Symbol.asyncDispose]();
  await new Promise<void>((resolve) => envoy.listen(0, "127.0.0.1", resolve));
  const { port } = envoy.address() as AddressInfo;
  known.set("envoy", `127.0.0.1:${port}`).set("port", String(port));
  await until("the server is registered", async () => (await succeed("catalog services")).includes("consul"));
  await createRows();
  await until("the service is in the catalog", async () =>
    (await succeed("health service web")).includes("upgrade"),
  );
  await succeed("services drain -name=web -force -reason=deploy");
  await succeed("services weight -node=n1 -id=web -weight=3 -reason=canary");
  await buryAndLock();
  const Coord = { Vec: Array.from({ length: 8 }, () => 0), Error: 1, Adjustment: 0, Height: 0.001 };
  const body = JSON.stringify({ Node: "n1", Coord });
  await fetch(`${agent.httpUrl}/v1/coordinate/update`, {
    method: "PUT",
    headers: { "X-Consul-Token": root },
    body,
  });
  await until("the coordinate is stored", () => succeed("rtt n1"));
});

afterAll(async () => {
  envoy.close();
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

test("every command is classed as reading or not", async () => {
  const loaded = await Promise.all(registry.map(({ load }) => load()));
  const commands = registry.filter((_, at) => loaded[at]?.helpOnly !== true).map(({ name }) => name);
  expect([...Object.keys(readers), ...others].sort()).toEqual(commands);
});

const cases = Object.entries(readers).flatMap(([name, lines]) => lines.map((args) => [name, args] as const));

test.each(cases)("%s %s prints JSON, with no secret that its text hides", async (name, args) => {
  const text = await run(`${name} ${args}`);
  const json = await run(`${name} -format=json ${args}`);
  expect(json.stdout, json.stderr).not.toBe("");
  expect(JSON.parse(json.stdout)).toBeOneOf([expect.any(Array), expect.any(Object)]);
  expect(json.code).toBe(text.code);
  const reveals = (output: string, value: string): boolean =>
    output.includes(value) || output.includes(btoa(value));
  const revealed = [secret, root].filter(
    (value) => reveals(json.stdout, value) && !reveals(text.stdout, value),
  );
  expect(revealed).toEqual([]);
});

/** The first prints its value exactly, and the second would not find the changed name of its node. */
const notOnTerminal = ["kv get a", "rtt n1"];
const terminalLines = [
  ...cases
    .map((words) => words.join(" "))
    .filter((line) => !needsProcess.test(line) && !notOnTerminal.includes(line)),
  "catalog nodes -detailed",
  "catalog services -tags",
  "members -detailed",
  "kv get -detailed a",
  "acl token read -self -expanded -meta",
  "health history -service=web",
  ...["inspect -kvdetails", "decode", `diff ${snapshot}`].map(
    (words) => `snapshot ${words} ${hostileSnapshot}`,
  ),
];

test.each(terminalLines)("%s lets no text control a terminal", async (line) => {
  const { code, stdout, stderr } = await run(line, { isTerminal: true });
  expect(stdout + stderr).not.toContain("\u001B");
  expect(stdout + stderr).not.toMatch(forgedLine);
  // The changed text must not have stopped the command before it printed.
  expect(code, stderr).toBe((await run(line)).code);
});

test.each(Object.entries(readers))("%s rejects an unknown format on stderr", async (name, [args = ""]) => {
  const { code, stdout, stderr } = await run(`${name} -format=xml ${args}`);
  expect({ stdout, stderr }).toEqual({ stdout: "", stderr: expect.stringMatching(/^.*format.*\n$/u) });
  expect(code).not.toBe(0);
});

test.each([
  ["catalog nodes", "-service=none", 0],
  ["catalog services", "-node=none", 0],
  ["config list", "-kind=service-router", 0],
  ["health history", "-service=none", 0],
  ["health min-healthy", "none", 0],
  ["health service", "none", 0],
  ["health service", "-tag=none web", 0],
  ["intention match", "none", 0],
  ["kv export", "none/", 0],
  ["kv get", "-keys none/", 0],
  ["kv get", "-recurse none/", 0],
  ["kv history", "-deleted none/", 0],
  ["members", "-status=failed", 2],
  ["services exported-services", "", 0],
  ["services imported-services", "", 0],
  ["services overrides", "-name=none", 0],
])("%s %s prints [] for no result", async (name, args, code) => {
  expect(await run(`${name} -format=json ${args}`)).toEqual({ code, stdout: "[]\n", stderr: "" });
});

test.each([
  "kv get -format=json none",
  "kv history -format=json none",
  "intention get -format=json a b",
  "health service -format=json -filter=( web",
])("%s fails on stderr alone", async (line) => {
  const { code, stdout, stderr } = await run(line);
  expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
  expect(stderr).not.toBe("");
});

test.each(["kv get -format=json a", "kv get -format=json -recurse", "kv history -format=json a"])(
  "%s keeps all 64 bits of the flags",
  async (line) => {
    expect(await succeed(line)).toContain(`"Flags": ${flagsMax}`);
  },
);

test("documents have the API's field names, base64 values and RFC 3339 times", async () => {
  const read = async (line: string): Promise<unknown> => JSON.parse(await succeed(line));
  const time: unknown = expect.stringMatching(/^\d{4}-\d\d-\d\dT.*Z$/u);
  expect(await read("kv get -format=json a")).toMatchObject({
    Key: "a",
    Value: btoa(secret),
    ExpiresAt: time,
  });
  expect(await read("kv history -format=json a")).toMatchObject([{ Operation: "set", Time: time }]);
  expect(await read("members -format=json")).toMatchObject([{ Name: "n1", Status: "alive", Type: "server" }]);
  expect(await read("maint -format=json")).toEqual([{ Node: "n1", ServiceID: "web", Reason: "upgrade" }]);
  expect(await read("health service -format=json web")).toMatchObject([
    { Node: "n1", ID: "web", Address: "127.0.0.1", Port: 80, Status: "critical" },
  ]);
  expect(await read("operator security -format=json")).toContainEqual(
    expect.objectContaining({ Name: "keys that climb", Title: "KV path traversal", Open: false }),
  );
});
