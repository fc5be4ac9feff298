/**
 * Starts the executable with ignored or blocked signals. This folder has a file for each kind of state that a process
 * inherits. The results depend on the runtime, so the folder guards each upgrade of Bun.
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { createServer, type AddressInfo } from "node:net";
import { once } from "node:events";
import { until } from "../../src/runtime/testing/until.ts";
import { haveLinux } from "../../tools/harness/host-needs.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";
import { Scene, type RunningAgent } from "../host/scene.ts";

const slowMs = 120_000;
/** Options of GNU env. */
const careless = ["--ignore-signal=CHLD,TERM", "--block-signal"];

describe.if(haveLinux() && haveProgram("env", [...careless, "true"]))(
  "with ignored and blocked signals",
  () => {
    let shared: Scene;
    let agent: RunningAgent;

    beforeAll(async () => {
      shared = new Scene("");
      const checks = [0, 1].map((code) => ({
        name: `exit${code}`,
        args: ["sh", "-c", `exit ${code}`],
        interval: "1s",
      }));
      agent = await shared.agent({ enable_local_script_checks: true, checks }, careless);
    }, slowMs);
    afterAll(() => shared[Symbol.dispose]());

    async function read<Body>(path: string): Promise<Body> {
      return (await (await fetch(`${agent.url}/v1/${path}`)).json()) as Body;
    }

    test(
      "script checks report their exit codes",
      async () => {
        const states = async (): Promise<string[]> =>
          Object.values(await read<Record<string, { Status: string }>>("agent/checks")).map(
            (one) => one.Status,
          );
        await until("both scripts have run", async () => !(await states()).includes("critical"));
        expect(await states()).toEqual(["passing", "warning"]);
      },
      slowMs,
    );

    test(
      "lock passes on its job's exit code, and the job inherits no blocked signal",
      async () => {
        using scene = new Scene(agent.url);
        const job = ["awk", "/^SigBlk/ { print $2; exit 7 }", "/proc/self/status"];
        const lock = scene.start(
          "env",
          ...careless,
          program,
          "lock",
          "-child-exit-code",
          "-shell=false",
          "a",
          ...job,
        );
        await lock.prints("0000000000000000\n");
        expect(await lock.exit).toBe(2);
        expect(await read("session/list")).toEqual([]);
      },
      slowMs,
    );

    test(
      "SIGTERM stops lock and its job",
      async () => {
        using scene = new Scene(agent.url);
        const job = "trap 'echo stopped; exit 0' TERM; echo held; while :; do sleep 0.1; done";
        const lock = scene.start("env", ...careless, program, "lock", "b", job);
        await lock.prints("held");
        expect(await lock.end("SIGTERM")).toBe(0);
        await lock.prints("stopped");
      },
      slowMs,
    );

    test(
      "lock releases its lock and ends by the SIGTERM of which its job died",
      async () => {
        using scene = new Scene(agent.url);
        const lock = scene.start("env", ...careless, program, "lock", "d", "echo held && sleep 600 && true");
        await lock.prints("held");
        expect(await lock.end("SIGTERM")).toBe("SIGTERM");
        expect(await read("session/list")).toEqual([]);
      },
      slowMs,
    );

    test(
      "SIGTERM ends a command that has no handler",
      async () => {
        const silent = createServer().listen(0, "127.0.0.1");
        await once(silent, "listening");
        using scene = new Scene(`http://127.0.0.1:${(silent.address() as AddressInfo).port}`);
        const command = scene.start("env", ...careless, program, "kv", "get", "a");
        await once(silent, "connection");
        silent.close();
        expect(await command.end("SIGTERM")).toBe("SIGTERM");
      },
      slowMs,
    );

    test(
      "nohup still protects lock and its job",
      async () => {
        using scene = new Scene(agent.url);
        const job = "echo held; until [ -e go ]; do sleep 0.1; done; echo finished";
        const lock = scene.start("env", ...careless, "nohup", program, "lock", "c", job);
        await lock.prints("held");

        process.kill(-Number(lock.child.pid), "SIGHUP");
        scene.write("go", "");
        await lock.prints("finished");
        expect(await lock.exit).toBe(0);
      },
      slowMs,
    );

    test(
      "an agent reloads at SIGHUP, and stops at SIGTERM",
      async () => {
        agent.child.kill("SIGHUP");
        await agent.prints("Configuration reloaded");
        expect(await agent.end("SIGTERM")).toBe(1);
      },
      slowMs,
    );
  },
);
