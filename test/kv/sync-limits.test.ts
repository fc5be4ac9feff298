/** Runs `kv sync` against an in-process server: its choice of a route, and the keys that it does not prune. */
import { expect, test } from "bun:test";
import type { FakeOutcome } from "../../src/cli/testing/fake-host.ts";
import { NetworkError } from "../../src/lib/errors/network-error.ts";
import { KeyWorld } from "../../sim/rollouts/key-world.ts";
import { type Interceptor, runAgainst } from "../support/cli-sites.ts";

function sync(site: KeyWorld, count: number, ...flags: readonly string[]): Promise<FakeOutcome> {
  const files = Object.fromEntries(Array.from({ length: count }, (_, at) => [`dir/k${at}`, "v"]));
  return runAgainst({ site }, ["kv", "sync", "-http-addr=site:8500", ...flags, "dir", "app"], { files });
}

const writesOf = ({ sent }: FakeOutcome): readonly string[] =>
  sent.filter(({ method }) => method === "PUT").map(({ target }) => target);

test("uses a batch only for changes that exceed a transaction", async () => {
  const site = new KeyWorld();
  expect(writesOf(await sync(site, 128))).toEqual(["/v1/txn"]);
  expect(writesOf(await sync(site, 257))).toEqual(["/v1/kv-batch", "/v1/kv-batch"]);
  expect(writesOf(await sync(site, 258))).toEqual(["/v1/txn"]);
  expect(new Set((await site.entries()).map(({ ModifyIndex }) => ModifyIndex)).size).toBe(3);
});

test.each([
  [429, "Too many batches are in progress at this agent", { refusals: 2, exit: 0, uploads: 3 }],
  [429, "Too many batches are in progress at the leader", { refusals: 9, exit: 1, uploads: 5 }],
  [500, "leadership lost", { refusals: 1, exit: 1, uploads: 1 }],
])(
  "repeats a batch only while others are in progress: %d %s",
  async (status, body, { refusals, ...expected }) => {
    let uploads = 0;
    const intercept: Interceptor = async (_, request, forward) =>
      request.target === "/v1/kv-batch" && request.body.length > 0 && (uploads += 1) <= refusals
        ? { status, body }
        : forward();
    const files = Object.fromEntries(Array.from({ length: 129 }, (_, at) => [`dir/k${at}`, "v"]));
    const argv = ["kv", "sync", "-http-addr=site:8500", "dir", "app"];
    const { exit } = await runAgainst({ site: new KeyWorld() }, argv, { files, intercept });
    expect({ exit, uploads }).toEqual(expected);
  },
);

test("repeats a batch whose upload broke off, but not one whose response was lost", async () => {
  const broken = new NetworkError("broken pipe", { errno: "EPIPE", address: undefined, cause: undefined });
  const files = Object.fromEntries(Array.from({ length: 129 }, (_, at) => [`dir/k${at}`, "v".repeat(1_000)]));
  const argv = ["kv", "sync", "-http-addr=site:8500", "dir", "app"];
  let chunks = 0;
  const onChunk = (): void => {
    if ((chunks += 1) === 2) throw broken;
  };
  expect((await runAgainst({ site: new KeyWorld() }, argv, { files, onChunk })).exit).toBe(0);
  const intercept: Interceptor = (_, { target, body }, forward) =>
    target === "/v1/kv-batch" && body !== "" ? Promise.reject(broken) : forward();
  const lost = await runAgainst({ site: new KeyWorld() }, argv, { files, intercept });
  expect([lost.exit, writesOf(lost).length]).toEqual([1, 2]);
});

test("refuses a large change for Consul", async () => {
  const site = Object.assign(new KeyWorld(), { isConsul: true });
  const { exit, stderr } = await sync(site, 129);
  expect([exit, await site.values()]).toEqual([1, {}]);
  expect(stderr).toMatch(
    /^Error! Nothing was written: The change needs 129 operations .* a current Proconsul\n$/u,
  );
});

