import { expect, spyOn, test } from "bun:test";
import { DirEntry } from "../../wire/kv/structs.ts";
import { CoordinationWorld } from "../testing/coordination-world.ts";

test("the watchers of a key share one rendering, which equals that of a plain read", async () => {
  const world = await CoordinationWorld.open();
  await world.text("PUT kv/k", "old");
  const index = Number((await world.entry())?.["ModifyIndex"]);
  const watchers = ["", "", "", "&pretty"].map((flag) => world.send(`GET kv/k?index=${index}${flag}`));
  await world.clock.pass(1);
  using renderings = spyOn(DirEntry, "writeJson");
  await world.text("PUT kv/k?ttl=1h", "new");
  const texts = (await Promise.all(watchers)).map(({ text }) => text);
  expect(renderings).toHaveBeenCalledTimes(2);
  const plain = await world.text("GET kv/k");
  expect(texts).toEqual([plain, plain, plain, await world.text("GET kv/k?pretty")]);
  await world.text("PUT kv/k?renew=2h");
  const renewed = await world.text("GET kv/k");
  expect(renewed).not.toBe(plain);
  expect(await world.text(`GET kv/k?index=${index}`)).toBe(renewed);
});
