import { describe, expect, test } from "bun:test";
import { diffStates } from "../../src/client/snapshot/diff.ts";
import { itemsOf, recordsOf } from "../../src/client/snapshot/items.ts";
import { redacted } from "../../src/config/redact.ts";
import type { SettingValue } from "../../src/config/settings.ts";
import { rollbackObstacles } from "../../src/server/rollback/obstacles.ts";
import { renderRecord } from "../../src/wire/snapshot/record-json.ts";
import { fromHub, mirrored, numbered, Sites } from "./sites.ts";
import { once } from "../../src/lib/once.ts";
import { features } from "../../src/wire/gossip/features.ts";

describe.each(["proconsul", "consul"] as const)("from %s", (mode) => {
  test("copies values and flags into the target, without exclusions, locks and TTLs", async () => {
    const { hub, site, pass } = await mirrored({
      mode,
      keys: { "app/a": "1", "app/größe": "", "app/local/x": "hub", apple: "no" },
      mirror: { Prefix: "app", TargetPrefix: "copy", Exclude: ["app/local/"] },
    });
    await site.ok("PUT kv/copy/local/x", "site");
    await hub.ok("PUT catalog/register", { Node: "n", Address: "192.0.2.1" });
    const { ID } = JSON.parse(await hub.ok("PUT session/create", { NodeChecks: [] })) as { ID: string };
    await hub.ok(`PUT kv/app/b?flags=18446744073709551615&acquire=${ID}&ttl=1h`, "2");
    await hub.ok("DELETE kv/app/a");
    await pass();
    expect(await site.keys()).toEqual({ "copy/b": "2", "copy/größe": "", "copy/local/x": "site" });
    const copy = await site.ok("GET kv/copy/b");
    expect(copy).toContain('"Flags":18446744073709551615');
    expect(copy).not.toMatch(/Session|ExpiresAt/u);
    expect(await site.status()).toMatchObject({ State: "following", Keys: 2, Lag: "0s" });
    expect(JSON.parse(await site.ok("GET kv/copy/a?versions"))).toMatchObject([
      { Operation: "delete", Author: "mirror m" },
      { Operation: "set", AccessorID: "mirror:m" },
    ]);
  });

  test("applies a transaction at one index, and logs nothing while idle or after a reconnection", async () => {
    const { hub, site, pass } = await mirrored({ mode });
    const before = site.lastIndex;
    await hub.commit({ "app/0": "x", "app/1": null, "app/2": "x" });
    await pass();
    expect(site.lastIndex).toBe(before + 1);
    await hub.commit({ other: "x" });
    await pass(70_000);
    hub.become(mode);
    await pass(1000);
    expect([site.lastIndex, await site.keys()]).toEqual([before + 1, await hub.keys("").then(onlyApp)]);
    expect(site.gauges.get("mirror.state m default following")).toBe(1);
    expect(site.gauges.get("mirror.keys m default")).toBe(19);
  });

  test("reports an outage, and catches up after it under a new leader", async () => {
    const { hub, site, pass } = await mirrored({ mode });
    hub.become("down");
    await pass(60_000);
    expect(await site.status()).toMatchObject({ State: "failing", Lag: expect.stringMatching(/^1m0/u) });
    await hub.commit({ "app/0": "later", "app/1": null });
    site.routine.start();
    hub.become(mode);
    await pass(1000);
    expect(await site.keys()).toEqual(await hub.keys());
    expect(await site.status()).not.toHaveProperty("LastError");
  });

  test("stops for a rebuilt source, and resumes by itself only once that is repaired", async () => {
    const { sites, hub, site, pass } = await mirrored({ mode });
    const backup = await hub.snapshot();
    const rebuilt = await sites.add("hub");
    rebuilt.mode = mode;
    rebuilt.tokens.set("s3cr3t", "");
    hub.become("down");
    await pass(1000);
    const stopped = { State: "stopped", Keys: 20, Deletion: { Reason: "empty", Count: 20 } };
    expect(await site.status()).toMatchObject(stopped);
    await site.ok("PUT mirror/m/resume");
    await pass();
    expect(await site.status()).toMatchObject(stopped);
    expect(await site.outcome("PUT kv/app/0", "x")).toStartWith("409");
    await rebuilt.restore(backup);
    await site.ok("PUT mirror/m/resume");
    await pass();
    expect(await site.status()).toMatchObject({ State: "following", Keys: 20 });
  });

  test("follows a restored source that lost little", async () => {
    const { hub, site, pass } = await mirrored({ mode });
    const backup = await hub.snapshot();
    await hub.commit({ "app/0": "new", "app/new": "x" });
    await pass();
    await hub.restore(backup);
    await pass(20_000);
    expect(await site.keys()).toEqual(numbered(0, 20, "v"));
  });

  test("deletes no key that the token can no longer read", async () => {
    const { hub, site, pass } = await mirrored({ mode });
    const reconnect = async (rules: string): Promise<void> => {
      hub.tokens.set("s3cr3t", rules);
      await site.ok("PUT mirror/m/pause");
      await site.ok("PUT mirror/m/resume");
      await pass();
    };
    await reconnect(`node_prefix "" { policy = "read" }`);
    expect(await site.status()).toMatchObject({ State: "failing", Keys: 20 });
    await reconnect(`key_prefix "" { policy = "list" } key "app/7" { policy = "deny" }`);
    const { Deletion } = await site.status();
    expect(Deletion).toMatchObject({ Reason: "unreadable", Count: 1, Keys: ["app/7"] });
    await site.ok(`PUT mirror/m/resume?confirm=${Deletion?.ID}`);
    await pass();
    await hub.commit({ "app/8": null });
    await pass();
    expect(await site.status()).toMatchObject({ State: "following", Keys: 18 });
  });

  test("deletes a key that no URL can name, unless the token may have lost it", async () => {
    const keys = { ...numbered(0, 4, "v"), "app/a\nb": "v", "app/c\nd": "v" };
    const { hub, site, pass } = await mirrored({ mode, keys, mirror: { Token: "" } });
    const whilePaused = async (change: () => unknown): Promise<void> => {
      await site.ok("PUT mirror/m/pause");
      await change();
      await site.ok("PUT mirror/m/resume");
      await pass();
    };
    await whilePaused(() => hub.commit({ "app/a\nb": null }));
    expect(await site.status()).toMatchObject({ State: "following", Keys: 5 });
    hub.tokens.set("s3cr3t", `key_prefix "" { policy = "list" } key_prefix "app/c" { policy = "deny" }`);
    await whilePaused(() => site.ok("PUT mirror/m", { ...fromHub, Token: "s3cr3t" }));
    expect((await site.status()).Deletion).toMatchObject({ Reason: "unreadable", Count: 1 });
  });

  test("applies each state after the delay, and skips one that a pause has outlasted", async () => {
    const { hub, site, pass } = await mirrored({ mode, keys: { "app/a": "1" }, mirror: { Delay: "10s" } });
    for (const value of ["2", "bad"]) {
      await hub.commit({ "app/a": value });
      await pass(4000);
    }
    expect(await site.keys()).toEqual({ "app/a": "1" });
    expect(await site.status()).toMatchObject({ Pending: 2, Lag: "0s" });
    await pass(3000);
    await site.ok("PUT mirror/m/pause");
    await hub.commit({ "app/a": "3" });
    await site.ok("PUT mirror/m/resume");
    await pass(11_000);
    const versions = JSON.parse(await site.ok("GET kv/app/a?versions&values")) as { Value: string }[];
    expect(versions.map(({ Value }) => atob(Value))).toEqual(["3", "2", "1"]);
  });
});

