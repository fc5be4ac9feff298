/** Tests that mirrors recover without an operator, and that their status stays true. */
import { describe, expect, test } from "bun:test";
import { mirrorCommand } from "../../src/fsm/mirrors/command.ts";
import { must } from "../../src/lib/assert.ts";
import { rollbackObstacles } from "../../src/server/rollback/obstacles.ts";
import { proposeKeyWrite, leaderAuthor } from "../../src/server/kv/key-write.ts";
import { mirrors } from "../../src/state/mirrors/mirrors.ts";
import { MirrorCommand, type StoredMirror } from "../../src/wire/mirrors/structs.ts";
import { fromHub, mirrored, numbered, type Site } from "./sites.ts";
import { features } from "../../src/wire/gossip/features.ts";

const rowOf = (site: Site): StoredMirror => must(mirrors.get(site.store, "m"), "the mirror exists");

describe.each(["proconsul", "consul"] as const)("from %s", (mode) => {
  test("a stopped mirror shows what is still missing, and continues once nothing is", async () => {
    const { hub, site, pass } = await mirrored({ mode });
    await hub.ok("DELETE kv/app/?recurse");
    await pass();
    expect(await site.status()).toMatchObject({ State: "stopped", Deletion: { Reason: "empty", Count: 20 } });
    const before = site.lastIndex;
    await pass(60_000);
    expect(site.lastIndex).toBe(before);
    await hub.commit(numbered(0, 19, "new"));
    await pass(20_000);
    expect(await site.status()).toMatchObject({
      State: "stopped",
      Lag: expect.stringMatching(/^1m20/u),
      Deletion: { Reason: "large", Count: 1, Keys: ["app/19"] },
    });
    expect(await site.keys()).toEqual(numbered(0, 20, "v"));
    hub.become("down");
    site.routine.start();
    await pass(1000);
    expect(await site.status()).toMatchObject({
      State: "stopped",
      LastError: expect.stringMatching(/refused/u),
    });
    await hub.commit({ "app/19": "new" });
    hub.become(mode);
    await pass(11_000);
    expect((await site.status()).State).toBe("following");
    expect(await site.keys()).toEqual(numbered(0, 20, "new"));
  });

  test("a large value halts it only while the value exists and is not excluded", async () => {
    const { hub, site, pass } = await mirrored({ mode, mirror: { Exclude: ["app/blobs/"] } });
    const large = "x".repeat(4 << 20);
    await hub.ok("PUT kv/app/blobs/big", large);
    await hub.commit({ "app/0": "second" });
    await pass(200);
    expect(await site.ok("GET kv/app/0?raw")).toBe("second");
    await hub.ok("DELETE kv/app/blobs/big");
    await hub.ok("PUT kv/app/big", large);
    await pass(200);
    expect((await site.status()).LastError).toContain('the value of "app/big" is too large');
    await hub.commit({ "app/big": null, "app/0": "third" });
    await pass(2000);
    expect(await site.keys()).toEqual(await hub.keys());
  });

  test("settings that match nothing say so, also under a new leader", async () => {
    const { hub, site, pass } = await mirrored({
      mode,
      mirror: { Exclude: ["app/1", "app/own/*", "app/x"] },
    });
    await site.ok("PUT mirror/typo", { ...fromHub, Prefix: "ap/" });
    site.routine.start();
    await pass();
    const star =
      'the exclusion "app/own/*" matches no key at the source: it is one prefix, without wildcards';
    expect((await site.status()).Warnings).toEqual([
      star,
      'the exclusion "app/x" matches no key at the source',
    ]);
    expect((await site.status("typo")).Warnings).toEqual([
      'the prefix "ap/" matches no key to copy at the source',
    ]);
    await hub.commit({ "app/x": "", "ap/x": "" });
    await pass();
    expect((await site.status()).Warnings).toEqual([star]);
    expect(await site.status("typo")).not.toHaveProperty("Warnings");
  });
});

test("a source that accepts no further connection keeps its stream", async () => {
  const { hub, site, pass } = await mirrored();
  hub.mode = "full";
  await pass(40_000);
  await hub.commit({ "app/0": "new" });
  await pass();
  expect(await site.ok("GET kv/app/0?raw")).toBe("new");
  expect(await site.status()).toMatchObject({
    State: "following",
    Warnings: [expect.stringMatching(/cannot check/u)],
  });
  hub.mode = "proconsul";
  await pass(30_000);
  expect(await site.status()).not.toHaveProperty("Warnings");
});

test("an exclusion that protects local keys draws no warning", async () => {
  const { site } = await mirrored({ mirror: { Exclude: ["app/own/"] } });
  await site.ok("PUT kv/app/own/a", "site");
  expect(await site.status()).not.toHaveProperty("Warnings");
});

test("a repaired source does not end a pause", async () => {
  const { hub, site, pass } = await mirrored();
  await hub.commit(numbered(0, 20, null));
  await pass();
  await site.ok("PUT mirror/m/pause");
  await hub.commit(numbered(0, 20, "new"));
  await pass(20_000);
  expect([(await site.status()).State, await site.keys()]).toEqual(["paused", numbered(0, 20, "v")]);
});

