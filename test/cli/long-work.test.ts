/** Long-running commands, with and without a terminal, against an agent that never responds. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { program } from "../../tools/harness/program.ts";
import { eventually } from "../../tools/harness/programs.ts";

const slowMs = 180_000;
let folder: string;
let agent: Bun.Server<undefined>;
let requestCount = 0;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "long-work-"));
  agent = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    idleTimeout: 0,
    fetch: () => {
      requestCount += 1;
      return new Promise(() => undefined);
    },
  });
});

afterAll(async () => {
  await agent.stop(true);
  rmSync(folder, { recursive: true, force: true });
});

function options(): { readonly cwd: string; readonly env: Record<string, string | undefined> } {
  return { cwd: folder, env: { ...process.env, TERM: "xterm", CONSUL_HTTP_ADDR: agent.url.host } };
}

test(
  "on a terminal it shows progress; Ctrl-C stops it, reports the outcome and ends the calling script",
  async () => {
    let screen = "";
    const decoder = new TextDecoder();
    const data = (_: Bun.Terminal, bytes: Uint8Array): void => void (screen += decoder.decode(bytes));
    const script = '"$0" snapshot save a.snap; echo "the script goes on"';
    const shell = Bun.spawn(["bash", "-c", script, program], { ...options(), terminal: { cols: 100, data } });
    await eventually(
      async () => screen,
      (text) => text.includes("\rWaiting for the snapshot: "),
    );
    shell.terminal?.write("\u0003");
    await shell.exited;
    shell.terminal?.close();
    expect(screen).toEndWith("\r\u001B[KInterrupted: no snapshot was saved\r\n");
    expect(readdirSync(folder)).toEqual([]);
  },
  slowMs,
);

test(
  "without a terminal it reports only the outcome of an interrupt",
  async () => {
    const before = requestCount;
    const command = Bun.spawn([program, "kv", "export"], { ...options(), stdout: "pipe", stderr: "pipe" });
    await eventually(
      async () => requestCount,
      (count) => count > before,
    );
    command.kill("SIGINT");
    expect(await command.stderr.text()).toBe("Interrupted: no key was exported\n");
    expect(await command.stdout.text()).toBe("");
    await command.exited;
    expect(command.signalCode).toBe("SIGINT");
  },
  slowMs,
);
