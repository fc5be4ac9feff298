/** The plan of `sites rollout` at a site whose namespace has a quota. */
import { expect, test } from "bun:test";
import { KeyWorld } from "../../sim/rollouts/key-world.ts";
import type { FakeOutcome } from "../../src/cli/testing/fake-host.ts";
import { runAgainst, type Interceptor } from "../support/cli-sites.ts";
import { freezing } from "../support/rollout-fleet.ts";

/** Has 2 keys with 20,014 bytes. */
async function siteWith(Quota: object): Promise<KeyWorld> {
  const site = new KeyWorld();
  await site.send("PUT namespace", { Name: "team", Quota });
  await site.put({ "shop/mode?ns=team": "o".repeat(10_000), "other?ns=team": "x".repeat(10_000) });
  return site;
}

interface Run {
  readonly intercept?: Interceptor;
  readonly setting?: string;
}

/** Adds a key, and replaces a value with one of the same size. */
function rollOut(
  ams: KeyWorld,
  flag: string,
  { setting = 'namespace = "team"', ...run }: Run = {},
): Promise<FakeOutcome> {
  const files = {
    "sites.hcl": `site "ams" { address = "http://ams:8500"\n ${setting} }`,
    "dir/mode": "n".repeat(10_000),
    "dir/added": "y",
    token: "secret",
  };
  return runAgainst({ ams }, ["sites", "rollout", "-sites=sites.hcl", flag, "dir", "shop"], {
    files,
    ...run,
  });
}

test.each([
  [{ Keys: 4 }, { Keys: 5 }, "may have 4 keys, and the roll-out needs 5"],
  [{ Bytes: 30_000 }, { Bytes: 32_000 }, "may have 30000 bytes, and the roll-out needs 31"],
])("counts the record and the earlier values against the quota %j", async (small, enough, message) => {
  const site = await siteWith(small);
  for (const flag of ["-dry-run", "-yes"])
    expect(await rollOut(site, flag)).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining(message) as string,
    });
  expect((await site.send("GET kv/_rollouts/?keys&ns=team")).status).toBe(404);
  expect((await rollOut(await siteWith(enough), "-yes")).exit).toBe(0);
});

test("does not count twice what an interrupted run has stored", async () => {
  const site = await siteWith({ Keys: 5, Bytes: 32_000 });
  expect((await rollOut(site, "-yes", { intercept: freezing("ams") })).exit).toBe(1);
  expect(JSON.parse((await site.send("GET kv/_rollouts/?keys&ns=team")).text)).toHaveLength(2);
  expect((await rollOut(site, "-yes")).exit).toBe(0);
});

test("counts the keys of the prefix if the token may not read the usage", async () => {
  const exits = [];
  for (const Keys of [3, 4]) {
    const site = await siteWith({ Keys });
    const intercept: Interceptor = (_, request) =>
      site.respond({ ...request, target: request.target.replace(/usage=?\w*/u, "") });
    exits.push((await rollOut(site, "-dry-run", { intercept })).exit);
  }
  expect(exits).toEqual([1, 0]);
});

test("takes the namespace from the token if the site names none", async () => {
  const site = await siteWith({ Keys: 4 });
  const intercept: Interceptor = (_, { target, ...request }) =>
    target.startsWith("/v1/acl/token/self")
      ? Promise.resolve({ body: '{"Namespace": "team"}' })
      : site.respond({
          ...request,
          headers: {},
          target: `${target}${target.includes("?") ? "&" : "?"}ns=team`,
        });
  const { stderr } = await rollOut(site, "-dry-run", { intercept, setting: 'token_file = "token"' });
  expect(stderr).toContain('the namespace "team" may have 4 keys');
});