test("the lag of an outage survives a restart, and excludes the idle time before it", async () => {
  const { hub, site, pass } = await mirrored();
  await pass(600_000);
  hub.become("down");
  const before = site.lastIndex;
  await pass(120_000);
  expect(site.lastIndex).toBe(before + 1);
  site.routine.start();
  await pass();
  expect(await site.status()).toMatchObject({ State: "failing", Lag: expect.stringMatching(/^2m/u) });
});

test("every later mirror of a chain reports a paused one, unless it excludes those keys", async () => {
  const { sites, site, pass } = await mirrored();
  const [edge, last] = [await sites.add("edge"), await sites.add("last")];
  await edge.ok("PUT mirror/m", { From: ["site"], Prefix: "app/" });
  await last.ok("PUT mirror/m", { From: ["edge"], Prefix: "app/" });
  await last.ok("PUT mirror/rest", { From: ["site"], Prefix: "/", TargetPrefix: "r/", Exclude: ["app/"] });
  await site.ok("PUT mirror/m/pause");
  await pass(90_000);
  for (const one of [edge, last])
    expect(await one.status()).toMatchObject({
      UpstreamState: "paused",
      Lag: expect.stringMatching(/^1m(?:2|30)/u),
      Warnings: ["the source is itself a copy, and a mirror that feeds it is paused"],
    });
  expect((await last.status("rest")).Lag).toBe("0s");
  await site.ok("PUT mirror/m/resume");
  await pass(35_000);
  expect((await last.status()).Lag).toBe("0s");
  expect(await last.status()).not.toHaveProperty("Warnings");
});

test("a restore of the source is reported along a chain, and stored until an update", async () => {
  const { sites, hub, site, pass } = await mirrored();
  const edge = await sites.add("edge");
  await edge.ok("PUT mirror/m", { From: ["site"], Prefix: "app/" });
  await pass();
  await hub.restore(await hub.snapshot());
  await pass(35_000);
  site.routine.start();
  await pass();
  for (const one of [site, edge])
    expect((await one.status()).Warnings?.[0]).toContain("restored from a snapshot");
  const kinds = (): readonly string[] =>
    [...rollbackObstacles(site.context, features.sourceRestores.level - 1)].map(({ Kind }) => Kind);
  expect(kinds()).toContain("the field SourceRestoredAt");
  await site.ok("PUT mirror/m", fromHub);
  await pass();
  expect(await site.status()).not.toHaveProperty("SourceRestoredAt");
  expect(kinds()).not.toContain("the field SourceRestoredAt");
});

test("with an older server, a restore is followed but not stored", async () => {
  const { hub, site, pass } = await mirrored();
  const own = site.context.pool.localMember();
  site.members.push({
    ...own,
    name: "old",
    tags: { ...own.tags, ft_proconsul: String(features.receipts.level) },
  });
  await hub.restore(await hub.snapshot());
  await hub.commit({ "app/0": "after" });
  await pass(20_000);
  expect([await site.ok("GET kv/app/0?raw"), rowOf(site).SourceRestoredAt]).toEqual(["after", 0]);
});

test.each([
  [{ Prefix: "/" }, { a: "hub", "app/_rollouts/x": "hub" }],
  [
    { Prefix: "/", TargetPrefix: "hub/" },
    { "hub/a": "hub", "hub/app/_rollouts/x": "hub" },
  ],
  [{ Prefix: "app/", TargetPrefix: "/" }, {}],
])("%j neither copies nor deletes the records of roll-outs", async (mirror, copied) => {
  const keys = { a: "hub", "_rollouts/x": "hub", "app/_rollouts/x": "hub" };
  const { site, pass } = await mirrored({ keys, mirror });
  const { Generation } = rowOf(site).Progress;
  await site.commit({ "_rollouts/own": "site", "_rollouts/old/1": "site" });
  await site.ok("DELETE kv/_rollouts/old/?recurse");
  expect(rowOf(site).Progress.Generation).toBe(Generation);
  expect(await site.ok("PUT mirror/m", { ...fromHub, ...mirror })).toContain('"Exclude":[]');
  await pass();
  expect(await site.keys()).toEqual({ ...copied, "_rollouts/own": "site" });
  expect(await site.status()).toMatchObject({ State: "following", Keys: Object.keys(copied).length });
  expect(await site.outcome("PUT mirror/n", { ...fromHub, Prefix: "_rollouts" })).toContain("never copied");
});

test("a stored row without their prefixes skips the records too, and replays unchanged (MR18)", async () => {
  const { hub, site, pass } = await mirrored({
    keys: { a: "1", "_rollouts/x": "hub" },
    mirror: { Prefix: "" },
  });
  const { Name, ModifyIndex } = rowOf(site);
  const body = MirrorCommand.make({ Op: "put", Name, ModifyIndex, Mirror: { ...rowOf(site), Exclude: [] } });
  await proposeKeyWrite(
    { server: site.context, scope: site.store },
    { command: mirrorCommand, body, author: leaderAuthor },
  );
  await site.ok("PUT kv/_rollouts/x", "copied");
  expect(rowOf(site).Progress.Generation).toBe(site.lastIndex);
  await hub.commit({ a: "2", "_rollouts/x": null, "_rollouts/y": "hub" });
  await pass();
  expect(await site.keys()).toEqual({ a: "2", "_rollouts/x": "copied" });
  await site.ok("PUT mirror/m", { ...fromHub, Prefix: "" });
  await site.ok("DELETE kv/_rollouts/?recurse");
  expect(rowOf(site).Progress.Generation).toBeLessThan(site.lastIndex);
});
