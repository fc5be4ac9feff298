/** Rows on signals, the PID file and systemd's notifications. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { program } from "../../tools/harness/program.ts";
import { happens, isConsul, isRunning, type Row, type Running, type Scene } from "./scene.ts";

/** Sends the signals that a Go program survives. */
async function sendHarmless(scene: Scene, { child }: Running): Promise<void> {
  const names = "USR1 USR2 PIPE ALRM CHLD CONT URG XCPU XFSZ VTALRM PROF WINCH IO PWR 35 50 64";
  await scene.start("sh", "-c", `for name in ${names}; do kill -$name ${child.pid}; done`).exit;
}

function stops(signal: NodeJS.Signals, config: object, exit: number): Row {
  return {
    name: `${signal} ends an agent that has ${JSON.stringify(config)} with ${exit}, and removes its PID file`,
    observe: async (scene) => {
      const agent = await scene.agent({ ...config, performance: { leave_drain_time: "1ms" } });
      return { exit: await agent.end(signal), hasPidFile: existsSync(scene.path("pid")) };
    },
    want: { exit, hasPidFile: false },
  };
}

function survives(ready: string, ...words: readonly string[]): Row {
  return {
    name: `${words.slice(0, 2).join(" ")} survives the signals that Go ignores, and SIGTERM ends it with 0`,
    observe: async (scene) => {
      const port = String(await freePortRun(1));
      const command = scene.start(program, ...words.map((word) => word.replace("PORT", port)));
      await until(
        ready,
        async () => (await fetch(`${scene.url}/v1/status/leader`)).ok && command.output().includes(ready),
        { explain: () => command.output() },
      );
      await sendHarmless(scene, command);
      return command.end("SIGTERM");
    },
    want: 0,
  };
}

export const signalRows: readonly Row[] = [
  {
    name: "an agent survives the signals that Go ignores, reloads at SIGHUP and prints its metrics at SIGUSR1",
    observe: async (scene) => {
      const agent = await scene.agent();
      await sendHarmless(scene, agent);
      scene.write("agent.json", scene.read("agent.json").replace("{", '{"service":{"name":"added"},'));
      agent.child.kill("SIGHUP");
      await agent.prints("service=added");
      const gauge = /^\[\d{4}-.*\]\[G\] 'consul\.\S+': \d+\.\d{3}$/mu;
      await until("metrics", () => agent.child.kill("SIGUSR1") && gauge.test(agent.output()));
      return agent.end("SIGTERM");
    },
    want: 1,
  },
  {
    name: "an agent handles signals from the moment that its PID file exists",
    observe: async (scene) => {
      const agent = await scene.launch({});
      while (scene.read("pid") === "" && agent.child.exitCode === null) await Bun.sleep(1);
      for (const name of ["SIGHUP", "SIGUSR1", "SIGUSR2"] as const) agent.child.kill(name);
      await agent.prints(isConsul ? "agent running" : "Configuration reloaded");
      return scene.read("pid") === String(agent.child.pid);
    },
    want: true,
  },
  {
    name: "SIGTERM during startup ends an agent, and removes its PID file",
    observe: async (scene) => {
      const agent = await scene.launch({});
      while (scene.read("pid") === "" && agent.child.exitCode === null) await Bun.sleep(1);
      return { exit: await agent.end("SIGTERM"), pid: scene.read("pid") };
    },
    want: { exit: 1, pid: "" },
    // Consul may lose the signal.
    consul: undefined,
  },
  stops("SIGINT", {}, 1),
  {
    name: "SIGTERM ends a server with PROCONSUL_STOP_EXIT_CODE",
    observe: async (scene) => (await scene.agent({}, ["PROCONSUL_STOP_EXIT_CODE=143"])).end("SIGTERM"),
    want: 143,
    consul: 1,
  },
  stops("SIGTERM", { leave_on_terminate: true }, 0),
  { ...stops("SIGQUIT", {}, 2), consul: { exit: 2, hasPidFile: true } },
  {
    name: "an agent replaces a stale PID file, and a second one that cannot start leaves it alone",
    observe: async (scene) => {
      scene.write("pid", "99999999");
      const agent = await scene.agent();
      const exit = await scene.start(program, "agent", "-dev", "-config-file=agent.json").exit;
      return { exit, isFirst: scene.read("pid") === String(agent.child.pid) };
    },
    want: { exit: 1, isFirst: true },
  },
  {
    name: "an agent whose output nobody reads keeps serving, and ends at SIGTERM",
    observe: async (scene) => {
      const agent = await scene.launch({}, ["sh", "-c", 'mkfifo out; exec "$@" 1<>out 2>&1', "sh"]);
      await until("the agent serves", () => agent.log("first"));
      const serves = await happens(async () => {
        for (let count = 0; count < 60; count += 1) await agent.log("k".repeat(4_000));
        return true;
      });
      agent.child.kill("SIGTERM");
      return { serves, ends: await happens(() => !isRunning(agent.child.pid ?? 0)) };
    },
    want: { serves: true, ends: true },
    consul: { serves: false, ends: false },
  },
  {
    name: "an agent outlives the reader of its output",
    observe: async (scene) => {
      const agent = await scene.agent();
      agent.child.stdout?.destroy();
      for (const word of ["one", "two", "three"]) await agent.log(word);
      return agent.end("SIGTERM");
    },
    want: 1,
  },
  ...[
    { what: "has nothing to join", retry_join: [], want: ["READY", "RELOADING", "READY", "STOPPING"] },
    { what: "cannot join", retry_join: ["CLOSED"], want: ["STOPPING"] },
  ].map(({ what, retry_join: joins, want }): Row => ({
    name: `an agent that ${what} tells systemd ${want.join(", ")} over a reload and a stop`,
    needs: "python",
    observe: async (scene) => {
      const systemd = scene.start("python3", join(import.meta.dirname, "receiver.py"), "notify", "DGRAM");
      await systemd.prints("listening");
      const closed = `127.0.0.1:${await freePortRun(1)}`;
      const agent = await scene.agent({ retry_join: joins.map(() => closed) }, [
        `NOTIFY_SOCKET=${scene.path("notify")}`,
      ]);
      await fetch(`${agent.url}/v1/agent/reload`, { method: "PUT" });
      await agent.end("SIGTERM");
      await happens(() => systemd.output().includes("STOPPING"));
      return [...(systemd.output().match(/^[A-Z]+(?==1$)/gmu) ?? [])];
    },
    want,
    consul: [],
  })),
  survives("[DEBUG]", "monitor", "-log-level=debug"),
  survives("consul", "watch", "-type=services", "cat"),
  survives("held", "lock", "survivor", "trap 'exit 0' TERM; echo held; sleep 600 & wait"),
  survives("Starting listener", "connect", "proxy", "-service=web", "-upstream=db:PORT"),
  { ...survives("[INFO]", "snapshot", "agent"), consul: undefined },
];
