/** Tests fetching, refreshing and failure handling of remote key sets. */
import { expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import { JwtError } from "../../acl/jwt/jwt.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { discover, fetchedKeys } from "./key-source.ts";

const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const set = JSON.stringify({ keys: [publicKey.export({ format: "jwk" })] });

test("cached keys stay in use while the key set is unavailable", async () => {
  const clock = new ManualClock();
  let [isUp, readCount] = [false, 0];
  const source = fetchedKeys(clock, () => {
    readCount += 1;
    return isUp ? Promise.resolve(set) : Promise.reject(new JwtError("down"));
  });
  // Without cached keys, every request retries.
  for (let attempt = 0; attempt < 2; attempt += 1) {
    expect(await rejection(source.current(false))).toThrow("down");
  }
  isUp = true;
  const [keys] = await Promise.all([source.current(false), source.current(false)]);
  expect(readCount).toBe(3);
  isUp = false;
  clock.advance(10_000);
  expect(await rejection(source.current(true))).toThrow("down");
  expect(await source.current(true)).toBe(keys);
  expect(await source.current(false)).toBe(keys);
  expect(readCount).toBe(4);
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
