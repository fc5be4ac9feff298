/** Tests backups and partial restores against a real agent. The commands run in this process. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runFake, type FakeReply, type SentRequest } from "../../src/cli/testing/fake-host.ts";
import { sizeProblem } from "../../src/domain/size-limits.ts";
import { textAt } from "../../src/lib/text/json-path.ts";
import { snapshotTools } from "../../src/main/snapshot-tools.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { eventually } from "../../tools/harness/programs.ts";

const secret = "11111111-1111-4111-8111-111111111111";
const accessor = "aaaaaaaa-1111-4111-8111-111111111111";
let agent: AgentProcess;

async function send(method: string, target: string, { body = "", token = secret } = {}): Promise<Response> {
  return fetch(agent.httpUrl + target, {
    method,
    headers: { "X-Consul-Token": token },
    ...(body !== "" && { body }),
  });
}

async function api(line: string, body: string | object = ""): Promise<string> {
  const [method = "", path] = line.split(" ");
  const text = typeof body === "string" ? body : JSON.stringify(body);
  return (await send(method, `/v1/${path}`, { body: text })).text();
}

const field = async (line: string, name: string, body: object | string = ""): Promise<string> =>
  textAt(JSON.parse(await api(line, body)), name);

beforeAll(async () => {
  const acl = `acl { enabled = true default_policy = "deny" tokens { initial_management = "${secret}" } }`;
  agent = await startAgent(undefined, { extra: [`-hcl=${acl}`] });
  await eventually(
    () => api("PUT kv/ready"),
    (text) => text.trim() === "true",
  );
}, 120_000);
afterAll(() => agent[Symbol.asyncDispose]());

const save = async (): Promise<Uint8Array> => (await send("GET", "/v1/snapshot")).bytes();

interface Setup {
  readonly stdin?: string;
  readonly token?: string;
  /** Runs before each write, and may answer in the agent's place. */
  readonly onWrite?: (body: string) => Promise<FakeReply | undefined>;
}

function run(line: string, snapshot: Uint8Array, { stdin = "", token = secret, onWrite }: Setup = {}) {
  const respond = async ({ method, target, body }: SentRequest): Promise<FakeReply> => {
    const instead = method === "GET" ? undefined : await onWrite?.(body);
    if (instead !== undefined) return instead;
    const reply = await send(method, target, { body, token });
    return { status: reply.status, headers: Object.fromEntries(reply.headers), body: await reply.bytes() };
  };
  return runFake(line.split(" "), {
    respond,
    stdin,
    snapshotTools,
    clock: systemClock,
    files: { S: snapshot },
  });
}

const planOf = ({ stdout }: { readonly stdout: string }): readonly string[] =>
  stdout.split("\nSnapshot at")[0]?.split("\n") ?? [];

