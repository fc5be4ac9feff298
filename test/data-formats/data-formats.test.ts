/**
 * Data from earlier releases must load completely: a data directory after `kill -9`, and a user snapshot.
 *
 * docs/internals/data-directory.md lists the formats. `format-N-folder.tgz` and `format-N.snap` hold the same state,
 * except that keys `old/21` to `old/25` are only in the data directory. From format 3 on, the key `versioned`
 * has a history, and the check `db` has changed its status. In format 5, the service `web` is only in the registration
 * journal, and in format 6 only in the padding of the Raft journal. Their snapshots are those of format 4.
 * Format 7 is the directory of format 6 after a start and a write. Format 8 adds a counter in a namespace.
 * Format 9 adds a write with an idempotency key, and format 10 a queue whose first item was released once.
 * Format 11 adds queue settings, a delayed item and a dead letter. Its index is raised to about
 * 10^12, and its term to 167. Format 12 adds a snapshot with checksums, and a key before and after it.
 * Format 13 adds two claimed items of `saved/`. The first was overwritten, and the session of the second has ended.
 * Format 14 adds three items of `next/`: one was acknowledged with a receipt, and one is claimed after a stall.
 * Format 15 adds a weight override of `db`, and format 16 an invitation, which has expired, and a key after it.
 * Format 17, from 1.0.0-rc.4, adds a cluster ID, and a key with two versions.
 */
import { afterAll, expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dataFormat } from "../../src/runtime/data/data-format.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";

const stored = import.meta.dirname;
const folder = mkdtempSync(join(tmpdir(), "formats-"));
const slowMs = 180_000;

afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function read(agent: AgentProcess, path: string): Promise<unknown> {
  const response = await fetch(`${agent.httpUrl}${path}`);
  expect(response.status).toBe(200);
  return response.json();
}

/** Returns the state that does not depend on the queried agent. */
async function contentsOf(agent: AgentProcess): Promise<Readonly<Record<string, unknown>>> {
  const entries = (await read(agent, "/v1/kv/old/?recurse")) as {
    readonly Key: string;
    readonly Value: string;
    readonly Flags: number;
    readonly Session?: string;
  }[];
  const sessions = (await read(agent, "/v1/session/list")) as {
    readonly ID: string;
    readonly Name: string;
  }[];
  const [query] = (await read(agent, "/v1/query")) as { readonly Name: string }[];
  const [db] = (await read(agent, "/v1/catalog/service/db")) as { readonly Node: string }[];
  const [web] = (await read(agent, "/v1/catalog/service/web")) as {
    readonly ServiceMeta: object;
    readonly ServiceTags: readonly string[];
  }[];
  return {
    keys: Object.fromEntries(
      entries.map(({ Key, Value }) => [Key.slice("old/".length), Buffer.from(Value, "base64").toString()]),
    ),
    flags: entries.find(({ Key }) => Key === "old/umlaut")?.Flags,
    holder: sessions.find(({ ID }) => ID === entries.find(({ Key }) => Key === "old/lock")?.Session)?.Name,
    query: query?.Name,
    outside: db?.Node,
    meta: web?.ServiceMeta,
    tags: web?.ServiceTags,
  };
}

function expected(lastKey: number): Readonly<Record<string, unknown>> {
  const keys: Record<string, string> = { umlaut: "größe", lock: "held" };
  // Key 20 was deleted.
  for (let key = 1; key <= lastKey; key += 1) if (key !== 20) keys[key] = `value ${key}`;
  return { keys, flags: 42, holder: "lock", query: "q", outside: "outside", meta: { a: "b" }, tags: ["v1"] };
}

/** Starts a server on a copy of an archived data directory. */
function startOn(archive: string): Promise<AgentProcess> {
  const copy = mkdtempSync(join(folder, "copy-"));
  execFileSync("tar", ["-xzf", join(stored, archive), "-C", copy]);
  return startAgent(undefined, { dataDir: join(copy, "data") });
}

