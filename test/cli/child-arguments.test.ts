/** The words after a child's name belong to the child, in every command that starts one. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { registry } from "../../src/cli/registry.ts";
import { runFake } from "../../src/cli/testing/fake-host.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";

/** Each command's options and arguments before the child. */
const commands: Readonly<Record<string, readonly [options: string, args: string]>> = {
  exec: ["-wait 30s", ""],
  lock: ["-name nightly -verbose", "jobs/backup"],
  "queue run": ["-timeout 30s", "images"],
  watch: ["-type nodes", ""],
};
const childWords = "-h db -help --help help -v -version --version -token=x -- -h";

const split = (line: string): string[] => line.split(" ").filter((word) => word !== "");

let agent: AgentProcess;
let folder: string;
let job: string;

beforeAll(async () => {
  agent = await startAgent(undefined, { extra: ["-hcl=disable_remote_exec = false"] });
  folder = mkdtempSync(join(tmpdir(), "child-arguments-"));
  job = join(folder, "job");
  writeFileSync(job, '#!/bin/sh\necho "<$*>"\n', { mode: 0o755 });
});

afterAll(async () => {
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

/** Returns the output. Stops a command that would go on after its job has run. */
function run(line: string): Promise<string> {
  const env = { ...process.env, CONSUL_HTTP_ADDR: agent.httpUrl };
  return new Promise((resolve) => {
    const child = execFile(program, split(line), { env }, (_, stdout, stderr) => resolve(stdout + stderr));
    child.stdout?.on("data", (text: string) => {
      if (/^(?:watch|exec)/u.test(line) && text.includes("<")) child.kill();
    });
  });
}

test("the table has every command whose usage names a child", async () => {
  const names: string[] = [];
  for (const entry of registry) {
    const page = (await entry.load())?.page;
    if (page?.childAt !== undefined || /(?:child|command)\.{3}/iu.test(page?.usage ?? ""))
      names.push(entry.name);
  }

  expect(names.toSorted()).toEqual(Object.keys(commands));
});

describe.each(Object.entries(commands))("%s", (name, [options, args]) => {
  test.each([args, `-- ${args}`, `-shell=false ${args} --`])(
    "passes all words to a child after %j",
    async (before) => {
      if (name === "queue run") await run("queue push images a.png");

      expect(await run(`${name} ${options} ${before} ${job} ${childWords}`)).toContain(`<${childWords}>`);
    },
    60_000,
  );

  test.each([`${name} -h ${args} job`, `${name} ${options} ${args} --help`, `help ${name} ${args} job x`])(
    "%s prints help",
    async (line) => {
      expect((await runFake(split(line))).stdout).toStartWith(`Usage: proconsul ${name} `);
    },
  );

  test.each(["", "-unknown"])(
    "the child's flags do not change a failure with the options %j",
    async (more) => {
      const line = `${name} ${more} ${options} ${args} job`;
      const respond = () => ({ status: 403, body: "Permission denied" });
      const { stderr } = await runFake(split(line), { respond });

      expect(await runFake(split(`${line} ${childWords}`), { respond })).toMatchObject({ exit: 1, stderr });
    },
  );
});

test.each([
  "lock p -n=2 job -h",
  "lock -shell=false p -n=2 job",
  "lock p --version",
  "lock p --",
  "queue run p -x job",
])("%s fails without a request", async (line) => {
  expect(await runFake(split(line))).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("child command"),
    sent: [],
  });
});

test("a usage error still points to an option after the child", async () => {
  expect((await runFake(split("watch job -type=nodes"))).stderr).toContain("move -type before");
});

test("connect envoy passes the words after -- to Envoy", async () => {
  const Proxy = { DestinationServiceName: "web" };
  const body = JSON.stringify({ Kind: "connect-proxy", Name: "web-proxy", Port: 21_000, Proxy });
  await fetch(`${agent.httpUrl}/v1/agent/service/register`, { method: "PUT", body });
  const envoy = join(folder, "envoy");
  writeFileSync(envoy, '#!/bin/sh\ncat "$2" >/dev/null\necho "<$*>"\n', { mode: 0o755 });

  const options = `-proxy-id web-proxy -grpc-addr 127.0.0.1:${agent.grpcPort} -ignore-envoy-compatibility`;
  expect(await run(`connect envoy ${options} -envoy-binary ${envoy} -- ${childWords}`)).toContain(
    ` ${childWords}>`,
  );
}, 60_000);
