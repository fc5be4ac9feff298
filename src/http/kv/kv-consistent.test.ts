import { expect, spyOn, test } from "bun:test";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";

test.each(["k?raw", "?recurse", "?keys", "?recurse&limit=1", "?keys&at=latest", "?keys&match=k"])(
  "a consistent read of %s waits for a quorum",
  async (target) => {
    const world = await World.open();
    await world.text("PUT kv/k", "v");
    const expected = await world.text(`GET kv/${target}`);
    const quorum = Promise.withResolvers<void>();
    spyOn(world.context.consensus, "verifyLeader").mockReturnValue(quorum.promise);
    const read = await world.start(`GET kv/${target}&consistent`);
    expect(read.text).toBeUndefined();
    quorum.resolve();
    await world.clock.pass(1);
    expect(read.text).toBe(expected);
  },
);
