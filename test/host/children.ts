/** Rows on child processes. */
import { expect } from "bun:test";
import { basename } from "node:path";
import { readProcess } from "../../src/runtime/process/process-table.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { program } from "../../tools/harness/program.ts";
import { happens, isRunning, type Row, type Scene } from "./scene.ts";

/** The ways in which a job starts its processes. Each ends in a command that takes the way's name. */
const ways = {
  background: "./part background &",
  daemon: "(setsid ./part daemon &)",
  withoutEnvironment: '(env -i HOST_TEST_SCENE="$PWD" ./part withoutEnvironment &)',
  foreground: "./part foreground | cat",
};
const all = Object.keys(ways);
/** An agent signals only the process group of a job. */
const outsideGroup = ["daemon"];

/** Writes a job that reports success when it is terminated. Returns its command line. */
function writeJob(scene: Scene): string {
  scene.write("part", "#!/bin/sh\nprintf $$ >$1; exec sleep 600\n");
  const head = `#!/bin/sh\nulimit -c 0; export HOST_TEST_SCENE='${scene.folder}'; cd "$HOST_TEST_SCENE"; trap 'exit 0' TERM`;
  scene.write("job", `${head}\n${Object.values(ways).join("\n")}\n`);
  return `${scene.path("job")}; true`;
}

function jobRuns(scene: Scene): Promise<unknown> {
  return until("the job runs", () => all.every((name) => scene.read(name) !== ""));
}

function survivors(scene: Scene): readonly string[] {
  return all.filter((name) => isRunning(scene.read(name)));
}

/** Waits until only the `spared` processes may be left. */
async function lastSurvivors(scene: Scene, spared: readonly string[] = []): Promise<readonly string[]> {
  await happens(() => survivors(scene).every((name) => spared.includes(name)));
  return survivors(scene);
}

function interrupted(
  signal: NodeJS.Signals,
  words: readonly string[],
  exits: { ours: number | NodeJS.Signals; consul: unknown },
): Row {
  return {
    name: `${signal} ends the whole job of ${words[0]}, which ends with ${exits.ours}`,
    observe: async (scene) => {
      const command = scene.start(program, ...words, writeJob(scene));
      await jobRuns(scene);
      return { exit: await command.end(signal), left: survivors(scene) };
    },
    want: { exit: exits.ours, left: [] },
    consul: { exit: exits.consul, left: all },
  };
}

/** In Consul, the signal races with the exit of the child. */
const eitherCode: unknown = expect.any(Number);