/** Checks that the key history is kept, and that the health history continues, or begins before format 4. */
async function expectHistories(agent: AgentProcess, format: number): Promise<void> {
  const versions = await read(agent, "/v1/kv/versioned?versions&values");
  expect(versions).toMatchObject([{ Value: btoa("second") }, { Value: btoa("first") }]);
  const history = "/v1/health/history?node=outside";
  await until(
    "the health history",
    async () => (await fetch(agent.httpUrl + history)).headers.get("x-proconsul-history") === "on",
  );
  const Check = { CheckID: "db", ServiceID: "db", Status: "critical" };
  const body = JSON.stringify({ Node: "outside", SkipNodeUpdate: true, Check });
  await fetch(`${agent.httpUrl}/v1/catalog/register`, { method: "PUT", body });
  const earlier = format >= 4 ? [{ From: "passing", To: "warning" }] : [];
  expect(await read(agent, history)).toMatchObject([{ From: "warning", To: "critical" }, ...earlier]);
}

async function expectQueues(agent: AgentProcess): Promise<void> {
  const [later] = (await read(agent, "/v1/queue/status/later/")) as [{ Ready: number; Delayed: number }];
  expect(later).toMatchObject({ Settings: { MaxAttempts: 5, Backoff: "2s" } });
  expect(later.Ready + later.Delayed).toBe(1);
  // The delay has the maximum length, a year.
  if (Date.now() < Date.UTC(2027, 11, 29)) expect(later.Delayed).toBe(1);
  expect(await read(agent, "/v1/queue/dead/mail/")).toMatchObject([
    { Value: btoa("bounce"), Attempts: 1, Reason: "refused" },
  ]);
}

/** Repeats the stored acknowledgement with `?next`, and continues from the stored claim. */
async function expectAdvance(agent: AgentProcess): Promise<void> {
  const [{ Key, Session }] = (await read(agent, "/v1/kv/next/?recurse")) as [
    { Key: string; Session: string },
  ];
  const advance = async (key: string): Promise<unknown> => {
    const path = `/v1/queue/ack/${key}?session=${Session}&idempotency-key=${key}&next`;
    return (await fetch(agent.httpUrl + path, { method: "PUT" })).json();
  };
  const acknowledged = (await read(agent, "/v1/kv/acknowledged?raw")) as string;
  expect(await advance(acknowledged)).toMatchObject({
    Acknowledged: true,
    Next: { Key, Stalls: 1, MaxStalls: 3 },
  });
  expect(await advance(Key)).toMatchObject({ Acknowledged: true, Next: { Value: btoa("third") } });
}

/** Acquires and releases a lock, and returns its fencing token. */
async function nextToken({ httpUrl }: AgentProcess): Promise<number> {
  const put = (path: string, body = ""): Promise<Response> => fetch(httpUrl + path, { method: "PUT", body });
  const { ID } = (await (await put("/v1/session/create", '{"NodeChecks":[]}')).json()) as { ID: string };
  const acquired = await put(`/v1/kv/fence?acquire=${ID}`);
  expect(await acquired.json()).toBe(true);
  await put(`/v1/kv/fence?release=${ID}`);
  return Number(acquired.headers.get("x-proconsul-index"));
}

test.each(Array.from({ length: dataFormat }, (_, at) => at + 1))(
  "opens a format %d data directory, and begins the key history with its values",
  async (format) => {
    await using agent = await startOn(`format-${format}-folder.tgz`);
    expect(await contentsOf(agent)).toEqual(expected(25));
    if (format >= 2) expect(await read(agent, "/v1/agent/service/web")).toMatchObject({ Tags: ["v1"] });
    if (format >= 8) expect(await read(agent, "/v1/kv/count?raw&ns=team")).toBe(5);
    if (format >= 10) {
      expect(await read(agent, "/v1/queue/status/jobs/")).toMatchObject([{ Ready: 2, Claimed: 0 }]);
      expect(await read(agent, "/v1/kv/jobs/?recurse")).toMatchObject([{ LockIndex: 1 }, { LockIndex: 0 }]);
    }
    if (format >= 11) await expectQueues(agent);
    if (format >= 12) expect(await read(agent, "/v1/kv/checked/?keys")).toEqual(["checked/a", "checked/b"]);
    if (format >= 13)
      expect(await read(agent, "/v1/kv/saved/?recurse")).toMatchObject([
        { LockIndex: 0, Value: btoa("progress"), Session: expect.any(String) },
        { LockIndex: 1 },
      ]);
    if (format >= 14) await expectAdvance(agent);
    if (format >= 15) expect(await read(agent, "/v1/overrides")).toMatchObject([{ Weight: { Value: 7 } }]);
    if (format >= 16) expect(await read(agent, "/v1/kv/invited?raw")).toBe(true);
    const diagnosis = JSON.stringify(await read(agent, "/v1/agent/diagnose"));
    expect(diagnosis).toMatch(format >= 17 ? '"ClusterID":"b9aa0b0b95450797"' : /"ClusterID":"[\da-f]{16}"/u);
    if (format >= 17) {
      const values = await read(agent, "/v1/kv/identified?versions&values");
      expect(values).toMatchObject([{ Value: btoa("2") }, { Value: btoa("1") }]);
    }
    await fetch(`${agent.httpUrl}/v1/kv-history/rule`, { method: "PUT", body: '{"Prefix":"old/"}' });
    await fetch(`${agent.httpUrl}/v1/kv/old/21`, { method: "PUT", body: "new" });
    const versions = await read(agent, "/v1/kv/old/21?versions&values");
    expect(versions).toMatchObject([{ Value: btoa("new") }, { Value: btoa("value 21") }]);
    if (format >= 3) await expectHistories(agent, format);
  },
  slowMs,
);

