/** Remote execution end to end, from the `exec` command to an agent and back. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { expect, test } from "bun:test";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

/** `wait` is the timeout for an agent's response. */
async function exec(
  agent: AgentProcess,
  { wait, line }: { readonly wait: string; readonly line: string },
): Promise<readonly [code: number | null, output: string]> {
  const env = { ...process.env, CONSUL_HTTP_ADDR: agent.httpUrl };
  const child = spawn(program, ["exec", `-wait=${wait}`, line], {
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [output] = await Promise.all([text(child.stdout), once(child, "close")]);
  return [child.exitCode, output];
}

test("an agent runs remote commands only if its config enables them", async () => {
  await using careful = await startAgent();
  await using open = await startAgent(undefined, { extra: ["-hcl", "disable_remote_exec = false"] });
  const line = "echo result; echo error >&2; exit 3";
  const [denied, done] = await Promise.all([
    exec(careful, { wait: "2s", line }),
    exec(open, { wait: "10s", line }),
  ]);
  expect(denied).toEqual([2, expect.stringContaining("0 / 0 node(s) completed / acknowledged\n")]);
  expect(careful.output()).toContain("ignoring remote exec event, disabled.");
  expect(done[0]).toBe(2);
  expect(done[1]).toMatch(/^ {4}n1: result\n[^]*^ {4}n1: error\n/mu);
  expect(done[1]).toContain("==> n1: finished with exit code 3\n1 / 1 node(s) completed / acknowledged\n");
}, 120_000);
