/** Restarts and stops a client agent with the signals and variables of the systemd unit. */
import { expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { LoopbackHost, type LaunchedAgent } from "../../tools/harness/launch.ts";
import { program } from "../../tools/harness/program.ts";

const unit = readFileSync(join(import.meta.dirname, "../../deploy/systemd/proconsul.service"), "utf8");
const env = Object.fromEntries(
  [...unit.matchAll(/^Environment=(PROCONSUL_\w+)=(.*)$/gmu)].map(([, name = "", value = ""]) => [
    name,
    value,
  ]),
);
/** Keeps a slow start on a busy host from counting as a failure. */
const patientGossip = '-hcl=gossip_lan { probe_interval = "1s" suspicion_mult = 60 }';
const script = "while [ -e hold ]; do touch running; sleep 0.1; done; echo ok";

test("a restart during a script check keeps services and locks; a new name and a stop leave", async () => {
  expect(unit).toContain("\nRestartKillSignal=SIGINT\n");
  expect(unit).toContain("\nKillMode=mixed\n");
  await using server = await LoopbackHost.reserve();
  await using client = await LoopbackHost.reserve();
  const path = (name: string): string => join(client.folder, name);
  const get = async (route: string): Promise<string> => (await fetch(`${server.url}/v1/${route}`)).text();
  const put = async (route: string, body: object): Promise<unknown> =>
    (await fetch(`${client.url}/v1/${route}`, { method: "PUT", body: JSON.stringify(body) })).json();
  const passesOn = (node: string): Promise<boolean> =>
    until(node, async () => (await get("health/service/web?passing")).includes(`"${node}"`));
  const configure = (name: string, tag: string): void =>
    writeFileSync(
      path("agent.json"),
      JSON.stringify({
        node_name: name,
        data_dir: "data",
        retry_join: [`127.0.0.1:${server.port("serf-lan")}`],
        enable_local_script_checks: true,
        service: { name: "web", tags: [tag], check: { args: ["sh", "-c", script], interval: "1s" } },
      }),
    );
  const start = (): LaunchedAgent =>
    client.launch([program, "agent", "-config-file=agent.json", ...client.flags], {
      cwd: client.folder,
      env,
    });

  await server
    .launch([program, "agent", "-dev", "-node=server", patientGossip, ...server.flags])
    .until("a leader", () => server.listsNode("server"));
  configure("first", "before");
  let agent = start();
  await passesOn("first");
  const { ID } = (await put("session/create", { ServiceChecks: [{ ID: "service:web" }] })) as { ID: string };
  expect(await put(`kv/lock?acquire=${ID}`, {})).toBe(true);
  const checks = await get("health/node/first?filter=CheckID==serfHealth");
  writeFileSync(path("hold"), "");
  await until("a running script", () => existsSync(path("running")));

  configure("first", "after");
  expect(await agent.end("SIGINT")).toBe(143);
  agent = start();
  await until("the first sync", async () => (await get("health/service/web?passing")).includes('"after"'));
  expect(await get("kv/lock")).toContain(ID);
  expect(await get("health/node/first?filter=CheckID==serfHealth")).toBe(checks);
  rmSync(path("hold"));

  configure("second", "after");
  expect(await agent.end("SIGINT")).toBe(0);
  agent = start();
  await passesOn("second");
  expect(await server.listsNode("first")).toBe(false);
  expect(await agent.end("SIGTERM")).toBe(0);
  await until("the deregistration", async () => !(await server.listsNode("second")));
}, 180_000);

test.skipIf(process.platform !== "linux").each([
  { by: "an older unit", variables: {}, signal: "SIGTERM" },
  { by: "this unit", variables: env, signal: "SIGINT" },
])("a restart sends $signal to a process that $by started", async ({ variables, signal }) => {
  const main = spawn("/bin/sh", ["-c", "echo; read line"], { env: variables });
  const ended = once(main, "exit");
  await once(main.stdout, "data");
  const stop = /^ExecStop=-\/bin\/sh -c '(.*)'$/mu.exec(unit)?.[1]?.replaceAll("$$", "$") ?? "";
  await once(spawn("/bin/sh", ["-c", stop], { env: { MAINPID: String(main.pid) } }), "exit");
  main.kill("SIGINT");
  expect(await ended).toEqual([null, signal]);
});

test("the unit gives the agent its own scheduler group", () => {
  expect(unit).toMatch(/^CPUWeight=\d+$/mu);
});
