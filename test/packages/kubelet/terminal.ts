/** Runs the manual's commands with the real `helm`, `kubectl` and `proconsul`. */
import assert from "node:assert/strict";
import { mkdtempSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../../src/runtime/testing/until.ts";
import { Daemon } from "../../../tools/harness/programs.ts";
import { run } from "../containers/command.ts";
import { blocksUnder } from "../containers/manual.ts";
import { registryFolder } from "./registry.ts";
import { nativeProgram, root, timeoutMs } from "./settings.ts";

/** Tag of the image that the registry builds in advance, and that `docker push` publishes. */
export const builtTag = "built";

const folder = mkdtempSync(join(tmpdir(), "terminal-"));
symlinkSync(join(root, "deploy"), join(folder, "deploy"));

const prelude = `cd '${folder}'
  deploy/docker/build-from-archive.sh() { :; }
  docker() { [ "$1" = push ] && cp '${registryFolder}'/{${builtTag},"\${2##*:}"}; }
  helm() { command helm "$@" --timeout=${timeoutMs}ms; }
  proconsul() { '${nativeProgram}' "$@"; }`;

/** Runs a block in Bash, and returns its output. Rejects if a command fails, also before `&&`. */
export function follow(block: string | undefined): Promise<string> {
  const commands = (block ?? assert.fail("the block is missing")).replaceAll("&&", "\n");
  return run("bash", "-ec", `${prelude}\n${commands}`);
}

/** Like `follow`, after the manual's commands for the port forward and the token. */
export async function followConnected(block: string | undefined): Promise<string> {
  const [, forwardPort, exportToken] = blocksUnder("Install the Helm chart");
  await using forward = new Daemon("sh", () => ["-c", `exec ${forwardPort}`]);
  await until("the port forward", () => forward.output.includes("Forwarding from"), {
    explain: () => forward.output,
  });
  return await follow(`${exportToken}\n${block ?? assert.fail("the block is missing")}`);
}
