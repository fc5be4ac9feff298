/** Tests the `auto_config` keys of clients and servers. */
import { expect, test } from "bun:test";
import { generateKeyPairSync, sign } from "node:crypto";
import { Settings, type SettingTree } from "../../config/settings.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { messageOf } from "../../lib/errors.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { AutoConfigRequest } from "../../wire/structs/auto-config.ts";
import { readRequest, writeRequest } from "../../wire/x509/requests.ts";
import { autoConfigHandler } from "../server/auto-config-authorizer.ts";
import { certificateRequest } from "./certificate-request.ts";
import { keyTools } from "../../runtime/certificates/keys.ts";

const base = testLoad("").config;
const configOf = (auto_config: SettingTree) => ({
  ...base,
  dataDir: undefined,
  connectEnabled: false,
  settings: new Settings({ auto_config }),
});
const shared = { clock: new ManualClock(), log: silentLog };

test.each<SettingTree>([
  { auto_config: { dns_sans: ["a.test"], ip_sans: ["192.0.2.1"] } },
  { auto_encrypt: { tls: true, dns_san: ["a.test"], ip_san: ["192.0.2.1"] } },
])("a client requests the names of %j", async (tree) => {
  const { request } = await certificateRequest({ ...base, settings: new Settings(tree) });
  expect(readRequest(request).dnsNames).toEqual(["localhost", "a.test"]);
  expect(readRequest(request).ipAddresses).toHaveLength(3);
});

const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const now = Math.floor(shared.clock.wallMs() / 1000);
const exp = now + 100;

function authorize(
  rules: SettingTree,
  claims: object,
  given: Partial<AutoConfigRequest> = {},
): Promise<string> {
  const keys = { jwt_validation_pub_keys: [String(publicKey.export({ type: "spki", format: "pem" }))] };
  const config = configOf({ authorization: { enabled: true, static: { ...keys, ...rules } } });
  const body = [{ alg: "ES256" }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(body), { key: privateKey, dsaEncoding: "ieee-p1363" });
  const handler = autoConfigHandler({
    ...shared,
    config,
    rpc: { call: () => Promise.reject(new Error("unexpected RPC")) },
    tls: new AgentTls(config, silentLog),
    lan: { members: () => [] } as never,
    secret: () => "",
  });
  const request = AutoConfigRequest.make({ Node: "n", JWT: `${body}.${signature.toString("base64url")}` });
  return handler({ ...request, ...given }).then(() => "accepted", messageOf);
}

test.each<[SettingTree, object]>([
  [{ bound_issuer: "a" }, { exp, iss: "b" }],
  [{ bound_audiences: ["a"] }, { exp }],
  [{ jwt_supported_algs: ["RS256"] }, { exp }],
  [{ expiration_leeway: "1s" }, { iat: now - 100 }],
  [{ not_before_leeway: "1s" }, { exp }],
  [{ clock_skew_leeway: "1s" }, { exp: now - 30 }],
  [
    { claim_mappings: { sub: "s" }, claim_assertions: ['value.s != "x"'] },
    { exp, sub: "x" },
  ],
  [
    { list_claim_mappings: { teams: "t" }, claim_assertions: ['"x" not in list.t'] },
    { exp, teams: ["x"] },
  ],
])("a server refuses a token only because of %j", async (rules, claims) => {
  expect(await authorize({}, claims)).toBe("accepted");
  expect(await authorize(rules, claims)).toContain("Failed JWT");
});

test.each<[Partial<AutoConfigRequest>, string]>([
  [{ Datacenter: "dc1" }, "accepted"],
  [{ Datacenter: "dc2" }, "invalid datacenter"],
  [{ Node: "" }, "Invalid request field"],
  [{ Node: 'a"b' }, "Invalid request field"],
  [{ CSR: "text" }, "Failed to parse CSR"],
])("a request with a valid token and %j gets %p", async (given, outcome) => {
  expect(await authorize({}, { exp }, given)).toContain(outcome);
});

const agentUri = "spiffe://test.consul/agent/client/dc/dc1/id/n";

test.each<[string[], string]>([
  [[], "invalid number of URIs: 0"],
  [[agentUri, agentUri], "invalid number of URIs: 2"],
  [["spiffe://test.consul/other"], "Failed to parse CSR"],
])("a signing request for %j gets %p", async (uris, outcome) => {
  const key = keyTools.open(await keyTools.generate({ type: "ec", bits: 256 }));
  const CSR = writeRequest(key, { uris, dnsNames: ["localhost"], ipAddresses: [] });
  expect(await authorize({}, { exp }, { CSR })).toContain(outcome);
});

test("OIDC discovery binds the issuer, and allows only RS256 by default", async () => {
  using provider = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch: ({ url }) => {
      const { origin } = new URL(url);
      return Response.json({
        issuer: origin,
        jwks_uri: `${origin}/keys`,
        keys: [publicKey.export({ format: "jwk" })],
      });
    },
  });
  const iss = provider.url.origin;
  const discovery = { jwt_validation_pub_keys: [], oidc_discovery_url: iss };
  const withAlgorithm = { ...discovery, jwt_supported_algs: ["ES256"] };
  expect(await authorize(withAlgorithm, { exp, iss })).toBe("accepted");
  expect(await authorize(withAlgorithm, { exp, iss: "other" })).toContain("Failed JWT");
  expect(await authorize(discovery, { exp, iss })).toContain("Failed JWT");
});