test(
  "continues the raised index and term of format 11, also after a restore and a rebuild",
  async () => {
    const nodeId = execFileSync("tar", ["-xzOf", join(stored, "format-11-folder.tgz"), "data/node-id"]);
    await using agent = await startOn("format-11-folder.tgz");
    await using rebuilt = await startAgent(undefined, { extra: [`-node-id=${String(nodeId).trim()}`] });
    const { Stats } = (await read(agent, "/v1/agent/self")) as { Stats: { raft: { term: string } } };
    expect(Number(Stats.raft.term)).toBeGreaterThan(167);
    const tokens = [944_884_376_917, await nextToken(agent)];
    const body = await (await fetch(`${agent.httpUrl}/v1/snapshot`)).bytes();
    tokens.push(await nextToken(agent));
    for (const one of [agent, rebuilt]) {
      expect((await fetch(`${one.httpUrl}/v1/snapshot`, { method: "PUT", body })).status).toBe(200);
      tokens.push(await nextToken(one));
    }
    const rises = tokens.slice(1).map((token, at) => token - (tokens[at] ?? 0));
    expect(Math.min(...rises)).toBeGreaterThan(0);
    expect(rises.map((rise) => Math.round(rise / 100_000_000))).toEqual([0, 0, 0, 1]);
    await expectQueues(rebuilt);
    const skipped = await fetch(`${rebuilt.httpUrl}/v1/kv/old/1?index=${tokens[2]}&wait=10m`);
    expect(Number(skipped.headers.get("x-consul-index"))).toBeLessThan(100);
  },
  slowMs,
);

test(
  "keeps the rows of a format 1 log that format 2 merges or rejects, and a deeply nested one",
  async () => {
    await using agent = await startOn("format-1-odd-folder.tgz");
    const { Services } = (await read(agent, "/v1/catalog/node/outside")) as { readonly Services: object };
    expect(Object.keys(Services).sort()).toEqual(["A", "a", "p"]);
    expect(JSON.stringify(Services)).toContain(`${'{"a":'.repeat(70)}1`);
    expect(await read(agent, "/v1/health/node/outside")).toMatchObject([{ CheckID: "" }]);
  },
  slowMs,
);

test.each([1, 2, 3, 4])(
  "restores a format %d snapshot",
  async (format) => {
    // With another ID, the agent would replace the snapshot's node of its name, and end that node's sessions.
    const nodeId = execFileSync("tar", [
      "-xzOf",
      join(stored, `format-${format}-folder.tgz`),
      "data/node-id",
    ]);
    await using agent = await startAgent(undefined, { extra: [`-node-id=${String(nodeId).trim()}`] });
    const body = readFileSync(join(stored, `format-${format}.snap`));
    const restored = async (): Promise<unknown> => {
      const response = await fetch(`${agent.httpUrl}/v1/snapshot`, { method: "PUT", body });
      expect(response.status).toBe(200);
      return contentsOf(agent);
    };
    let contents = await restored();
    // A new agent's first full syncs remove the services that it lacks. One may follow the restore.
    for (let more = 0; more < 20 && !Bun.deepEquals(contents, expected(20)); more += 1) {
      contents = await restored();
    }
    expect(contents).toEqual(expected(20));
    if (format >= 3) await expectHistories(agent, format);
  },
  slowMs,
);
