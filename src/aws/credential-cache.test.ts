import { expect, test } from "bun:test";
import { ManualClock, settled } from "../lib/testing/manual-clock.ts";
import { AwsCredentialCache } from "./credential-cache.ts";

const hourMs = 3_600_000;

/** Returns a cache whose credentials expire in a minute, and whose source hangs until `resume`. */
async function openCache() {
  const clock = new ManualClock();
  const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
  let callCount = 0;
  const cache = new AwsCredentialCache({
    environment: (name) => (name === "AWS_CONTAINER_CREDENTIALS_FULL_URI" ? "http://127.0.0.1/keys" : ""),
    readFile: () => Promise.resolve(""),
    run: () => expect.unreachable(),
    wallMs: () => clock.wallMs(),
    call: async () => {
      callCount += 1;
      if (callCount > 1) await resumed;
      const Expiration = new Date(clock.wallMs() + hourMs).toISOString();
      const keys = { AccessKeyId: `key${callCount}`, SecretAccessKey: "s", Token: "t", Expiration };
      return { status: 200, headers: {}, body: JSON.stringify(keys) };
    },
  });

  const first = await cache.get();
  clock.advance(hourMs - 60_000);
  return { clock, cache, first, resume };
}

test("unexpired credentials stay in use while their refresh hangs", async () => {
  const { clock, cache, first, resume } = await openCache();
  expect(await cache.get()).toBe(first);
  await clock.pass(30_000);
  expect(await cache.get()).toBe(first);

  resume();
  await settled();
  expect((await cache.get()).accessKeyId).toBe("key2");
});

test.each(["expired", "rejected"])("%s credentials wait for the refresh", async (state) => {
  const { clock, cache, first, resume } = await openCache();
  await cache.get();
  if (state === "expired") clock.advance(60_000);
  else cache.invalidate(first);

  const next = cache.get();
  resume();
  expect((await next).accessKeyId).toBe("key2");
});
