import { expect, test } from "bun:test";
import { settled } from "../../lib/testing/manual-clock.ts";
import { HttpWorld } from "../testing/world.ts";

test("deleted keys are reported as filtered by the state of the first slice", async () => {
  const world = new HttpWorld();
  for (let at = 0; at < 300; at += 1) await world.send(`PUT kv/other/${at}`, "value");
  await world.send("PUT kv/app/hidden", "value");
  await world.send("DELETE kv/app/hidden");
  const { clock } = world;
  const now = clock.monotonicMs.bind(clock);
  clock.monotonicMs = () => (clock.spend(5), now());
  const rules = 'key_prefix "app/" { policy = "write" } key "app/hidden" { policy = "deny" }';

  const listing = world.send("GET kv/app/?deleted", "", rules);
  await settled();
  await world.send("PUT kv/app/hidden", "again");
  await clock.pass(1_000);
  expect((await listing).headers["X-Consul-Results-Filtered-By-Acls"]).toBe("true");
});
