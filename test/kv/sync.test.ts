/** Runs `kv sync` on real directories against an agent. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { startAgent, type TestAgent } from "../../src/sdk/testing.ts";
import { program } from "../../tools/harness/program.ts";

const root = mkdtempSync(join(tmpdir(), "kv-sync-"));
let agent: TestAgent;

beforeAll(async () => {
  agent = await startAgent({ program });
}, 180_000);
afterAll(async () => {
  await agent[Symbol.asyncDispose]();
  rmSync(root, { recursive: true, force: true });
});

function folder(name: string, files: Readonly<Record<string, string | Uint8Array>>): string {
  mkdirSync(join(root, name), { recursive: true });
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name, path)), { recursive: true });
    writeFileSync(join(root, name, path), content);
  }
  return join(root, name);
}

async function sync(...args: readonly string[]): Promise<{ code: number; text: string }> {
  const child = Bun.spawn([program, "kv", "sync", `-http-addr=${agent.address}`, ...args], {
    stderr: "pipe",
  });
  const parts = await Promise.all([child.stdout, child.stderr].map((stream) => new Response(stream).text()));
  return { code: await child.exited, text: parts.join("") };
}

test("writes files byte for byte at one index, and skips what is not configuration", async () => {
  const wanted = { "a b/ü?#%.json": "\ufeff{}\r\n", binary: Uint8Array.of(0, 255), empty: "" };
  const dir = folder("bytes", {
    ...wanted,
    ".git/HEAD": "x",
    ".env": "x",
    "binary~": "x",
    "..data/linked": "l",
  });
  mkdirSync(join(dir, "nothing"));
  symlinkSync("..data/linked", join(dir, "linked"));
  const kv = agent.consul.kv.prefix("bytes/").bytes();
  expect([(await sync("-check", dir, "bytes")).code, (await sync("-dry-run", dir, "bytes")).code]).toEqual([
    2, 0,
  ]);
  expect(await kv.keys()).toEqual([]);
  expect((await sync(dir, "/bytes")).text).toEndWith(
    "Success! Applied the plan\nWarning: bytes/a b/ü?#%.json is UTF-8 with a byte-order mark, and is not converted\n",
  );
  const expected = Object.entries({ ...wanted, linked: "l" }).map(
    ([key, value]) => [key, new Uint8Array(Buffer.from(value))] as const,
  );
  expect(await kv.list()).toEqual(new Map(expected));
  expect((await kv.entry("binary"))?.modifyIndex).toBe((await kv.entry("linked"))?.modifyIndex ?? 0);
  expect(await sync("-check", `${dir}/`, "bytes/")).toEqual({
    code: 0,
    text: "Plan: 0 to create, 0 to update, 0 to delete, 4 unchanged\n",
  });
  const { text } = await sync("-hidden", "-dry-run", dir, "bytes");
  expect(text).toContain("create  bytes/.env");
  expect(text).not.toContain(".git");
  expect(text).not.toContain("..data");
}, 180_000);

test("prunes only what the folder owns, keeps flags, and refuses to change a locked key", async () => {
  const { consul } = agent;
  const dir = folder("prune", { flagged: "new", expiring: "same", "sub/a": "1" });
  for (const key of ["prune/old", "prune/sub/", "prune/.lock", "pruned/other"]) await consul.kv.put(key, "");
  await consul.kv.put("prune/flagged", "old", { flags: 2n ** 64n - 1n });
  for (const key of ["prune/expiring", "prune/seen"]) await consul.kv.put(key, "same", { ttlMs: 3_600_000 });
  await using _lock = await consul.lock("prune/leader");
  expect((await sync("-prune", dir, "prune")).code).toBe(0);
  expect((await consul.kv.keys("prune")).join(" ")).toBe(
    "prune/.lock prune/expiring prune/flagged prune/leader prune/seen prune/sub/ prune/sub/a pruned/other",
  );
  expect(await consul.kv.entry("prune/flagged")).toMatchObject({ value: "new", flags: 2n ** 64n - 1n });
  expect((await consul.kv.entry("prune/expiring"))?.expiresAt).toBeUndefined();
  folder("prune", { leader: "me", more: "" });
  expect((await sync(dir, "prune")).text).toEndWith(
    "Nothing was written: a key that differs from its file is locked\n",
  );
  expect(await consul.kv.get("prune/more")).toBeUndefined();
  expect((await sync("-prune", folder("none", {}), "prune")).text).toContain("-allow-empty");
  expect((await sync("-prune", dir, "/")).text).toContain("other than the whole store");
}, 180_000);

test("shows changed lines, but no secrets", async () => {
  const secrets = { "db/password": "s3", "app.yaml": "a: 1\napiKey: s3\n", url: "postgres://u:s3@db/x" };
  const named = { jwt: "s3", ssh_key: "s3", token_prod: "s3" };
  const { text } = await sync(
    "-dry-run",
    "-diff",
    folder("diff", { ...secrets, ...named, color: "blue\n" }),
    "diff",
  );
  expect(text).toContain("+blue\n");
  expect(text).not.toContain("s3");
}, 180_000);

test.each([
  [join(root, "outside"), "is a link that leaves the directory"],
  [".", "is a link to a directory that contains it"],
  ["missing", "no such file or directory"],
])(
  "refuses a link to %s",
  async (target, reason) => {
    writeFileSync(join(root, "outside"), "x");
    const dir = mkdtempSync(join(root, "link-"));
    symlinkSync(target, join(dir, "link"));
    expect(await sync(dir, "links")).toEqual({ code: 1, text: expect.stringContaining(reason) as string });
  },
  180_000,
);

test("writes a folder beyond the limits of a transaction at one index, and names a value that is too large", async () => {
  const files = Object.fromEntries(Array.from({ length: 300 }, (_, at) => [`k${at}`, "v".repeat(3_000)]));
  expect((await sync(folder("large", files), "large")).code).toBe(0);
  const entries = (await (await fetch(`${agent.address}/v1/kv/large/?recurse`)).json()) as {
    ModifyIndex: number;
  }[];
  expect([entries.length, new Set(entries.map(({ ModifyIndex }) => ModifyIndex)).size]).toEqual([300, 1]);
  const { text } = await sync(folder("large", { a: "new", huge: "x".repeat(600_000) }), "large");
  expect(text).toContain("limits.kv_max_value_size");
  expect(await agent.consul.kv.get("large/a")).toBeUndefined();
}, 180_000);

test.each([
  ["changed", "Nothing was written", "old"],
  ["same", "Nothing was written", "old"],
  ["added", "someone else wrote race-added/added", "new"],
])(
  "notices a concurrent write of the %s key",
  async (key, message, value) => {
    const kv = agent.consul.kv.prefix(`race-${key}/`);
    for (const name of ["changed", "same", "witness"]) await kv.put(name, "old");
    using proxy = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: async (request) => {
        const { pathname, search } = new URL(request.url);
        const { method } = request;
        if (method === "PUT") await kv.put(key, "theirs");
        const headers = { "Accept-Encoding": "identity" };
        return fetch(agent.address + pathname + search, {
          method,
          headers,
          body: method === "PUT" ? await request.bytes() : null,
        });
      },
    });
    const dir = folder("race", { changed: "new", same: "old", witness: "new" });
    const outcome = await sync(`-http-addr=127.0.0.1:${proxy.port}`, "-prune", dir, `race-${key}`);
    expect(outcome).toEqual({ code: 1, text: expect.stringContaining(message) as string });
    expect(await kv.get("witness")).toBe(value);
  },
  180_000,
);

test("warns of UTF-16, and blames a quota alone", async () => {
  await agent.consul.put("/v1/namespace", { body: { Name: "small", Quota: { Keys: 1 } } });
  const dir = folder("quota", { a: Buffer.from("\ufeff1", "utf16le"), b: "2" });
  const { text } = await sync("-namespace=small", dir, "app");
  expect(text).toContain("Warning: app/a is UTF-16");
  expect(text).toEndWith("this write needs 2\n");
}, 180_000);

test("follows many links to one directory, but not links that multiply each other", async () => {
  const dir = folder("multiplied", { "d0/a": "v" });
  for (const name of ["x", "y"]) symlinkSync("d0", join(dir, name));
  expect((await sync("-dry-run", dir, "multiplied")).text).toContain("3 to create");

  for (let depth = 1; depth < 24; depth += 1) {
    mkdirSync(join(dir, `d${depth}`));
    for (const name of ["x", "y"]) symlinkSync(`../d${depth}`, join(dir, `d${depth - 1}`, name));
  }
  expect(await sync(dir, "multiplied")).toEqual({
    code: 1,
    text: expect.stringContaining("links within linked directories") as string,
  });
}, 180_000);
