/** Installs the npm package into a fresh project and runs it, as a user would. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { writeSdk } from "../../tools/harness/built-sdk.ts";
import { writeLicenses } from "../../tools/packages/licenses.ts";
import { filesBelow } from "../../tools/check/source-files.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { clientManual } from "../support/manual/client-pages.ts";
import { builtApp } from "../support/builds.ts";
import { deadLinks } from "../support/markdown-links.ts";
import { ownEnv, withoutCompression } from "../support/npm-environment.ts";

const root = join(import.meta.dirname, "../..");
const slowMs = 480_000;

let folder = "";
/** Tarball from `npm pack`. */
let file = "";
/** A user's project with the package installed. */
let project = "";
let agent: AgentProcess;

function run(cwd: string, program: string, ...args: readonly string[]): string {
  const env = { ...ownEnv, CONSUL_HTTP_ADDR: agent?.httpUrl, ...(program === "npm" && withoutCompression) };
  return execFileSync(program, args, { cwd, env, encoding: "utf8", stdio: "pipe", timeout: slowMs });
}

/**
 * Copies the package's dependencies into the project, as if left by an earlier version. npm then adds only the package.
 */
function installNeeds(): void {
  const listed = "node_modules/.package-lock.json";
  const list = JSON.parse(readFileSync(join(root, listed), "utf8")) as {
    readonly packages: Readonly<Record<string, { readonly dev?: true; readonly devOptional?: true }>>;
  };
  const needed = Object.entries(list.packages).filter(([, { dev, devOptional }]) => !dev && !devOptional);
  for (const path of [...needed.map(([name]) => name), "node_modules/.bin"])
    cpSync(join(root, path), join(project, path), { recursive: true, verbatimSymlinks: true });
  writeFileSync(join(project, listed), JSON.stringify({ ...list, packages: Object.fromEntries(needed) }));
}

/** The site and some tools install packages of their own. */
const isOwnFile = (path: string): boolean => !path.endsWith("/node_modules");

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "my project "));
  // Uses a copy of the tree, since this one's `dist/app` may be in use.
  const tree = join(folder, "tree");
  for (const name of readdirSync(root)) {
    if (!["node_modules", "dist", ".git"].includes(name)) {
      cpSync(join(root, name), join(tree, name), { recursive: true, filter: isOwnFile });
    }
  }
  cpSync(await builtApp(), join(tree, "dist/app"), { recursive: true });
  // An old build, as retained for running agents.
  cpSync(join(tree, "bin"), join(tree, "dist/app/build-before"), { recursive: true });
  await writeSdk(join(tree, "dist/sdk"));
  writeLicenses(root, join(tree, "dist"));
  file = join(tree, run(tree, "npm", "pack", "--ignore-scripts", "--silent").trim());
  project = join(folder, "user");
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), "{}");
  installNeeds();
  run(project, "npm", "install", "--prefer-offline", "--no-audit", "--no-fund", file);
  agent = await startAgent([join(project, "node_modules/.bin/proconsul")], {
    dataDir: join(project, "data"),
    extra: ["-ui"],
  });
}, slowMs);