function onlyApp(keys: Record<string, string>): Record<string, string> {
  return Object.fromEntries(Object.entries(keys).filter(([key]) => key.startsWith("app/")));
}

test("it copies the keys that a new policy of Consul reveals, although no index changes", async () => {
  const { hub, site, pass } = await mirrored({ mode: "consul", keys: { "app/a": "1" } });
  const hide = (...keys: readonly string[]): unknown =>
    hub.tokens.set(
      "s3cr3t",
      `key_prefix "" { policy = "list" } ${keys.map((key) => `key "${key}" { policy = "deny" }`).join(" ")}`,
    );
  hide("app/b", "app/c");
  await pass(20_000);
  await hub.commit({ "app/b": "1", "app/c": "1" });
  await pass();
  expect((await site.status()).Keys).toBe(1);
  hide("app/c");
  await pass(330_000);
  expect((await site.status()).Keys).toBe(2);
  hide();
  await pass(35_000);
  expect((await site.status()).Keys).toBe(3);
});

test("it fails for a prefix that Consul would redirect to another folder", async () => {
  const { site } = await mirrored({ mode: "consul", mirror: { Prefix: "app//" } });
  expect((await site.status()).LastError).toContain('Consul cannot list "app//"');
});

test("a new leader, and a restored snapshot, resume the stream at the stored position", async () => {
  const { hub, site, pass } = await mirrored();
  const backup = await site.snapshot();
  await hub.commit({ "app/0": "later" });
  await pass();
  for (const restart of [async () => site.routine.start(), () => site.restore(backup)]) {
    hub.requests.length = 0;
    await restart();
    await pass();
    expect(hub.requests.at(-1)).toMatch(/^\/v1\/stream\?.*index=\d+/u);
    expect(await site.keys()).toEqual(await hub.keys());
  }
});

