import { expect, test } from "bun:test";
import { testPool } from "../../server/testing/kit.ts";
import { featuresInLog } from "../../state/cluster/log-use.ts";
import { casKeepingTtl, DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { kvsApply } from "../../wire/rpc/methods.ts";
import { CoordinationWorld as World, indexOf } from "../testing/coordination-world.ts";

test("?ttl=keep leaves the expiry that the key has at the write, also after a renewal", async () => {
  const world = await World.open();
  const index = indexOf(await world.send("PUT kv/k?ttl=1h", "1"));
  await world.text("PUT kv/k?renew=2h");
  const { ExpiresAt } = { ...(await world.entry()) };
  await world.clock.pass(1_000);

  expect(await world.text(`PUT kv/k?ttl=keep&cas=${index}`, "2")).toBe("true");
  expect(await world.text(`PUT kv/k?ttl=keep&cas=${index}`, "3")).toBe("false");
  expect(await world.entry()).toMatchObject({ Value: btoa("2"), ExpiresAt: expect.any(String) as string });
  expect(await world.entry()).toMatchObject({ ExpiresAt });
  expect(featuresInLog(world.store)).toContain("kept-ttl");
});

test("?ttl=keep needs ?cas and write permission, and creates a permanent key", async () => {
  const world = await World.open();
  expect(await world.text("PUT kv/k?ttl=keep")).toBe("400 ?ttl=keep requires ?cas");
  expect(await world.text("PUT kv/k?ttl=keep&cas=0", "", 'key "k" { policy = "read" }')).toStartWith("403");

  expect(await world.text("PUT kv/k?ttl=keep&cas=0")).toBe("true");
  expect(await world.entry()).not.toHaveProperty("ExpiresAt");
});

test.each(["", "&add=1"])("a revert to the version of ?ttl=1h%s keeps the key's expiry", async (verb) => {
  const world = await World.open();
  await world.text("PUT kv-history/rule", { Prefix: "" });
  const version = indexOf(await world.send(`PUT kv/k?ttl=1h${verb}`));
  await world.text("PUT kv/k?ttl=2h", "later");
  const { ExpiresAt = "none", Value } = { ...(await world.entry()) };

  expect(await world.text(`PUT kv-history/revert?key=k&version=${version}`)).toBe("true");
  expect(await world.entry()).toMatchObject({ ExpiresAt });
  expect(await world.entry()).not.toMatchObject({ Value });
});

test("the agent and the leader refuse ?ttl=keep beside an older server", async () => {
  const world = await World.open();
  const own = testPool.localMember();
  world.members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: "15" } });
  const request = KVSRequest.make({ Op: casKeepingTtl, DirEnt: DirEntry.make({ Key: utf8ByteString("k") }) });

  expect(await world.text("PUT kv/k?ttl=keep&cas=0")).toStartWith("501");
  expect(await world.rpc.call(kvsApply, request).catch(String)).toContain("old does not");
  expect(await world.entry()).toBeUndefined();
});
