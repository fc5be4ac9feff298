/** Starts the executable with pipes, sockets and terminals that others share, or that nobody reads. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { constants, readFileSync } from "node:fs";
import { until } from "../../src/runtime/testing/until.ts";
import { haveLinux } from "../../tools/harness/host-needs.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";
import { isRunning, Scene, type Running, type RunningAgent } from "../host/scene.ts";

const slowMs = 120_000;
const value = "v".repeat(400_000);
/** Makes descriptor 3 a full pipe that nobody reads. `dd` opens it again, so its flag stays private. */
const fullPipe = "mkfifo full; exec 3<>full; dd if=/dev/zero of=full bs=4096 oflag=nonblock 2>/dev/null;";

function nonBlockingStreams(pid: number | string | undefined): number[] {
  return [0, 1, 2].filter((fd) => {
    const flags = /^flags:\s*(\d+)/mu.exec(readFileSync(`/proc/${pid}/fdinfo/${fd}`, "utf8"))?.[1] ?? "";
    return (Number.parseInt(flags, 8) & constants.O_NONBLOCK) !== 0;
  });
}

/** Runs a script, in which `$0` is the program. */
function shell(scene: Scene, script: string): Running {
  return scene.start("sh", "-c", script, program);
}

describe.if(haveLinux())("output", () => {
  const hasTerminal = haveProgram("script", ["--version"]);
  let shared: Scene;
  let agent: RunningAgent;

  beforeAll(async () => {
    shared = new Scene("");
    agent = await shared.agent({ http_config: { threads: 2 } });
    await fetch(`${agent.url}/v1/kv/large`, { method: "PUT", body: value });
  }, slowMs);
  afterAll(() => shared[Symbol.dispose]());

  test(
    "an agent with threads leaves its sockets blocking",
    async () => {
      await until("metrics", () => agent.child.kill("SIGUSR1") && agent.output().includes("][G] "));
      expect(nonBlockingStreams(agent.child.pid)).toEqual([]);
    },
    slowMs,
  );

  test(
    "commands leave a pipe blocking, and a job's output follows that of lock",
    async () => {
      using scene = new Scene(agent.url);
      const commands = `"$0" kv get none; echo a | "$0" kv put a -; "$0" lock -verbose a 'echo job $$; exec sleep 600'`;
      const running = shell(scene, `: | { ${commands}; } 2>&1 | cat`);
      const pid = await until("the job", () => /Starting handler\njob (\d+)\n/u.exec(running.output())?.[1]);
      expect(nonBlockingStreams(pid)).toEqual([]);
    },
    slowMs,
  );

  test(
    "nothing is written into a pipe that is open only for reading",
    async () => {
      using scene = new Scene(agent.url);
      await shell(scene, `echo own | { "$0" version 1<&0; cat >out; }`).exit;
      expect(scene.read("out")).toBe("own\n");
    },
    slowMs,
  );

  test.each([
    ["a blocking pipe", ""],
    // With no output file, `dd` sets the flag on its standard output.
    ["a non-blocking pipe", "dd if=/dev/null oflag=nonblock 2>/dev/null;"],
  ])(
    "%s loses nothing with a slow reader, and keeps its flag",
    async (_, prepare) => {
      using scene = new Scene(agent.url);
      const flags = "grep ^flags /proc/self/fdinfo/3 3>&1 >>flags;";
      const slowly = "dd bs=1 count=1 2>/dev/null; sleep 0.3; cat";
      await shell(scene, `{ ${prepare} ${flags} "$0" kv get large; ${flags} } | { ${slowly}; } >out`).exit;

      expect(scene.read("out") === `${value}\n`).toBe(true);
      const flag = prepare === "" ? "01" : "04001";
      expect(scene.read("flags")).toBe(`flags:\t${flag}\n`.repeat(2));
    },
    slowMs,
  );

  test(
    "a reader that exits early is no error",
    async () => {
      using scene = new Scene(agent.url);
      await shell(scene, `{ "$0" kv get large 2>err; echo $? >>err; } | head -c 3 >out`).exit;
      expect([scene.read("out"), scene.read("err")]).toEqual(["vvv", "0\n"]);
    },
    slowMs,
  );

  test(
    "lock runs its job behind a full pipe, and ends at SIGTERM",
    async () => {
      using scene = new Scene(agent.url);
      const lock = shell(scene, `${fullPipe} exec "$0" lock -verbose b 'echo >ran; exec sleep 600' >&3 2>&3`);
      await until("the job runs", () => scene.read("ran") !== "");
      expect(await lock.end("SIGTERM")).toBe("SIGTERM");
    },
    slowMs,
  );

  test(
    "a worker finishes its items while nobody reads their errors",
    async () => {
      using scene = new Scene(agent.url);
      const push = `for item in 1 2 3; do "$0" queue push jobs $item; done;`;
      const job = "head -c 200000 /dev/zero >&2; cat >>done";
      const worker = shell(scene, `${push} ${fullPipe} exec "$0" queue run -follow jobs '${job}' 2>&3`);
      await until("all items are done", () => scene.read("done") === "123", {
        explain: () => worker.output(),
      });
      expect(await worker.end("SIGTERM")).toBe(0);
    },
    slowMs,
  );

  test.if(hasTerminal)(
    "a terminal shows each step of a progress line, which is erased before the result",
    async () => {
      using scene = new Scene(agent.url);
      const line = "stty cols 80; $0 operator upgrade check";
      await shell(scene, `TERM=xterm script -qec "${line}" /dev/null >out`).exit;

      const [progress = "", result] = scene.read("out").split(/\r.\[K(?!\r)/u);
      expect([...new Set(progress.match(/Step \d/gu))]).toEqual(["Step 1", "Step 2", "Step 3", "Step 4"]);
      expect(result).toMatch(/^\w/u);
    },
    slowMs,
  );

  test.if(hasTerminal)(
    "an agent serves and stops while its terminal is stopped",
    async () => {
      using scene = new Scene(agent.url);
      scene.write("terminal", '#!/bin/sh\nexec script -qec "$*" /dev/null\n');
      const stopped = await scene.agent({}, [scene.path("terminal")]);
      await stopTerminal(scene, stopped, scene.read("pid"));

      for (let count = 0; count < 10; count += 1) await stopped.log("k".repeat(4_000));
      const pid = Number(scene.read("pid"));
      process.kill(pid, "SIGTERM");
      await until("the agent ends", () => !isRunning(pid));
      expect(stopped.output()).not.toContain("kkkk");
    },
    slowMs,
  );

  test.if(hasTerminal)(
    "lock ends its job at a lost lock while its terminal is stopped",
    async () => {
      using scene = new Scene(agent.url);
      const job = "echo \\$$ >pid; echo held; exec sleep 600";
      const lock = shell(scene, `exec script -qec "$0 lock -verbose c '${job}'" /dev/null`);
      await lock.prints("held");
      await stopTerminal(scene, lock, scene.read("pid").trim());

      await fetch(`${agent.url}/v1/kv/c/.lock`, { method: "DELETE" });
      await until("the job ends", () => !isRunning(scene.read("pid").trim()));
      lock.child.stdin?.write("\u0011");
      await lock.prints("Lock lost, killing child");
    },
    slowMs,
  );
});

/** Types Ctrl-S, and waits until the terminal of `pid` refuses output. */
async function stopTerminal(scene: Scene, { child }: Running, pid: string): Promise<void> {
  child.stdin?.write("\u0013");
  const probe = `echo | dd of=/proc/${pid}/fd/1 oflag=nonblock,noctty`;
  await until("the terminal stops", async () => (await shell(scene, probe).exit) !== 0);
}
