/** Installs `proconsul-client` from a tarball and from git, and runs programs that use it. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";
import { startAgent, type TestAgent } from "../../src/sdk/testing.ts";
import { buildClient, commitClient } from "../../tools/build/client.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { clientManual } from "../support/manual/client-pages.ts";
import { ownEnv } from "../support/npm-environment.ts";
import { program } from "../../tools/harness/program.ts";

const root = join(import.meta.dirname, "../..");
const slowMs = 180_000;
const children: ChildProcess[] = [];

let folder = "";
let built = "";
let project = "";
let agent: TestAgent;

const environment = () => ({ ...ownEnv, CONSUL_HTTP_ADDR: agent.address, NO_COLOR: "1" });

function run(cwd: string, command: string, ...args: readonly string[]): string {
  return execFileSync(command, args, { cwd, env: environment(), encoding: "utf8", stdio: "pipe" }).trim();
}

function install(name: string, source: string): string {
  const path = join(folder, name);
  mkdirSync(path);
  writeFileSync(join(path, "package.json"), "{}");
  run(path, "npm", "install", "--offline", "--no-audit", "--no-fund", source);
  return path;
}

/** Starts a module in the project. `ended` resolves with its exit code or signal. */
function start(
  code: string,
  { runtime = ["node"], args = [] }: Readonly<Record<string, readonly string[]>> = {},
) {
  const file = `program-${children.length}.mjs`;
  writeFileSync(join(project, file), code);
  const [command = "", ...flags] = runtime;
  const child = spawn(command, [...flags, file, ...args], {
    cwd: project,
    env: environment(),
    stdio: "pipe",
  });
  children.push(child);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    child,
    line: async (): Promise<string> => String((await lines.next()).value),
    ended: once(child, "exit").then(([status, signal]): unknown => status ?? signal),
  };
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "client package "));
  built = join(folder, "built");
  [agent] = await Promise.all([startAgent({ program }), buildClient(built)]);
  project = install("user", join(folder, run(folder, "npm", "pack", "--silent", built)));
}, slowMs);

afterAll(async () => {
  for (const child of children) child.kill("SIGKILL");
  await agent?.stop();
  rmSync(folder, { recursive: true, force: true });
}, slowMs);

test("from a tarball, it brings no other package and imports nothing", () => {
  expect(readdirSync(join(project, "node_modules")).filter((name) => !name.startsWith("."))).toEqual([
    "proconsul-client",
  ]);
  const installed = join(project, "node_modules/proconsul-client");
  const files = readdirSync(installed, { recursive: true, encoding: "utf8" }).filter(
    (name) => statSync(join(installed, name)).isFile() && !/\.d\.c?ts$/u.test(name),
  );
  expect(files.sort()).toEqual(["LICENSE", "NOTICE", "README.md", "all.cjs", "client.js", "package.json"]);
  for (const name of ["all.cjs", "client.js"])
    expect(new Bun.Transpiler().scanImports(readFileSync(join(installed, name), "utf8"))).toEqual([]);
});

test(
  "the README's example compiles and runs, and CommonJS has types",
  async () => {
    const [, example = ""] = /```ts\n([^]*?)```/u.exec(readFileSync(join(built, "README.md"), "utf8")) ?? [];
    writeFileSync(join(project, "readme.mts"), example);
    const required =
      'import { Consul } from "proconsul-client"; export const a: Promise<string[]> = new Consul().kv.keys();';
    writeFileSync(join(project, "required.cts"), required);
    const settings = [
      "--strict",
      "--target",
      "es2022",
      "--lib",
      "es2022,dom",
      "--module",
      "node16",
      "--types",
      "",
    ];
    run(project, join(root, "node_modules/.bin/tsc"), "--noEmit", ...settings, "readme.mts", "required.cts");
    const readme = start(example);
    expect([await readme.line(), await readme.ended]).toEqual(["1 http://127.0.0.1:8080", 0]);
  },
  slowMs,
);

test(
  "from a branch of a git repository, it installs without a build",
  () => {
    const repository = join(folder, "repository");
    mkdirSync(repository);
    const git = (...args: readonly string[]): string => run(repository, "git", ...args);
    git("init", "--initial-branch=main");
    git("config", "user.name", "test");
    git("config", "user.email", "test@example.com");
    git("commit", "--allow-empty", "-m", "sources");
    for (const content of ["old", "new", "new"]) {
      writeFileSync(join(built, "NOTICE"), content);
      commitClient(built, { repository, branch: "client" });
    }
    expect([git("rev-list", "--count", "client"), git("status", "--porcelain")]).toEqual(["2", ""]);
    expect(() => commitClient(built, { repository, branch: "main" })).toThrow(
      "does not hold proconsul-client",
    );
    const user = install("git user", `git+${pathToFileURL(repository).href}#client`);
    const script = 'new (require("proconsul-client").Consul)().kv.put("git", "1").then(console.log)';
    expect(run(user, "node", "-e", script)).toBe("true");
  },
  slowMs,
);

