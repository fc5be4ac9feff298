/** A real server warns of keys that a stored value overrides, and keeps that value. */
import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";
import { eventually } from "../../tools/harness/programs.ts";

const folder = mkdtempSync(join(tmpdir(), "stored-settings-"));
const file = join(folder, "agent.json");
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const gossipKey = (version: number): string => Buffer.alloc(32, version).toString("base64");

function configure(version: number): void {
  const intentions = { kind: "service-intentions", name: "db", sources: [{ name: "web", action: "allow" }] };
  const defaults = { kind: "proxy-defaults", name: "global", config: { protocol: "http", version } };
  const settings = {
    performance: { raft_multiplier: 1 },
    encrypt: gossipKey(version),
    autopilot: { min_quorum: version },
    connect: { ca_config: { leaf_cert_ttl: `${version}h` } },
    config_entries: { bootstrap: [intentions, defaults] },
    acl: { enabled: true, enable_token_persistence: true, tokens: { dns: `secret-${version}` } },
  };
  writeFileSync(file, JSON.stringify(settings));
}

const warnedKeys = (agent: AgentProcess): string[] =>
  [...agent.output().matchAll(/The value of '([^']+)'/gu)].map(([, path]) => path ?? "").toSorted();

test("a reload and a start name each overridden key once", async () => {
  const keys = [
    "acl.tokens.dns",
    "autopilot.min_quorum",
    "config_entries.bootstrap",
    "connect.ca_config",
    "encrypt",
  ];
  const start = () =>
    startAgent([program], { dataDir: join(folder, "data"), extra: [`-config-file=${file}`] });
  const expectWarnings = async (agent: AgentProcess): Promise<void> => {
    await eventually(
      async () => warnedKeys(agent),
      (found) => found.length >= keys.length,
    );
    expect(warnedKeys(agent)).toEqual(keys);
    for (const text of ["when the agent is restarted", "secret-", gossipKey(1), gossipKey(2)]) {
      expect(agent.output()).not.toContain(text);
    }
    const stored = await fetch(`${agent.httpUrl}/v1/operator/autopilot/configuration`);
    expect(await stored.json()).toMatchObject({ MinQuorum: 1 });
  };

  configure(1);
  await using first = await start();
  const put = (path: string, body = "") =>
    fetch(`${first.httpUrl}/v1/agent/${path}`, { method: "PUT", body });
  await eventually(
    async () => first.output(),
    (output) => output.includes("initialized primary datacenter CA"),
  );
  await put("token/dns", JSON.stringify({ Token: "secret-1" }));
  await put("reload");
  expect(warnedKeys(first)).toEqual([]);

  configure(2);
  await put("reload");
  await put("reload");
  await expectWarnings(first);
  await first.end("SIGTERM");

  await using second = await start();
  await expectWarnings(second);
}, 120_000);