test("prunes queue items, counters, locks and keys with a TTL only if told to", async () => {
  const site = new KeyWorld();
  await site.put({
    "app/jobs/?sequence": "job",
    "app/hits?add=5": "",
    "app/seen?ttl=1h": "x",
    "app/size": "20\n",
  });
  await site.put({ "app/slots?flags=16210313421097356768": "{}" });
  const left = async (...flags: readonly string[]): Promise<string> => {
    expect((await sync(site, 0, "-prune", "-allow-empty", ...flags)).exit).toBe(0);
    return Object.keys(await site.values())
      .join(" ")
      .replace(/\d{20}/u, "N");
  };
  expect(await left()).toBe("app/hits app/jobs/N app/seen app/slots");
  expect(await left("-prune-also=counters")).toBe("app/jobs/N app/seen app/slots");
  expect(await left("-prune-also=queue-items,locks")).toBe("app/seen");
  expect(await left("-prune-also=expiring")).toBe("");
  expect((await sync(site, 1, "-prune", "-prune-also=all")).stderr).toContain("use locks, queue-items");
});

function run(
  site: KeyWorld,
  args: string,
  world: Parameters<typeof runAgainst>[2] = { files: { "dir/a": "v" } },
): Promise<FakeOutcome> {
  return runAgainst({ site }, ["kv", "sync", "-http-addr=site:8500", ...args.split(" ")], world);
}

const keysOf = async (site: KeyWorld): Promise<string> => Object.keys(await site.values()).join(" ");

/** Ignores `?items`, as Consul does. */
const consulAgent =
  (site: KeyWorld, limit?: number): Interceptor =>
  async (_name, request) => {
    if (request.target !== "/v1/agent/self")
      return site.respond({ ...request, target: request.target.replace(/&items=?/u, "") });
    return limit === undefined
      ? { status: 403, body: "Permission denied" }
      : { status: 200, body: JSON.stringify({ DebugConfig: { KVMaxValueSize: limit } }) };
  };

test("prunes a number unless it is marked as a counter, or the agent cannot tell", async () => {
  const site = new KeyWorld();
  await site.put({ "app/hits?add=5": "", "app/number": "1", "app/old": "7", "app/old?add=0": "" });
  expect((await site.send("GET kv/app/?recurse")).text).not.toContain("IsCounter");
  const older = await run(site, "-prune dir app", { files: { "dir/a": "v" }, intercept: consulAgent(site) });
  expect(older.stdout).toContain("keep    app/number (it may be a counter)");
  expect((await run(site, "-prune -check dir app")).exit).toBe(2);
  expect((await run(site, "-prune dir app")).stdout).toContain("keep    app/hits (it is a counter)");
  expect(await keysOf(site)).toBe("app/a app/hits app/old");
});

test("neither uploads nor prunes what is excluded, and deletes nothing after a pattern without a match", async () => {
  const site = new KeyWorld();
  await site.put({ "app/README.md": "theirs", "app/local/x": "x", "app/gone": "x" });
  const files = { "dir/a": "v", "dir/README.md": "ours", "dir/sub/b.md": "v", "dir/tmp/c": "v" };
  const prune = (pattern: string): Promise<FakeOutcome> =>
    run(
      site,
      `-prune -exclude=*.md -exclude=app/local/ -exclude=tmp/ -exclude=.git -exclude=./.DS_Store -exclude=${pattern} dir app`,
      {
        files,
      },
    );
  expect(await prune("typo")).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("wildcard: -exclude='typ[o]'"),
  });
  expect(await keysOf(site)).toBe("app/README.md app/gone app/local/x");

  // The second run has nothing left to delete.
  for (const pattern of ["typ[o]", "typo"]) {
    expect(await prune(pattern)).toMatchObject({
      exit: 0,
      stderr: `Warning: -exclude=${pattern} matches no file and no key\n`,
    });
  }
  expect(await site.values()).toEqual({ "app/README.md": "theirs", "app/a": "v", "app/local/x": "x" });
});