describe("a registered process deregisters and exits as it would otherwise", () => {
  const idle = "setInterval(() => {}, 1000);";
  const terminate = 'process.kill(process.pid, "SIGTERM");';
  const bun = [process.execPath];
  const deno = ["deno", "run", "--quiet", "--allow-net=127.0.0.1", "--allow-env", "--allow-run"];
  const cases = [
    { name: "no work left", code: "process.exitCode = 4;", ends: 4 },
    { name: "process.exit", code: "process.exit(3);", ends: 3 },
    { name: "SIGINT", code: `${idle} process.kill(process.pid, "SIGINT");`, ends: "SIGINT" },
    {
      name: "its own listener",
      before: 'process.once("SIGTERM", () => setTimeout(() => process.exit(5), 50));',
      code: idle + terminate,
      ends: 5,
    },
    { name: "a custom fetch and SIGTERM", options: "{ fetch }", code: idle + terminate, ends: "SIGTERM" },
    { name: "a custom fetch and no work left", options: "{ fetch }", code: "", ends: 0 },
    { name: "SIGTERM in Bun", runtime: bun, code: idle + terminate, ends: "SIGTERM" },
    { name: "SIGTERM in Deno", runtime: deno, code: idle + terminate, ends: "SIGTERM" },
  ].filter(({ runtime }) => runtime !== deno || haveProgram("deno", ["--version"]));

  test.each(cases)(
    "$name",
    async ({ name, before = "", options = "", runtime = ["node"], code, ends }) => {
      const registered = start(
        `import { Consul } from "proconsul-client"; ${before}
      console.log((await new Consul(${options}).register({ name: "exiting", id: "${name}" })).id); ${code}`,
        { runtime },
      );
      expect([await registered.line(), await registered.ended]).toEqual([name, ends]);
      expect(Object.keys(await agent.consul.get("/v1/agent/services"))).not.toContain(name);
    },
    slowMs,
  );
});

describe("the recipes of the client's manual", () => {
  const page = clientManual();
  const recipe = (title: string): string =>
    new RegExp(`### ${title}\n[^]*?\`\`\`js\n([^]*?)\`\`\``, "u").exec(page)?.[1] ?? "";

  test(
    "the other examples run in Node as they are printed",
    async () => {
      const examples = [...page.matchAll(/```ts\n([^]*?)```/gu)].map(([, code = ""]) => code);
      const ofClient = examples.filter((code) => code.includes('"proconsul-client"'));
      expect(ofClient.length).toBeGreaterThan(4);
      for (const code of ofClient) expect(await start(code).ended, code).toBe(0);
    },
    slowMs,
  );

  test(
    "service with a TTL check",
    async () => {
      const service = start(recipe("Service with a TTL check"));
      expect(await service.line()).toBe("registered");
      using hello = await agent.consul.discover("hello");
      expect(await (await hello.fetch("/")).text()).toBe("hello");
      service.child.kill("SIGTERM");
      expect([await service.ended, await agent.consul.instances("hello")]).toEqual([0, []]);
    },
    slowMs,
  );

  test(
    "call beside a frozen instance",
    async () => {
      const { line, ended } = start(recipe("Call beside a frozen instance"));
      expect([await line(), await line(), await ended]).toEqual(["42", "42", 0]);
    },
    slowMs,
  );

  test(
    "configuration reload",
    async () => {
      const { line } = start(recipe("Configuration reload"));
      expect(await line()).toBe("pool size 10");
      await agent.consul.kv.json().put("shop/config", { poolSize: "many" });
      expect(await line()).toBe("invalid value of shop/config: poolSize must be an integer");
      await agent.consul.kv.json().put("shop/config", { poolSize: 3 });
      expect(await line()).toBe("pool size 3");
    },
    slowMs,
  );

  test(
    "leader election",
    async () => {
      const first = start(recipe("Leader election"));
      const token = Number((await first.line()).replace("leading ", ""));
      const second = start(recipe("Leader election"));
      first.child.kill("SIGTERM");
      expect(await first.ended).toBe(0);
      expect(Number((await second.line()).replace("leading ", ""))).toBeGreaterThan(token);
    },
    slowMs,
  );

  test.each([
    ["Work queue", ["resizing a.png"]],
    ["Counter and barrier", ["worker 1", "worker 2"]],
    ["Transaction", ["booked"]],
  ])(
    "%s",
    async (title, lines) => {
      const programs = lines.map(() => start(recipe(title)));
      expect((await Promise.all(programs.map(({ line }) => line()))).sort()).toEqual([...lines]);
      for (const { ended } of programs) expect(await ended).toBe(0);
    },
    slowMs,
  );

  test(
    "rate-limited worker",
    async () => {
      const workers = ["a", "b"].map((job) => start(recipe("Rate-limited worker"), { args: [job, job] }));
      const lines = await Promise.all(workers.flatMap(({ line }) => [line(), line()]));
      const starts = lines.map((line) => Number(line.split(" ").at(-1))).sort((a, b) => a - b);
      expect(
        Math.min(...starts.slice(1).map((time, index) => time - (starts[index] ?? 0))),
      ).toBeGreaterThanOrEqual(100);
      expect(await Promise.all(workers.map(({ ended }) => ended))).toEqual([0, 0]);
    },
    slowMs,
  );
});