test("a one-shot backup is private, rotates its own files, and restores", async () => {
  const folder = mkdtempSync(join(tmpdir(), "backups-"));
  try {
    const [abandoned, growing] = [
      "consul-1400000000000000000.snap.tmp",
      "consul-1600000000000000000.snap.tmp",
    ];
    for (const name of ["consul-1500000000000000000.snap", "consul-2020.snap", abandoned, growing])
      writeFileSync(join(folder, name), "");
    writeFileSync(join(folder, "consul-1510000000000000000.snap"), await save());
    utimesSync(join(folder, abandoned), 1, 1);
    const { exit, stdout } = await run(
      `snapshot agent -interval=0 -retain=1 -local-path=${folder}`,
      new Uint8Array(0),
    );
    const name = `consul-${/Saved snapshot (\d{19})/u.exec(stdout)?.[1]}.snap`;
    expect([exit, readdirSync(folder).sort()]).toEqual([0, [growing, name, "consul-2020.snap"]]);
    expect(stdout).not.toContain("WARN");
    expect(statSync(join(folder, name)).mode & 0o777).toBe(0o600);
    expect((await run("operator upgrade check S", await Bun.file(join(folder, name)).bytes())).exit).toBe(0);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("a prefix is restored after confirmation, and locked and newer keys are left alone", async () => {
  const session = await field("PUT session/create", "ID", {});
  for (const key of [
    "a/changed",
    "a/gone?flags=7",
    "a/locked",
    `a/was-locked?acquire=${session}`,
    "a/ttl?ttl=1h",
    "b",
  ])
    await api(`PUT kv/${key}`, "old");
  const snapshot = await save();
  for (const key of ["a/changed", `a/locked?acquire=${session}`, "a/new", "b"])
    await api(`PUT kv/${key}`, "new");
  for (const key of ["a/gone", "a/was-locked", "a/ttl"]) await api(`DELETE kv/${key}`);
  const declined = await run("snapshot restore -prefix=a/ S", snapshot);
  expect(planOf(declined)).toEqual([
    "update kv a/changed (Value)",
    "create kv a/gone",
    `skip   kv a/locked (session ${session} holds it)`,
    "keep   kv a/new",
    "create kv a/ttl",
    "skip   kv a/was-locked (a session held it in the snapshot)",
  ]);
  for (const line of [
    "-prefix=a/",
    "-prefix=a/ -dry-run -yes",
    "-dry-run",
    "-prefix= -yes",
    "-kind=session -yes",
  ])
    expect(
      (await run(`snapshot restore ${line} S`, snapshot)).sent.filter(({ method }) => method !== "GET"),
    ).toEqual([]);
  expect((await run("snapshot restore -prefix=a/ S", snapshot, { stdin: "yes\n" })).exit).toBe(0);
  expect(
    (await run("snapshot diff -prefix=a/ -prefix=b S", snapshot)).stdout.replace(
      "~ kv a/ttl: ExpiresAt\n",
      "",
    ),
  ).toBe("~ kv a/locked: LockIndex, Session, Value\n+ kv a/new\n- kv a/was-locked\n~ kv b: Value\n");
  await run("snapshot restore -prefix=a/ -prune -include-locked -yes S", snapshot);
  expect((await run("snapshot diff -prefix=a/l -prefix=a/n -prefix=a/w S", snapshot)).stdout).toBe(
    "~ kv a/locked: Session\n~ kv a/was-locked: LockIndex, Session\n",
  );
});

test("a token that sees a part is warned, and a denied key with a TTL does not stop the others", async () => {
  const Rules = 'key_prefix "part/" { policy = "write" } key_prefix "part/hidden" { policy = "deny" }';
  await api("PUT acl/policy", { Name: "part", Rules });
  const token = await field("PUT acl/token", "SecretID", { Policies: [{ Name: "part" }] });
  for (const key of ["part/hidden?ttl=1h", "part/open"]) await api(`PUT kv/${key}`, "old");
  const snapshot = await save();
  await api("DELETE kv/part/open");
  const { exit, stderr } = await run("snapshot restore -prefix=part/ -yes S", snapshot, { token });
  expect(stderr).toStartWith("Warning: ACLs may hide keys");
  expect(stderr).toContain("Not applied: create kv part/hidden: Permission denied");
  expect([exit, await api("GET kv/part/open?raw")]).toEqual([1, "old"]);
});

test("a restore that cannot prune hidden keys fails", async () => {
  const token = await field("PUT acl/token", "SecretID", { Policies: [{ Name: "part" }] });
  const snapshot = await save();
  await api("PUT kv/part/hidden-later", "new");
  const exitWith = async (flags: string) =>
    (await run(`snapshot restore -prefix=part/hidden- ${flags} S`, snapshot, { token })).exit;
  expect([await exitWith("-prune -yes"), await exitWith("-prune -dry-run"), await exitWith("-yes")]).toEqual([
    1, 0, 0,
  ]);
});

test("a write after the plan wins, and a restore that stops says how far it came", async () => {
  const entry = (Name: string, Protocol: string) =>
    api("PUT config", { Kind: "service-defaults", Name, Protocol });
  const writeAll = (value: string) =>
    Promise.all([
      api("PUT kv/race", value),
      entry("race", value),
      api("PUT acl/token/00000000-0000-0000-0000-000000000002", { Description: value }),
    ]);
  await Promise.all([writeAll("tcp"), entry("stop", "tcp")]);
  const snapshot = await save();
  await Promise.all([writeAll("http"), entry("stop", "http")]);
  const line = "snapshot restore -prefix=race -kind=service-defaults,acl-token -yes S";
  let writeCount = 0;
  const onWrite = async (): Promise<FakeReply | undefined> => {
    if ((writeCount += 1) === 1) await writeAll("grpc");
    return writeCount === 3 ? { status: 500, body: "No cluster leader" } : undefined;
  };
  const { exit, stderr } = await run(line, snapshot, { onWrite });
  expect(stderr.match(/modified after the plan/gu)).toHaveLength(3);
  expect(stderr).toContain(
    "The last request may have taken effect. Before it, applied 0 of 4 changes, 3 refused",
  );
  expect([exit, await api("GET kv/race?raw")]).toEqual([1, "grpc"]);
  expect((await run(line, snapshot)).stdout).toEndWith("Applied 4 changes.\n");
});

test("an object above a size limit is named, and the others are restored", async () => {
  const names = ["size-a", "size-b", "size-c"];
  for (const Name of names) await api("PUT config", { Kind: "service-resolver", Name });
  const snapshot = await save();
  for (const name of names) await api(`DELETE config/service-resolver/${name}`);

  // A server of this build stores no such object, so its snapshots have none.
  const refusal = sizeProblem({ subject: "a chain", max: 1, unit: "targets" }, 2) ?? "";
  const onWrite = async (body: string): Promise<FakeReply | undefined> =>
    /size-[ab]/u.test(body) ? { status: 400, body: refusal } : undefined;
  const { exit, stderr } = await run("snapshot restore -kind=service-resolver -yes S", snapshot, { onWrite });

  expect(stderr.trim().split("\n")).toEqual([
    `Not applied: create service-resolver size-a: ${refusal}`,
    `Not applied: create service-resolver size-b: ${refusal}`,
    "Incomplete: applied 1 of 3 changes, 2 refused. Run the command again to plan the rest.",
  ]);
  expect([exit, await field("GET config/service-resolver/size-c", "Name")]).toEqual([1, "size-c"]);
});

test("config entries are restored and pruned in an order that the servers accept", async () => {
  const entries = [
    { Kind: "service-defaults", Name: "web", Protocol: "http" },
    { Kind: "service-resolver", Name: "z", Subsets: { all: {} } },
    { Kind: "service-resolver", Name: "a", Redirect: { Service: "z", ServiceSubset: "all" } },
    { Kind: "service-router", Name: "web" },
  ];
  const empty = await save();
  for (const entry of entries) await api("PUT config", entry);
  await api("POST connect/intentions", { SourceName: "api", DestinationName: "db", Action: "allow" });
  const full = await save();
  for (const snapshot of [empty, full]) {
    expect((await run("snapshot restore -kind=config -prune -yes S", snapshot)).stdout).toEndWith(
      "Applied 5 changes.\n",
    );
    expect((await run("snapshot restore -kind=config -prune S", snapshot)).stdout).toEndWith(
      "Nothing was changed.\n",
    );
  }
});

test("a deleted policy returns with a new ID, and its roles and tokens regain it", async () => {
  const policy = await field("PUT acl/policy", "ID", { Name: "reader", Rules: 'operator = "read"' });
  await api("PUT acl/role", { Name: "readers", Policies: [{ ID: policy }] });
  const tokenSecret = await field("PUT acl/token", "SecretID", {
    AccessorID: accessor,
    Policies: [{ ID: policy }],
  });
  const query = await field("POST query", "ID", { Name: "nearest", Service: { Service: "web" } });
  const snapshot = await save();
  for (const path of [`acl/policy/${policy}`, `acl/token/${accessor}`, `query/${query}`])
    await api(`DELETE ${path}`);
  const unlinked = await run("snapshot restore -kind=acl-token S", snapshot);
  expect(unlinked.exit).toBe(1);
  expect(planOf(unlinked)).toEqual([
    `skip   acl-token ${accessor} (it needs the acl-policy reader: restore that kind too)`,
  ]);
  const line = "snapshot restore -kind=acl,prepared-query -prune -yes S";
  const restored = await run(line, snapshot);
  expect(restored.stdout).toEndWith("Applied 4 changes.\n");
  expect(restored.stdout).not.toContain(tokenSecret);
  expect(JSON.parse(await api(`GET acl/token/${accessor}`))).toMatchObject({
    SecretID: tokenSecret,
    Policies: [{ Name: "reader" }],
  });
  expect(JSON.parse(await api("GET acl/role/name/readers"))).toMatchObject({
    Policies: [{ Name: "reader" }],
  });
  expect((await run(line, snapshot)).stdout).toEndWith("Nothing was changed.\n");
});

test("a restore removes a name that a token got after the backup", async () => {
  const id = await field("PUT acl/token", "AccessorID", { Description: "unnamed" });
  const snapshot = await save();
  await api(`PUT acl/token/${id}`, { Name: "later", Description: "unnamed" });

  expect((await run("snapshot restore -kind=acl-token -yes S", snapshot)).exit).toBe(0);
  expect(JSON.parse(await api(`GET acl/token/${id}`))).not.toHaveProperty("Name");
});

test("a restore skips a deleted token that is about to expire, and restores the others", async () => {
  const [brief, lasting] = await Promise.all(
    ["90s", "1h"].map((ExpirationTTL) => field("PUT acl/token", "AccessorID", { ExpirationTTL })),
  );
  const snapshot = await save();
  for (const id of [brief, lasting]) await api(`DELETE acl/token/${id}`);
  const { exit, stdout } = await run("snapshot restore -kind=acl-token -yes S", snapshot);
  expect(stdout).toContain(`${brief} (it expires within two minutes)`);
  expect([exit, await field(`GET acl/token/${lasting}`, "AccessorID")]).toEqual([0, lasting ?? ""]);
});
