/** Tests key loading against a local fake identity provider. */
import { expect, test } from "bun:test";
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { Settings } from "../../config/settings.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { testCertificates, type TestCertificate } from "../../runtime/testing/certificates.ts";
import { tokenKeys, type TokenKeys } from "./token-keys.ts";

const [first, second] = [1, 2].map(() => generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey) as [
  KeyObject,
  KeyObject,
];

/** The fake provider's responses. `keys: undefined` makes it fail. */
interface Provider extends Disposable {
  readonly url: string;
  issuer: string;
  keys: readonly KeyObject[] | undefined;
}

function provider(tls?: TestCertificate): Provider {
  const server = Bun.serve({
    port: 0,
    ...(tls === undefined ? {} : { tls: { cert: tls.cert, key: tls.key } }),
    hostname: "127.0.0.1",
    fetch: ({ url }) => {
      if (url.endsWith("/.well-known/openid-configuration")) {
        return Response.json({ issuer: state.issuer, jwks_uri: `${state.url}/keys` });
      }
      if (state.keys === undefined) return new Response("", { status: 500 });
      return Response.json({ keys: state.keys.map((key) => key.export({ format: "jwk" })) });
    },
  });
  const url = server.url.origin;
  const state: Provider = { url, issuer: url, keys: [first], [Symbol.dispose]: () => void server.stop(true) };
  return state;
}

const keysFrom = (given: Readonly<Record<string, string>>, clock = new ManualClock()): TokenKeys =>
  tokenKeys(new Settings({ auto_config: { authorization: { static: given } } }), clock);

test.each([
  ["jwks", "/keys"],
  ["oidc_discovery", ""],
])("%s trusts its configured CA", async (source, path) => {
  const { authority, leaf } = testCertificates(["127.0.0.1"]);
  using from = provider(leaf);
  const url = { [`${source}_url`]: from.url + path };
  expect(await rejection(keysFrom(url).current())).toThrow("unknown authority");
  expect(await keysFrom({ ...url, [`${source}_ca_cert`]: authority.cert }).current()).toHaveLength(1);
});

test("a JWKS is cached, and refetched for an unknown key", async () => {
  using from = provider();
  const clock = new ManualClock();
  const keys = keysFrom({ jwks_url: `${from.url}/keys` }, clock);
  const isOnly = async (key: KeyObject): Promise<boolean> => {
    const [found, ...others] = await keys.current();
    return others.length === 0 && found?.equals(key) === true;
  };
  expect(await isOnly(first)).toBe(true);

  from.keys = [second];
  clock.advance(10_000);
  expect(await isOnly(first)).toBe(true);

  expect(await Array.fromAsync(keys.updates?.(1) ?? [])).toHaveLength(1);
  expect(await isOnly(second)).toBe(true);
});

test("OIDC discovery supplies the JWKS and the issuer", async () => {
  using from = provider();
  const keys = keysFrom({ oidc_discovery_url: from.url });
  expect(keys.issuer).toBe(from.url);
  expect((await keys.current())[0]?.equals(first)).toBe(true);
});

test("a failing provider or a mismatched issuer yields no keys", async () => {
  using from = provider();
  from.keys = undefined;
  const failing = keysFrom({ jwks_url: `${from.url}/keys` });
  expect(await rejection(failing.current())).toThrow("returned status 500");
  from.issuer = "http://example.com";
  expect(await rejection(keysFrom({ oidc_discovery_url: from.url }).current())).toThrow(
    "reports a different issuer",
  );
});

test("an invalid configured key is named in the error", () => {
  const given = { auto_config: { authorization: { static: { jwt_validation_pub_keys: ["x"] } } } };
  expect(() => tokenKeys(new Settings(given), new ManualClock())).toThrow("JWTValidationPubKeys[0]");
});
