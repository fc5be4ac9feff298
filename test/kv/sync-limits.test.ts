/** Runs `kv sync` against an in-process server: its choice of a route, and the keys that it does not prune. */
import { expect, test } from "bun:test";
import type { FakeOutcome } from "../../src/cli/testing/fake-host.ts";
import { KeyWorld, runAgainst } from "../support/cli-sites.ts";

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
