import { expect, test } from "bun:test";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { DiscoveryError } from "../host.ts";
import { cachedCredentials } from "./transfer.ts";

test("credentials outlast a failed reload only while they are valid", async () => {
  const clock = new ManualClock();
  let isUp = true;
  const get = cachedCredentials(clock, () =>
    isUp ? Promise.resolve("token") : Promise.reject(new DiscoveryError("down")),
  );
  await get();

  isUp = false;
  clock.advance(299_999);
  expect(await get()).toBe("token");

  clock.advance(1);
  expect(await rejection(get())).toThrow("down");
});