export const childRows: readonly Row[] = [
  interrupted("SIGTERM", ["lock", "-child-exit-code", "term"], { ours: "SIGTERM", consul: eitherCode }),
  interrupted("SIGHUP", ["lock", "-child-exit-code", "hup"], { ours: "SIGHUP", consul: "SIGHUP" }),
  interrupted("SIGQUIT", ["lock", "-child-exit-code", "quit"], { ours: 2, consul: 2 }),
  interrupted("SIGTERM", ["watch", "-type=nodes"], { ours: 1, consul: eitherCode }),
  interrupted("SIGHUP", ["watch", "-type=nodes"], { ours: 1, consul: "SIGHUP" }),
  {
    name: "after SIGTERM, a job below /bin/sh that exits with 0 gives 0",
    observe: async (scene) => {
      scene.write("job", "#!/bin/sh\ntrap 'exit 0' TERM; echo runs; sleep 600 & wait\n");
      const command = scene.start("env", "SHELL=/bin/sh", program, "lock", "graceful", "./job");
      await command.prints("runs");
      return command.end("SIGTERM");
    },
    want: 0,
    consul: undefined,
  },
  {
    name: "a lost lock ends the whole job",
    observe: async (scene) => {
      const command = scene.start(program, "lock", "-child-exit-code", "lost", writeJob(scene));
      await jobRuns(scene);
      await fetch(`${scene.url}/v1/kv/lost/.lock`, { method: "DELETE" });
      return { exit: await command.exit, left: survivors(scene) };
    },
    want: { exit: 2, left: [] },
    consul: { exit: 0, left: all },
  },
  {
    name: "lock holds its key while a descendant cleans up, and then frees it",
    observe: async (scene) => {
      const read = `'${program}' kv get -detailed cleanup/.lock >seen; exit`;
      scene.write("job", `#!/bin/sh\nsleep 600 & trap "${read}" TERM; echo runs; wait\n`);
      const command = scene.start(program, "lock", "cleanup", "./job; true");
      await command.prints("runs");
      await command.end("SIGTERM");
      const { status } = await fetch(`${scene.url}/v1/kv/cleanup/.lock`);
      return { wasHeld: /^Session +\w/mu.test(scene.read("seen")), status };
    },
    want: { wasHeld: true, status: 404 },
    consul: { wasHeld: false, status: 404 },
  },
  {
    name: "a command under lock that exits by itself may leave a daemon running",
    observe: async (scene) => {
      const exit = await scene.start(program, "lock", "daemon", "sleep 600 & printf $! >daemon").exit;
      return { exit, runs: isRunning(scene.read("daemon")) };
    },
    want: { exit: 0, runs: true },
  },
  {
    name: "the orphans of a handler do not stay zombies of watch",
    observe: async (scene) => {
      const command = scene.start(
        program,
        "watch",
        "-type=nodes",
        "sleep 0.2 & printf $! >orphan; echo runs",
      );
      await command.prints("runs");
      return happens(
        () =>
          readProcess(scene.read("orphan"))?.parentPid !== command.child.pid &&
          !isRunning(scene.read("orphan")),
      );
    },
    want: true,
  },
  {
    name: "an interactive command under lock keeps its terminal, and Ctrl-C ends the whole job",
    needs: "terminal",
    observe: async (scene) => {
      const line = `read a; read b </dev/tty; echo got $a $b; ${writeJob(scene)}`;
      const terminal = scene.start(
        "script",
        "-qec",
        `exec '${program}' lock -pass-stdin tty '${line}'`,
        "/dev/null",
      );
      terminal.child.stdin?.write("one\ntwo\n");
      await terminal.prints("got one two");
      await jobRuns(scene);
      terminal.child.stdin?.write("\x03");
      return lastSurvivors(scene);
    },
    want: [],
    consul: ["daemon"],
  },
  {
    name: "under nohup, lock and its command survive a hangup of their process group",
    observe: async (scene) => {
      const command = scene.start(
        "nohup",
        program,
        "lock",
        "-pass-stdin",
        "-child-exit-code",
        "nohup",
        "echo runs; read a",
      );
      await command.prints("runs");
      await scene.start("sh", "-c", `kill -HUP -${command.child.pid}`).exit;
      command.child.stdin?.end("\n");
      return command.exit;
    },
    want: 0,
  },
  {
    name: "SIGTERM ends the whole job of queue run",
    observe: async (scene) => {
      await scene.start(program, "queue", "push", "work", "item").exit;
      const command = scene.start(program, "queue", "run", "work", writeJob(scene));
      await jobRuns(scene);
      return { exit: await command.end("SIGTERM"), left: survivors(scene) };
    },
    want: { exit: 1, left: [] },
    consul: undefined,
  },
  {
    name: "an interrupted exec ends the job's process group on the node",
    observe: async (scene) => {
      const command = scene.start(program, "exec", writeJob(scene));
      await jobRuns(scene);
      return { exit: await command.end("SIGINT"), left: await lastSurvivors(scene, outsideGroup) };
    },
    want: { exit: 1, left: outsideGroup },
    consul: { exit: 1, left: all },
  },
  {
    name: "the timeout of a script check ends its process group",
    observe: async (scene) => {
      const Name = basename(scene.folder);
      const Args = ["sh", "-c", `[ -s ${scene.path("foreground")} ] || ${writeJob(scene)}`];
      const body = JSON.stringify({ Name, Args, Interval: "1s", Timeout: "1s" });
      await fetch(`${scene.url}/v1/agent/check/register`, { method: "PUT", body });
      await jobRuns(scene);
      return lastSurvivors(scene, outsideGroup);
    },
    want: outsideGroup,
  },
  ...["check", "watch", "exec"].map((kind): Row => ({
    name: `an agent that stops ends the process group of its ${kind}`,
    observe: async (scene) => {
      const line = writeJob(scene);
      const args = ["sh", "-c", line];
      const agent = await scene.agent({
        enable_local_script_checks: true,
        disable_remote_exec: false,
        checks: kind === "check" ? [{ name: "job", args, interval: "1s", timeout: "10m" }] : [],
        watches: kind === "watch" ? [{ type: "nodes", args }] : [],
      });
      if (kind === "exec") scene.start(program, "exec", `-http-addr=${agent.url}`, line);
      await jobRuns(scene);
      await agent.end("SIGTERM");
      return lastSurvivors(scene, outsideGroup);
    },
    want: outsideGroup,
    consul: all,
  })),
];
