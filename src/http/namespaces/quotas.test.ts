import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { contenderTimeouts } from "../../server/coordination/timeouts.ts";
import { contextIn } from "../../server/namespaces/binding.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";

/** Opens the namespace `team` with the sessions `x` and `y`. */
async function teamWith(Quota: object): Promise<World> {
  const world = await World.open();
  await world.text("PUT namespace", { Name: "team" });
  for (const id of "xy")
    await world.createSession(id, { Namespace: "team", Behavior: "delete", LockDelay: "5s" });
  await world.text("PUT namespace/team", { Quota });
  contenderTimeouts(contextIn(world.context, "team"), silentLog).start();
  return world;
}

test("a waiter reserves the key that its grant may create", async () => {
  const world = await teamWith({ Keys: 2 });
  await world.text("PUT kv/k?ns=team&acquire=x&queue=0s");
  const waiter = await world.start("PUT kv/k?ns=team&acquire=y&queue=60s");
  await world.text("PUT session/destroy/x?ns=team");
  expect(await world.text("PUT kv/one?ns=team")).toBe("true");
  expect(await world.text("PUT kv/two?ns=team")).toStartWith("413");
  await world.clock.pass(6000);
  expect([waiter.text, await world.text("GET kv/?keys&ns=team")]).toEqual(["true", '["k","one"]']);
});

test.each([{ Keys: 1 }, { Bytes: 8 }])("arrivals at barriers count against %j", async (quota) => {
  const world = await teamWith(quota);
  const arrive = (key: string) => world.start(`PUT barrier/${key}?ns=team&session=x&count=2&wait=60s`);
  const first = await arrive("first");
  expect(first.text).toBeUndefined();
  await first.disconnect();
  expect((await arrive("second")).text).toStartWith("Namespace quota exceeded");
});
