/** Tests fetching, refreshing and failure handling of remote key sets. */
import { expect, test } from "bun:test";
import { generateKeyPairSync, sign } from "node:crypto";
import { JwtError } from "../../acl/jwt/jwt.ts";
import { messageOf } from "../../lib/errors.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { claimsSignedBy, discover, fetchedKeys } from "./key-source.ts";

function createSigner() {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const text = `${Buffer.from('{"alg":"EdDSA"}').toString("base64url")}.e30`;
  return {
    keySet: JSON.stringify({ keys: [publicKey.export({ format: "jwk" })] }),
    token: `${text}.${sign(null, Buffer.from(text), privateKey).toString("base64url")}`,
  };
}

const old = createSigner();
const rotated = createSigner();
const unknownKey = "no known key successfully validated the token signature";

/** Returns a source that has just fetched the old key. The test completes each further fetch. */
async function startSource() {
  const clock = new ManualClock();
  const fetches: ReturnType<typeof Promise.withResolvers<string>>[] = [];
  const source = fetchedKeys(clock, () => {
    const pending = Promise.withResolvers<string>();
    fetches.push(pending);
    return pending.promise;
  });
  const logIn = (token: string) => claimsSignedBy(source, token, []).then(() => "accepted", messageOf);

  const first = Promise.all([source.current(), source.current()]);
  fetches.pop()?.resolve(old.keySet);
  await first;
  return { clock, fetches, logIn, source };
}

test("after a failed first fetch, callers share the next one that the rate limit allows", async () => {
  const clock = new ManualClock();
  const bodies = ["{}", old.keySet];
  const source = fetchedKeys(clock, () => Promise.resolve(bodies.shift() ?? ""));
  expect(await rejection(source.current())).toThrow("no list of keys");

  const waiting = Promise.all([source.current(), source.current()]);
  await clock.pass(999);
  expect(bodies).toHaveLength(1);

  await clock.pass(1);
  expect((await waiting).flat()).toHaveLength(2);
});

test("a withdrawn key ends after five minutes, without a token of the new one", async () => {
  const { clock, fetches, logIn } = await startSource();
  await clock.pass(299_999);
  expect([await logIn(old.token), fetches.length]).toEqual(["accepted", 0]);

  await clock.pass(1);
  const waiting = logIn(old.token);
  fetches[0]?.resolve(rotated.keySet);
  await clock.pass(1_000);
  fetches[1]?.resolve(rotated.keySet);
  expect(await waiting).toBe(unknownKey);
});

test("a refresh that hangs delays logins for three seconds, and one that fails is repeated later", async () => {
  const { clock, fetches, logIn } = await startSource();
  await clock.pass(300_000);
  const outcomes: string[] = [];
  void logIn(old.token).then((outcome) => outcomes.push(outcome));
  await clock.pass(2_999);
  expect(outcomes).toEqual([]);
  await clock.pass(1);
  expect([outcomes, await logIn(old.token)]).toEqual([["accepted"], "accepted"]);

  fetches[0]?.reject(new JwtError("down"));
  await clock.pass(29_000);
  expect([await logIn(old.token), fetches.length]).toEqual(["accepted", 1]);

  await clock.pass(2_000);
  const next = logIn(old.token);
  fetches[1]?.reject(new JwtError("down"));
  expect([await next, fetches.length]).toEqual(["accepted", 2]);
});

test("a refresh hides no bug behind the old keys", async () => {
  const { clock, fetches, logIn } = await startSource();
  await clock.pass(300_000);
  const waiting = logIn(old.token);
  fetches[0]?.reject(new TypeError("a bug"));
  expect(await waiting).toBe("a bug");
});

test("cached keys stay in use while a refetch hangs, and after it fails", async () => {
  const { clock, fetches, logIn } = await startSource();
  const waiting = logIn(rotated.token);
  await clock.pass(5_000);
  expect(await logIn(old.token)).toBe("accepted");

  fetches[0]?.reject(new JwtError("down"));
  expect(await waiting).toBe("down");
  expect(await logIn(old.token)).toBe("accepted");
  expect(fetches).toHaveLength(1);
});

test("a new key waits out the rate limit, and its fetch retires the old key", async () => {
  const { clock, fetches, logIn } = await startSource();
  const early = logIn(rotated.token);
  await clock.pass(999);
  expect(fetches).toHaveLength(0);

  await clock.pass(1);
  const late = logIn(rotated.token);
  await settled();
  fetches[0]?.resolve(rotated.keySet);
  expect([await early, await late]).toEqual(["accepted", "accepted"]);

  const retired = logIn(old.token);
  await clock.pass(1_000);
  fetches[1]?.resolve(rotated.keySet);
  expect(await retired).toBe(unknownKey);
});

test("a fetch that began before a token arrived does not reject it", async () => {
  const { clock, fetches, logIn } = await startSource();
  const early = logIn(rotated.token);
  await clock.pass(3_000);
  const late = [logIn(rotated.token), logIn(rotated.token)];
  await settled();

  fetches[0]?.resolve(old.keySet);
  expect(await early).toBe(unknownKey);
  await settled();

  fetches[1]?.resolve(rotated.keySet);
  expect(await Promise.all(late)).toEqual(["accepted", "accepted"]);
});

test("at most 4,096 tokens wait, fewer if they are long, and they share one fetch", async () => {
  const { clock, fetches, logIn, source } = await startSource();
  const waitWith = async (length: number) =>
    source.updates?.(length)[Symbol.asyncIterator]().next().then(String, messageOf);

  for (const round of [0, 1]) {
    const waiting = [waitWith(256 * 1024), ...Array.from({ length: 4_096 - 16 }, () => waitWith(1_000))];
    expect(await logIn(rotated.token)).toContain("too many tokens are waiting");
    expect(await logIn(old.token)).toBe("accepted");

    await clock.pass(1_000);
    expect(fetches).toHaveLength(round + 1);
    fetches[round]?.reject(new JwtError("down"));
    expect(new Set(await Promise.all(waiting))).toEqual(new Set(["down"]));
  }
});

test("a malformed token neither waits nor causes a fetch", async () => {
  const { clock, fetches, logIn } = await startSource();
  clock.advance(60_000);

  expect(await logIn("a.b")).toContain("error parsing token");
  expect(await logIn("e30.e30.YQ")).toContain("is not accepted");
  expect(fetches).toHaveLength(0);
});

const facts = {
  issuer: "https://id.example.com",
  jwks_uri: "https://keys.example.com/",
  token_endpoint: "https://id.example.com/token",
};

test.each([
  [{ ...facts, issuer: "https://other.example.com" }, "reports a different issuer"],
  [{ ...facts, jwks_uri: undefined }, "has no jwks_uri"],
  [{ ...facts, jwks_uri: 1 }, "has no jwks_uri"],
  [{ ...facts, token_endpoint: "http://id.example.com/token" }, "has a token_endpoint without TLS"],
  ["no object", "reports a different issuer"],
])("a provider with the discovery document %j is rejected", async (output, text) => {
  const read = (): Promise<string> => Promise.resolve(JSON.stringify(output));
  expect(await rejection(discover(facts.issuer, read))).toThrow(text);
});

test("discovery determines how the client secret is sent", async () => {
  const send = async (authMethods: readonly string[]): Promise<boolean> => {
    const output = JSON.stringify({ ...facts, token_endpoint_auth_methods_supported: authMethods });
    return (await discover(facts.issuer, () => Promise.resolve(output))).takesSecretInBody;
  };
  expect(await send(["client_secret_post"])).toBe(true);
  expect(await send(["client_secret_basic", "client_secret_post"])).toBe(false);
});
