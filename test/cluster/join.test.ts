/** Retry-join: a client finds servers that start after it, and servers that replace all earlier ones. */
import { expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { program } from "../../tools/harness/program.ts";

const slowMs = 180_000;
const portNames = ["http", "dns", "server", "serf-lan", "serf-wan"];

interface Running extends AsyncDisposable {
  readonly httpUrl: string;
  /** Leaves the pool gracefully and exits. */
  leave(): Promise<void>;
}

/** Starts an agent on `portNames.length` ports from `first`, with its own data directory. */
function start(name: string, first: number, flags: readonly string[]): Running {
  const folder = mkdtempSync(join(tmpdir(), "join-"));
  const ports = portNames.map((port, index) => `-${port}-port=${first + index}`);
  const args = ["agent", `-node=${name}`, `-data-dir=${folder}`, "-bind=127.0.0.1", "-client=127.0.0.1"];
  const child = spawn(program, [...args, ...ports, ...flags], { stdio: "ignore" });
  const ended = new Promise<void>((resolve) => void child.once("exit", () => resolve()));
  const end = async (signal: NodeJS.Signals): Promise<void> => {
    child.kill(signal);
    await ended;
  };
  return {
    httpUrl: `http://127.0.0.1:${first}`,
    leave: () => end("SIGINT"),
    [Symbol.asyncDispose]: async () => {
      await end("SIGKILL");
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

async function awaitResponse(url: string, wanted: (text: string) => boolean): Promise<void> {
  await until(url, async () => wanted(await (await fetch(url)).text()));
}

test(
  "a client finds servers that start after it, and their replacements",
  async () => {
    const count = portNames.length;
    const first = await freePortRun(3 * count);
    const gossipPort = (at: number): number => first + at * count + portNames.indexOf("serf-lan");
    const serverFlags = [
      "-server",
      "-bootstrap-expect=1",
      "-hcl=skip_leave_on_interrupt = false",
      '-hcl=performance { leave_drain_time = "100ms" }',
    ];
    await using client = start("client", first, [
      "-retry-interval=1s",
      ...[1, 2].map((at) => `-retry-join=127.0.0.1:${gossipPort(at)}`),
    ]);
    await awaitResponse(`${client.httpUrl}/v1/agent/self`, (text) => text.includes('"client"'));
    await awaitResponse(`${client.httpUrl}/v1/agent/diagnose`, (text) =>
      /join-failed.*gossip port/u.test(text),
    );

    await using old = start("old", first + count, serverFlags);
    const leaderUrl = `${client.httpUrl}/v1/status/leader`;
    await awaitResponse(leaderUrl, (text) => text.includes(`:${first + count + 2}`));

    await old.leave();
    await using next = start("next", first + 2 * count, serverFlags);
    await awaitResponse(leaderUrl, (text) => text.includes(`:${first + 2 * count + 2}`));
    await awaitResponse(`${next.httpUrl}/v1/catalog/nodes`, (text) => text.includes('"client"'));
    const members = await (await fetch(`${next.httpUrl}/v1/agent/members`)).json();
    expect(members).toContainEqual(expect.objectContaining({ Name: "client", Status: 1 }));
  },
  slowMs,
);