afterAll(async () => {
  await agent?.[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
}, slowMs);

test("the package holds one build of the program, its manual, and nothing else", () => {
  const names = execFileSync("tar", ["-tzf", file], { encoding: "utf8" }).trim().split("\n");
  const kinds = new Set(
    names.map((name) =>
      name.replace(/^package\//u, "").replace(/^(dist\/app\/build)-.*|^(dist\/sdk)\/.*/u, "$1$2"),
    ),
  );
  expect([...kinds].filter((name) => !/^docs\/[\w/-]+\.(md|svg|webp)$/u.test(name)).sort()).toEqual([
    "ARCHITECTURE.md",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "LICENSE",
    "NOTICE",
    "README.md",
    "SECURITY.md",
    "bench/README.md",
    "bin/bunfig.toml",
    "bin/from-node.mjs",
    "bin/proconsul",
    "deploy/monitoring/alerts.yml",
    "deploy/monitoring/dashboard.json",
    "deploy/monitoring/prometheus.yml",
    "dist/THIRD-PARTY-LICENSES",
    "dist/app/build",
    "dist/app/current",
    "dist/sdk",
    "examples/application/policy.hcl",
    "examples/application/shop.ts",
    "examples/go/go.mod",
    "examples/go/go.sum",
    "examples/go/main.go",
    "examples/java/pom.xml",
    "examples/java/src/main/java/Shop.java",
    "examples/python/.python-version",
    "examples/python/pyproject.toml",
    "examples/python/requirements.txt",
    "examples/python/shop.py",
    "examples/seed-flow.ts",
    "package.json",
    "tools/build/compiler-options.mjs",
    "tools/compile.mjs",
    "tools/install.mjs",
  ]);
  expect(names.filter((name) => name.endsWith("/main.js"))).toHaveLength(1);
});

test(
  "every link between its pages leads to a page that it holds",
  () => {
    const unpacked = join(folder, "unpacked");
    mkdirSync(unpacked);
    execFileSync("tar", ["-xzf", file, "-C", unpacked]);
    const root = join(unpacked, "package");
    const pages = filesBelow(root, "").filter((path) => path.endsWith(".md"));
    expect(pages.length).toBeGreaterThan(20);
    expect(pages.flatMap((page) => deadLinks(root, page).map((link) => `${page}: ${link}`))).toEqual([]);
  },
  slowMs,
);

test("installed into a project, it runs an agent with persistent data", () => {
  const program = join(project, "node_modules/.bin/proconsul");
  run(project, program, "kv", "put", "greeting", "hello");
  expect(run(project, program, "kv", "get", "greeting")).toBe("hello\n");
  // Runtime warnings, such as for a missing source map.
  expect(agent.output()).not.toContain("warn:");
});

test.skipIf(process.platform !== "linux")(
  "an agent runs as an executable only after tools/compile.mjs, and has the web UI either way",
  async () => {
    expect(readlinkSync(`/proc/${agent.pid}/exe`)).toMatch(/\/bun(\.exe)?$/u);
    run(project, "node", "node_modules/proconsul/tools/compile.mjs");
    await using compiled = await startAgent([join(project, "node_modules/.bin/proconsul")], {
      dataDir: join(project, "compiled data"),
      extra: ["-ui"],
    });
    expect(readlinkSync(`/proc/${compiled.pid}/exe`)).toMatch(/\/dist\/app\/build-\w+\/proconsul$/u);
    for (const { httpUrl } of [agent, compiled])
      expect(await (await fetch(`${httpUrl}/ui/`)).text()).toContain("<script");
  },
  slowMs,
);

test("suits Yarn's Plug'n'Play: it asks to be unpacked, and its program loads no other package", () => {
  const installed = join(project, "node_modules/proconsul");
  const read = (path: string): string => readFileSync(join(installed, path), "utf8");
  const manifest = JSON.parse(read("package.json")) as { readonly dependencies: object };
  expect(manifest).toHaveProperty("preferUnplugged", true);
  const code = read(`dist/app/${read("dist/app/current").trim()}/agent.js`);
  expect(
    Object.keys(manifest.dependencies).filter((name) => code.includes(`require("${name}`) && name !== "bun"),
  ).toEqual([]);
});

test(
  "installed from a git URL, it contains the program and the client",
  () => {
    const repository = join(folder, "repository");
    for (const name of ["src", "tools", "bin", "tsconfig.json", "bunfig.toml", ".gitignore"])
      cpSync(join(root, name), join(repository, name), {
        recursive: true,
        filter: (path) => isOwnFile(path) && !path.endsWith(".test.ts"),
      });
    // npm builds in its cache, which finds the dependencies in a parent directory instead of downloading them.
    const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as object;
    writeFileSync(
      join(repository, "package.json"),
      JSON.stringify({ ...manifest, dependencies: {}, devDependencies: {} }),
    );
    const builds = join(folder, "builds");
    const user = join(folder, "git user");
    for (const path of [builds, user]) mkdirSync(path);
    symlinkSync(join(root, "node_modules"), join(builds, "node_modules"));
    writeFileSync(join(user, "package.json"), "{}");
    run(repository, "git", "init");
    run(repository, "git", "config", "core.compression", "0");
    run(repository, "git", "config", "pack.window", "0");
    run(repository, "git", "add", ".");
    run(
      repository,
      "git",
      "-c",
      "user.name=test",
      "-c",
      "user.email=test@example.com",
      "commit",
      "-qm",
      "sources",
    );
    const url = `git+${pathToFileURL(repository).href}`;
    run(
      user,
      "npm",
      "install",
      "--offline",
      "--no-audit",
      "--no-fund",
      `--cache=${join(builds, "cache")}`,
      url,
    );
    const script = 'new (require("proconsul/client").Consul)().kv.put("git", "1").then(console.log)';
    expect(run(user, "node", "-e", script)).toContain("true");
    expect(readdirSync(join(user, "node_modules/proconsul/dist/app"))).toContain("current");
  },
  slowMs,
);

test("older compilers, which do not know `exports`, find the same types", () => {
  const description = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    readonly exports: Readonly<Record<string, { readonly types: string }>>;
    readonly typesVersions: Readonly<Record<"*", Readonly<Record<string, readonly string[]>>>>;
  };
  for (const name of ["client", "testing"]) {
    expect(description.typesVersions["*"][name]).toEqual([
      description.exports[`./${name}`]?.types.slice(2) ?? "",
    ]);
  }
});

describe("the examples of the client's manual", () => {
  // Both packages have the same code.
  const page = clientManual().replaceAll("proconsul-client", "proconsul/client");
  const examples = [...page.matchAll(/```ts\n([^]*?)```/gu)].map(([, code = ""]) => code);

  test(
    "compile, as do programs whose modules are CommonJS",
    () => {
      expect(examples.length).toBeGreaterThan(5);
      const files = examples.map((code, index) => {
        writeFileSync(join(project, `example-${index}.mts`), code);
        return `example-${index}.mts`;
      });
      writeFileSync(
        join(project, "required.cts"),
        `import { Consul, ConsulError } from "proconsul/client";
      import { startAgent } from "proconsul/testing";
      export const leader: Promise<string> = new Consul().get("/v1/status/leader");
      export const start = (): Promise<{ readonly address: string }> => startAgent();
      export const isMissing = (error: unknown): boolean => error instanceof ConsulError && error.code === "NOT_FOUND";`,
      );
      const compiler = join(root, "node_modules/.bin/tsc");
      // With newer module settings, `require` would also find types meant only for `import`.
      const settings = ["--strict", "--target", "es2022", "--lib", "es2022,dom", "--module", "node16"];
      run(project, compiler, "--noEmit", ...settings, "--types", "", ...files, "required.cts");
    },
    slowMs,
  );

  test(
    "run in Node, where `require` loads the package too",
    () => {
      const files = examples.map((code, index) => {
        writeFileSync(join(project, `example-${index}.mjs`), code);
        return `example-${index}.mjs`;
      });
      writeFileSync(join(project, "all.mjs"), files.map((name) => `await import("./${name}");`).join("\n"));
      run(project, "node", "all.mjs");
      const required = 'require("proconsul/testing").startAgent().then((agent) => agent.stop())';
      run(project, "node", "-e", required);
    },
    slowMs,
  );
});