test("a frozen address gives way to the next, and does not block the creation", async () => {
  const sites = new Sites();
  const [ice, hub, site] = [await sites.add("ice"), await sites.add("hub"), await sites.add("site")];
  [ice.mode, hub.mode] = ["frozen", "down"];
  await hub.commit({ "app/a": "1" });
  const created = site.ok("PUT mirror/m", { ...fromHub, From: ["ice", "hub"] });
  await sites.clock.pass(2000);
  await created;
  hub.become("proconsul");
  await sites.clock.pass(11_000);
  expect(await site.status()).toMatchObject({ State: "following", Address: "http://hub", Keys: 1 });
});

test("a confirmation allows only the deletion that was shown", async () => {
  const { hub, site, pass } = await mirrored();
  await hub.commit(numbered(0, 11, null));
  await pass();
  const first = (await site.status()).Deletion;
  expect(first).toMatchObject({ Reason: "large", Count: 11, Total: 20 });
  expect(await site.outcome("PUT mirror/m/resume?confirm=00")).toStartWith("409 Conflicting mirror");
  await hub.commit(numbered(11, 12, null));
  await site.ok(`PUT mirror/m/resume?confirm=${first?.ID}`);
  await pass();
  const second = await site.status();
  expect(second).toMatchObject({ State: "stopped", Keys: 20, Deletion: { Count: 12 } });
  await site.ok(`PUT mirror/m/resume?confirm=${second.Deletion?.ID}`);
  await pass();
  await hub.commit(numbered(12, 13, null));
  await pass();
  expect(await site.keys()).toEqual(numbered(13, 20, "v"));
});

test("many small deletions stop it too, also across leaders", async () => {
  const { hub, site, pass } = await mirrored();
  for (let at = 0; at < 20; at += 1) {
    await hub.commit(numbered(at, at + 1, null));
    site.routine.start();
    await pass();
  }
  expect(await site.status()).toMatchObject({ State: "stopped", Keys: 10 });
});

test("the first copy deletes no local key unasked, and neither does a wider update", async () => {
  const { site, pass } = await mirrored({ mirror: { Exclude: ["app/own"] } });
  await site.ok("PUT kv/app/own", "x");
  expect(await site.outcome("PUT mirror/m", fromHub)).toContain("an exclusion needs the token again");
  await site.ok("PUT mirror/m", { ...fromHub, Token: "s3cr3t" });
  await pass();
  expect((await site.status()).Deletion).toMatchObject({ Reason: "local", Keys: ["app/own"] });
  const stranger = await site.outcome("GET mirror/m", "", `operator = "read"`);
  expect(stranger).toContain('"Keys":[]');
});

test("every write to a mirrored key is refused, unless the mirror is paused or deleted", async () => {
  const { hub, site, pass } = await mirrored();
  const session = "session=00000000-0000-4000-8000-000000000001";
  const refusal = 'is copied from http://hub by the mirror "m". Change it there, or pause the mirror';
  for (const line of [
    ...["", "cas=0", "add=1", "sequence", "renew=1s"].map((query) => `PUT kv/app/0?${query}`),
    ...["", "&queue=0s"].map((query) => `PUT kv/app/0?${session.replace("session", "acquire")}${query}`),
    ...["app/0", "app/?recurse", "a?recurse", "?recurse"].map((path) => `DELETE kv/${path}`),
    ...["claim/app/", "ack/app/0"].map((path) => `PUT queue/${path}?${session}`),
    "PUT kv-history/revert?key=app/0&version=1",
  ]) {
    const outcome = await site.outcome(line);
    expect(outcome, line).toStartWith("409 Key is mirrored: ");
    expect(outcome).toEndWith(refusal);
  }
  expect(await site.outcome("PUT txn", [{ KV: { Verb: "set", Key: "app/x" } }])).toMatch(
    /^409.*is mirrored/u,
  );
  await site.ok("PUT txn", [{ KV: { Verb: "get", Key: "app/0" } }, { KV: { Verb: "set", Key: "own" } }]);
  await site.ok("PUT kv-history/purge?key=app/0");

  await site.ok("PUT mirror/m/pause");
  await site.commit({ "app/0": "fix", "app/1": null, "app/extra": "x", own: null });
  await site.ok("PUT kv/app/2?ttl=1h", "v");
  await hub.commit({ "app/3": "new" });
  await pass(5000);
  expect(await site.status()).toMatchObject({ State: "paused", Lag: "5s" });
  await site.ok("PUT mirror/m/resume");
  await pass();
  expect(await site.keys()).toEqual(await hub.keys());
  expect(await site.ok("GET kv/app/2")).not.toContain("ExpiresAt");
  await site.ok("DELETE mirror/m");
  await site.ok("PUT kv/app/0", "own");
  expect(await site.outcome("GET mirror/m")).toBe('404 Mirror not found: "m"');
});

