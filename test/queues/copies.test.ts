/** Exports and partial restores of queues, against a real agent. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../../tools/harness/cluster.ts";
import { program } from "../../tools/harness/program.ts";
import { sharedAgent } from "../support/shared-agent.ts";
import { startTestProxy } from "../support/test-proxy.ts";

const slowMs = 120_000;
const folder = mkdtempSync(join(tmpdir(), "queue-copies-"));
const snapshot = join(folder, "state.snap");
let address = "";
let saved: unknown;

const run = (argv: readonly string[], url = address) => runCommand(program, argv, { CONSUL_HTTP_ADDR: url });
const api = async (method: string, path: string, body = "{}") =>
  JSON.parse(await (await fetch(`${address}/v1/${path}`, method === "GET" ? {} : { method, body })).text());
const counts = async () => (await api("GET", "queue/status/copied/"))[0];
const deleteAll = () => api("DELETE", "kv/copied/?recurse");

async function withheld(): Promise<unknown> {
  const entries: { Item: { State: string } }[] = await api("GET", "kv/copied/?recurse&items");
  return entries.map(({ Item }) => Item).filter(({ State }) => State === "dead" || State === "delayed");
}

/** Acts as Consul, which lacks the verb `restore`. */
function startConsulProxy() {
  const proxy = startTestProxy(address);
  proxy.answer = ({ pathname }) =>
    pathname === "/v1/status/queue-restore" ? new Response("", { status: 404 }) : undefined;
  return proxy;
}

beforeAll(async () => {
  address = (await sharedAgent()).httpUrl;
  await api("PUT", "catalog/register", JSON.stringify({ Node: "copier", Address: "127.0.0.1" }));
  const { ID } = await api("PUT", "session/create", JSON.stringify({ Node: "copier", NodeChecks: [] }));
  await api("PUT", "kv-history/rule", JSON.stringify({ Prefix: "copied/" }));
  await api("PUT", "queue/settings/copied/?max-attempts=1");
  for (const query of ["", "", "&delay=720h&ttl=900h"]) await api("PUT", `kv/copied/?sequence${query}`);
  const [{ Key }] = await api("PUT", `queue/claim/copied/?session=${ID}`);
  await api("PUT", `queue/release/${Key}?session=${ID}&reason=broken`);
  await api("PUT", `queue/claim/copied/?session=${ID}`);
  saved = await withheld();
  await Bun.write(snapshot, await (await fetch(`${address}/v1/snapshot`)).arrayBuffer());
}, slowMs);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test(
  "an export keeps the states, and an import into Consul needs -as-ready",
  async () => {
    await using consul = startConsulProxy();
    const { stdout: file } = await run(["kv", "export", "copied/"]);
    await deleteAll();
    const refused = await run(["kv", "import", file], consul.url);
    expect(refused.stderr).toContain("1 delayed item and 1 dead letter, so nothing was imported");
    expect(await counts()).toMatchObject({ Ready: 0, Delayed: 0, Dead: 0 });
    await run(["kv", "import", file]);
    expect(await counts()).toMatchObject({ Ready: 1, Claimed: 0, Delayed: 1, Dead: 1 });
    expect(await withheld()).toEqual(saved);
    await deleteAll();
    await run(["kv", "import", "-as-ready", file], consul.url);
    expect(await counts()).toMatchObject({ Ready: 3 });
  },
  slowMs,
);

test(
  "a partial restore keeps the states or counts the skipped items, and the history keeps them",
  async () => {
    await using consul = startConsulProxy();
    const restore = ["snapshot", "restore", "-prefix=copied/", "-yes", snapshot];
    await deleteAll();
    expect(await run(restore, consul.url)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("Skipping 1 delayed item and 1 dead letter"),
    });
    expect(await counts()).toMatchObject({ Ready: 1, Delayed: 0, Dead: 0 });
    expect((await run(restore)).stdout).toContain("(dead letter)");
    expect(await withheld()).toEqual(saved);
    await api("PUT", "queue/retry/copied/?recurse");
    expect((await run(restore)).stdout).toContain("0 to create, 1 to update");
    expect(await withheld()).toEqual(saved);
    await deleteAll();
    expect((await run(["kv", "revert", "-deleted", "copied/"])).stderr).toBe("");
    expect(await withheld()).toEqual(saved);
  },
  slowMs,
);