test("names a file that is too large in a dry run, by the limit of the agent", async () => {
  const site = new KeyWorld();
  const files = { "dir/a": "v", "dir/geo": "x".repeat(600_000) };
  const dryRun = (intercept?: Interceptor): Promise<FakeOutcome> =>
    run(site, "-dry-run dir app", { files, ...(intercept && { intercept }) });
  for (const outcome of [await dryRun(), await dryRun(consulAgent(site, 524_288))])
    expect(outcome).toMatchObject({
      exit: 1,
      stdout: expect.stringContaining("refuse  app/geo (it has 600000 bytes") as string,
      stderr: expect.stringContaining("the file of app/geo is too large") as string,
    });
  expect(await dryRun(consulAgent(site, 2 ** 20))).toMatchObject({ exit: 0, stderr: "" });
  expect((await dryRun(consulAgent(site))).stdout).toContain("app/geo (its 600000 bytes exceed the default");
  site.isConsul = true;
  expect((await dryRun(consulAgent(site, 2 ** 20))).stderr).toContain("(600007 for app/geo)");
});

test("writes among the records of roll-outs only if PREFIX names them, and warns", async () => {
  const site = new KeyWorld();
  const files = { "dir/a": "v", "dir/_rollouts/app/x": "v" };
  expect((await run(site, "dir /", { files })).stderr).toStartWith("Warning: skipping _rollouts/");
  expect(await keysOf(site)).toBe("a");
  expect((await run(site, "dir/_rollouts _rollouts", { files })).stderr).toContain("keeps its records");
  expect(await keysOf(site)).toBe("_rollouts/app/x a");
});

test("a counter keeps its mark through an import and a revert, and a barrier has one", async () => {
  const site = new KeyWorld();
  await site.put({ "app/hits?add=5&flags=3": "", "app/number": "5", "app/seen?add=1&ttl=1h": "" });
  const kv = (verb: string, ...args: readonly string[]): Promise<FakeOutcome> =>
    runAgainst({ site }, ["kv", verb, "-http-addr=site:8500", ...args], {});
  expect((await kv("import", "-prefix=copy", (await kv("export", "app/")).stdout)).exit).toBe(0);
  const version = (await site.entries()).find(({ Key }) => Key === "app/hits")?.ModifyIndex;
  await site.put({ "app/hits": "0" });
  const marked = async (): Promise<string> =>
    (JSON.parse((await site.send("GET kv/?recurse&items")).text) as { Key: string; IsCounter: boolean }[])
      .flatMap(({ Key, IsCounter }) => (IsCounter ? Key : []))
      .join(" ");
  expect(await marked()).toBe("app/seen copy/app/hits copy/app/seen");
  expect((await kv("revert", `-version=${version}`, "app/hits")).stderr).toBe("");
  await site.send("PUT catalog/register", { Node: "n", Address: "10.0.0.1" });
  const session = await site.send("PUT session/create", { Node: "n", NodeChecks: [] });
  const { ID } = JSON.parse(session.text) as { ID: string };
  await site.send(`PUT barrier/start?session=${ID}&count=1`);
  expect(await marked()).toBe("app/hits app/seen copy/app/hits copy/app/seen start");
  expect((await site.entries())[0]).toMatchObject({ Key: "app/hits", Value: btoa("5"), Flags: 3 });
});

test("a counter keeps its mark when its deleted tree is restored", async () => {
  const site = new KeyWorld();
  await site.put({ "app/hits?add=5&flags=3": "", "app/number": "5", "app/text": "x" });
  const restore = async (intercept?: Interceptor): Promise<unknown> => {
    await site.send("DELETE kv/app/?recurse");
    const argv = ["kv", "revert", "-http-addr=site:8500", "-deleted", "app/"];
    expect((await runAgainst({ site }, argv, { ...(intercept && { intercept }) })).exit).toBe(0);
    return JSON.parse((await site.send("GET kv/?recurse&items")).text);
  };
  const [hits, others] = [{ Value: btoa("5"), Flags: 3 }, [{ IsCounter: false }, { IsCounter: false }]];
  expect(await restore()).toMatchObject([{ ...hits, IsCounter: true }, ...others]);
  // A full history may displace the version after its value was read.
  const displaced: Interceptor = (_, request) =>
    site.respond({ ...request, target: request.target.replace(/(?<=revert.*version=)\d+/u, "999") });
  expect(await restore(displaced)).toMatchObject([{ ...hits, IsCounter: false }, ...others]);
});