test("it repairs a key that the end of a session deletes", async () => {
  const { hub, site, pass } = await mirrored();
  await site.ok("PUT catalog/register", { Node: "n", Address: "192.0.2.1" });
  const created = await site.ok("PUT session/create", { NodeChecks: [], Behavior: "delete" });
  const { ID } = JSON.parse(created) as { ID: string };
  await site.ok("PUT mirror/m/pause");
  await site.ok(`PUT kv/app/0?acquire=${ID}`, "v");
  await site.ok("PUT mirror/m/resume");
  await pass();
  await site.ok(`PUT session/destroy/${ID}`);
  await pass();
  expect(await site.keys()).toEqual(await hub.keys());
});

test("the waiters of a lock do not recreate a key that it deletes", async () => {
  const { hub, site, pass } = await mirrored();
  await site.ok("PUT catalog/register", { Node: "n", Address: "192.0.2.1" });
  await site.ok("PUT mirror/m/pause");
  const outcomes: Promise<string>[] = [];
  for (const value of ["holder", "first", "second"]) {
    const created = await site.ok("PUT session/create", { NodeChecks: [], LockDelay: "0s" });
    const { ID } = JSON.parse(created) as { ID: string };
    outcomes.push(site.outcome(`PUT kv/app/0?acquire=${ID}&queue=1m`, value));
    await pass();
  }
  await site.ok("PUT mirror/m/resume");
  await pass();
  await hub.commit({ "app/0": null });
  await pass(5000);
  expect(await site.keys()).toEqual(await hub.keys());
  const refused = expect.stringMatching(/^409 Key is mirrored/u) as string;
  expect(await Promise.all(outcomes)).toEqual(["200 true", refused, refused]);
});

test("mirrors form chains, but no loop", async () => {
  const { sites, hub, pass } = await mirrored({ mirror: { TargetPrefix: "copy/", Exclude: ["app/up/"] } });
  const edge = await sites.add("edge");
  await edge.ok("PUT mirror/m", { From: ["site"], Prefix: "copy/", TargetPrefix: "last/" });
  await hub.commit({ "app/0": "far" });
  await pass();
  expect(await edge.ok("GET kv/last/0?raw")).toBe("far");
  const back = { From: ["edge"], Prefix: "last/sub/" };
  expect(await hub.outcome("PUT mirror/back", { ...back, TargetPrefix: "app/" })).toMatch(/^409.*a loop/u);
  expect(await hub.outcome("PUT mirror/back", fromHub)).toMatch(/^409.*a loop/u);
  await hub.ok("PUT mirror/aside", { ...back, TargetPrefix: "app/other/" });
  await hub.ok("PUT mirror/up", { From: ["site"], Prefix: "copy/up/", TargetPrefix: "app/up/" });

  edge.become("down");
  await hub.ok("PUT mirror/late", { ...back, TargetPrefix: "app/sub/" });
  edge.become("proconsul");
  await pass(1000);
  expect(await hub.status("late")).toMatchObject({
    State: "failing",
    LastError: expect.stringMatching(/loop/u),
  });
  for (const name of ["aside", "up"]) expect(await hub.status(name)).toMatchObject({ State: "following" });
});

test("it copies between namespaces, and waits whole for room in the quota", async () => {
  const sites = new Sites();
  const [hub, site] = [await sites.add("hub"), await sites.add("site")];
  await hub.ok("PUT namespace", { Name: "red" });
  await site.ok("PUT namespace", { Name: "blue", Quota: { Keys: 3 } });
  await hub.commit(numbered(0, 2, "v"), "ns=red");
  await site.ok("PUT mirror/m?ns=blue", { ...fromHub, SourceNamespace: "red" });
  await sites.clock.pass(50);
  await hub.commit(numbered(2, 4, "v"), "ns=red");
  await sites.clock.pass(50);
  expect(JSON.parse(await site.ok("GET mirrors?ns=*"))).toMatchObject([
    { Namespace: "blue", Status: { State: "failing", Keys: 2, LastError: expect.stringMatching(/3 keys/u) } },
  ]);
  await site.ok("PUT kv/app/0", "default");
  await hub.commit({ "app/0": null }, "ns=red");
  await sites.clock.pass(1000);
  expect(await site.keys("ns=blue")).toEqual(numbered(1, 4, "v"));
  expect(await site.status("m?ns=blue")).toMatchObject({ State: "following" });
});

