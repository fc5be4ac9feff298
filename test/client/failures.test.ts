/** Runs the client's failure handling on Node, on Bun, and in a VM context. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { writeSdk } from "../../tools/harness/built-sdk.ts";
import { httpsCertificates } from "../../tools/harness/http2-proxy.ts";
import { program } from "../../tools/harness/program.ts";

const slowMs = 120_000;
const folder = mkdtempSync(join(tmpdir(), "client-failures-"));
const sdk = join(folder, "sdk");

async function run(
  command: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const options = { cwd: folder, env: { ...process.env, ...env }, timeout: slowMs / 2 };
  return (await promisify(execFile)(command, args, options)).stdout;
}

beforeAll(async () => {
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  await writeSdk(sdk);
}, slowMs);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test.each([
  ...["node", process.execPath].map((runtime) => ({ runtime, realm: "main" })),
  { runtime: "node", realm: "vm" },
])(
  "$runtime judges failures in the $realm context",
  async ({ runtime, realm }) => {
    const env = { PAIR: JSON.stringify(httpsCertificates().authority), NODE_TLS_REJECT_UNAUTHORIZED: "0" };
    expect(
      await run(runtime, ["--expose-gc", join(import.meta.dirname, "failures.mjs"), sdk, realm], env),
    ).toBe("");
  },
  slowMs,
);

test(
  "a test agent's client has the type of another package's",
  async () => {
    cpSync(sdk, join(folder, "copy"), { recursive: true });
    writeFileSync(
      join(folder, "app.ts"),
      `import type { Consul } from "./copy/client.js";
    import type { TestAgent } from "./sdk/testing.js";
    export const clientOf = (agent: TestAgent): Consul => agent.consul;`,
    );
    const compiler = join(import.meta.dirname, "../../node_modules/.bin/tsc");
    expect(
      await run(compiler, ["--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "app.ts"]),
    ).toBe("");
  },
  slowMs,
);

test(
  "a test agent's client outlasts an outage, and lets the process end after a stop",
  async () => {
    writeFileSync(
      join(folder, "stop.js"),
      `import { startAgent } from "./sdk/testing.js";
    const { consul, stop, restart } = await startAgent({ program: process.argv[2] });
    const orders = await consul.discover("orders");
    await stop();
    await restart();
    const consume = async (items) => { for await (const item of items); };
    consume(consul.kv.watch("a"));
    consume(consul.stream(["kv:a"]));
    consul.queue("jobs").work(() => {});
    await consul.lock("held");
    consume(consul.lead("held"));
    await consul.register({ name: "orders", port: 80 });
    console.log((await orders.wait()).port);
    await stop();
    console.log(await consul.kv.get("a").catch((error) => error.code));`,
    );
    expect(await run("node", ["stop.js", program])).toBe("80\nECONNREFUSED\n");
  },
  slowMs,
);
