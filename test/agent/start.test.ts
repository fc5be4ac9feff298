/** Agent startup from config files: a shared config and data directory, JSON logs and invalid files. */
import { afterAll, expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

const slowMs = 180_000;
const folder = mkdtempSync(join(tmpdir(), "start-"));

const portNames = ["server", "serf-lan", "serf-wan", "grpc"];
const firstPort = await freePortRun(portNames.length);
const ports = portNames.map((name, index) => `-${name}-port=${firstPort + index}`);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

interface Line {
  readonly "@level": string;
  readonly "@message": string;
  readonly error?: string;
}

/** Parses the complete lines of a JSON log. Any that is not JSON fails the test. */
function logOf(output: string): readonly Line[] {
  return output
    .split("\n")
    .slice(0, -1)
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as Line);
}

test(
  "one directory can hold config and data, and a failed reload logs the reason",
  async () => {
    const file = join(folder, "agent.json");
    const service = { name: "web", port: 80 };
    const good = { log_json: true, service };
    writeFileSync(file, JSON.stringify(good));
    const start = () => startAgent(undefined, { dataDir: folder, extra: [`-config-dir=${folder}`] });
    {
      await using first = await start();
      await first.end("SIGTERM");
    }
    await using agent = await start();
    await until("the agent reports its start", () => agent.output().includes("agent running"));
    expect(logOf(agent.output()).map((line) => line["@message"])).toContain("Consul agent running!");

    const refusals = [
      [{ ...good, service: { id: "x" } }, 'Failed to register service "": Service name missing'],
      [{ ...good, acl: { default_policy: "perhaps" } }, "perhaps"],
    ] as const;
    for (const [content, reason] of refusals) {
      writeFileSync(file, JSON.stringify(content));
      const response = await fetch(`${agent.httpUrl}/v1/agent/reload`, { method: "PUT" });
      expect([response.status, await response.text()]).toEqual([500, expect.stringContaining(reason)]);

      const isFailure = (line: Line): boolean =>
        line["@message"] === "Reload config failed" && line.error?.includes(reason) === true;
      const logged = await until("the log has the reason", () => logOf(agent.output()).find(isFailure));
      expect(logged["@level"]).toBe("error");
    }
    const services = await (await fetch(`${agent.httpUrl}/v1/agent/services`)).json();
    expect(services).toMatchObject({ web: { Port: 80 } });
  },
  slowMs,
);

test(
  "in a shared config and data directory, only config changes trigger auto-reload",
  async () => {
    const both = join(folder, "both");
    mkdirSync(both);
    const write = (name: string) =>
      writeFileSync(
        join(both, "agent.json"),
        JSON.stringify({ auto_reload_config: true, service: { name } }),
      );
    write("one");
    await using agent = await startAgent(undefined, { dataDir: both, extra: [`-config-dir=${both}`] });
    const url = `${agent.httpUrl}/v1/agent/services`;
    const body = JSON.stringify({ Name: "other" });
    await fetch(`${agent.httpUrl}/v1/agent/service/register`, { method: "PUT", body });
    writeFileSync(join(both, "server_metadata.json"), "{}");
    // The reload caused by this write must be the first one.
    write("two");
    while (!(await (await fetch(url)).text()).includes('"two"'))
      await new Promise((tick) => setTimeout(tick, 50));
    expect(agent.output().match(/auto-reload: configuration files have changed/g)).toHaveLength(1);
  },
  slowMs,
);

test("a startup error is written to the log file", () => {
  const log = join(folder, "agent.log");
  const [check, flags] = ['check { name = "x", ttl = "1s", service_id = "nope" }', `-log-file=${log}`];
  const args = ["agent", "-dev", "-bind=127.0.0.1", "-http-port=-1", "-dns-port=-1", flags, `-hcl=${check}`];
  const { status, stderr } = spawnSync(program, [...args, ...ports], { encoding: "utf8" });
  const reason = "Failed to register check 'x': ServiceID \"nope\" does not exist";
  expect([status, stderr]).toEqual([1, `==> Error starting agent: ${reason}\n`]);
  expect(readFileSync(log, "utf8")).toContain(`agent: Error starting agent: error=${JSON.stringify(reason)}`);
});

test("a mistyped flag gives a one-line error", () => {
  const { status, stdout, stderr } = spawnSync(program, ["agent", "-bootstrap-expct=3"], {
    encoding: "utf8",
  });
  const line = "flag provided but not defined: -bootstrap-expct; did you mean -bootstrap-expect?\n";
  expect([status, stdout, stderr]).toEqual([1, "", line]);
});

test("a missing data directory gets a remedy", () => {
  const { stderr } = spawnSync(program, ["agent"], { encoding: "utf8" });
  expect(stderr).toMatch(/^==> data_dir cannot be empty\nPass -data-dir.* -dev .*\n$/u);
});