/** A refused write changes nothing, so these tests share their sites. */
const sharedSites = once(() => mirrored({ keys: { "app/a": "" } }));

test.each([
  ["M", {}, "400 Invalid mirror: a name has"],
  ["n", { Name: "other" }, "400 Invalid mirror: the names"],
  ["n", { From: [] }, "400 Invalid mirror: From must have"],
  ["n", { From: ["unix:///run/a.sock"] }, "400 Invalid mirror: address 1"],
  ["n", { From: ["http://hub?token=s3cr3t"] }, "400 Invalid mirror: address 1"],
  ["n", { From: ["hub", "http://a:s3cr3t@hub"] }, "400 Invalid mirror: address 2"],
  ["n", { Prefix: "/app" }, "400 Invalid mirror: Prefix must not"],
  ["n", { Exclude: ["local/"] }, "400 Invalid mirror: the exclusion"],
  ["n", { Delay: "25h" }, "400 Invalid mirror: Delay"],
  ["n", { Token: "s3cr3t\nmore" }, "400 Invalid mirror: Token has a second line"],
  ["n", { TLS: { CACert: "s3cr3t" } }, "400 Invalid mirror: TLS.CACert has no certificate"],
  ["n", { TLS: { ServerName: "hub" } }, "400 Invalid mirror: with TLS settings"],
  ["n", { Prefx: "a" }, "400 Request decode failed"],
  ["n", { TargetPrefix: "app/sub" }, '409 Conflicting mirror: the target "app/sub/" overlaps'],
  ["m?cas=0", {}, '409 Conflicting mirror: "m" already exists'],
  ["m?cas=1", {}, '409 Conflicting mirror: "m" has changed'],
  ["n?cas=1", {}, "404 Mirror not found"],
  ["m", { From: ["elsewhere"] }, "400 Invalid mirror: a new address needs the token again"],
])("refuses %s with %j", async (name, fields, expected) => {
  const { site } = await sharedSites();
  const outcome = await site.outcome(`PUT mirror/${name}`, { ...fromHub, ...fields });
  expect(outcome).toStartWith(expected);
  expect(outcome).not.toContain("s3cr3t");
});

test("a change needs operator:write and the whole target", async () => {
  const { site } = await mirrored();
  const rules = `operator = "write" key_prefix "" { policy = "write" } key "app/7" { policy = "read" }`;
  for (const line of ["PUT mirror/m", "PUT mirror/m/pause", "PUT mirror/m/resume", "DELETE mirror/m"])
    expect(await site.outcome(line, { ...fromHub, TargetPrefix: "free/" }, rules)).toStartWith("403");
  expect(await site.outcome("PUT mirror/n", { ...fromHub, TargetPrefix: "free/" }, rules)).toStartWith("200");
});

test("the token shows neither in replies nor in a decoded snapshot, and progress is no difference", async () => {
  const { hub, site, pass } = await mirrored();
  const updated = await site.ok("PUT mirror/m", fromHub);
  expect(updated + (await site.ok("GET mirrors"))).not.toContain("s3cr3t");
  expect(updated).toContain('"HasToken":true');
  const before = recordsOf(await site.snapshot());
  const record = before.map(renderRecord).find(({ name }) => name === "Mirror");
  expect(redacted("", JSON.parse(record?.json ?? "") as SettingValue)).toMatchObject({
    Name: "m",
    Token: "hidden",
    TLS: { PrivateKey: "hidden" },
  });
  await hub.commit({ "app/0": "new" });
  await pass();
  const after = itemsOf(recordsOf(await site.snapshot()));
  expect(after.get("mirror")?.has("m")).toBe(true);
  expect(diffStates(itemsOf(before), after, { kinds: [], prefixes: [] })).toMatchObject([{ kind: "kv" }]);
});

test("mirrors and older servers exclude each other", async () => {
  const { hub, site } = await mirrored();
  const level = features.mirrors.level - 1;
  const kinds = [...rollbackObstacles(site.context, level)].map(({ Kind }) => Kind);
  expect(kinds).toEqual(["mirrors", "mirror commands in the log"]);
  const own = hub.context.pool.localMember();
  hub.members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: String(level) } });
  expect(await hub.outcome("PUT mirror/m", fromHub)).toMatch(/A mirror requires .*old does not/u);
});
