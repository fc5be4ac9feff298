/** `auto_config`: client and server requirements, claim assertions, and settings pushed by servers. */
import { expect, test } from "bun:test";
import { PushedConfig } from "../wire/structs/auto-config.ts";
import { AssertionError, compileAssertion } from "./claim-assertions.ts";
import { autoConfigSettings } from "./auto-config-settings.ts";
import { testLoad } from "./testing/kit.ts";

const problemOf = (settings: object): string => {
  try {
    testLoad("-config-file=f.json", { "f.json": settings });
    return "";
  } catch (error) {
    return String(error);
  }
};
const outgoing = { tls: { internal_rpc: { verify_outgoing: true, ca_file: "ca.pem" } } };
const certified = { server: true, tls: { internal_rpc: { cert_file: "c.pem", key_file: "k.pem" } } };
const authorization = (given: object): object => ({
  auto_config: { authorization: { enabled: true, static: { jwks_url: "http://x/", ...given } } },
});

test.each<[string, object]>([
  ["without configuring TLS", { auto_config: { enabled: true } }],
  ["One of auto_config.intro_token,", { ...outgoing, auto_config: { enabled: true } }],
  [
    "without providing a list of addresses",
    { ...outgoing, auto_config: { enabled: true, intro_token: "t" } },
  ],
  ["for server agents", { ...outgoing, server: true, auto_config: { enabled: true, intro_token: "t" } }],
  ["for client agents", authorization({})],
  ["without providing a TLS certificate", { server: true, ...authorization({}) }],
  ["exactly one of", { ...certified, ...authorization({ oidc_discovery_url: "http://y/" }) }],
  ["is invalid", { ...certified, ...authorization({ claim_assertions: ["value.x =="] }) }],
])("a configuration is refused: %s", (reason, settings) => {
  expect(problemOf(settings)).toContain(reason);
});

test("accepts complete client and server configurations", () => {
  const client = { enabled: true, intro_token: "t", server_addresses: ["127.0.0.1"] };
  expect(problemOf({ ...outgoing, auto_config: client })).toBe("");
  expect(problemOf({ ...certified, ...authorization({ claim_assertions: ['value.x == "${node}"'] }) })).toBe(
    "",
  );
});

test("an assertion gets the lowercased node name and can use value and list claims", () => {
  const claims = { value: { node: "n1" }, list: { groups: ["a", "b"] } };
  expect(compileAssertion('value.node == "${node}"', "N1")(claims)).toBe(true);
  expect(compileAssertion('value.node == "${node}"', "n2")(claims)).toBe(false);
  expect(compileAssertion('"b" in list.groups and "c" not in list.groups', "n1")(claims)).toBe(true);
  expect(compileAssertion('value.node != ""', "n1")(claims)).toBe(true);
  expect(compileAssertion('value.absent != ""', "n1")(claims)).toBe(false);
  for (const text of ["value.x ==", "other == 1", "value.x == ${what}"]) {
    expect(() => compileAssertion(text, "n1")).toThrow(AssertionError);
  }
});

test("settings pushed by servers apply unless local files override them", () => {
  const learned = autoConfigSettings(
    PushedConfig.make({
      Datacenter: "dc7",
      NodeName: "told",
      ACL: {
        Enabled: true,
        PolicyTTL: "7s",
        RoleTTL: "",
        TokenTTL: "",
        DownPolicy: "async-cache",
        DefaultPolicy: "deny",
        EnableKeyListPolicy: true,
        EnableTokenPersistence: false,
        Tokens: { InitialManagement: "", Replication: "", AgentRecovery: "r", Default: "", Agent: "a" },
      },
      Gossip: { Encryption: null, RetryJoinLAN: ["10.0.0.1:8301"] },
      TLS: { VerifyOutgoing: true, VerifyServerHostname: true, CipherSuites: "", MinVersion: "tls13" },
    }),
  );
  const { config, tokens } = testLoad("-node=own", {}, { learned });
  expect(tokens).toEqual({ agent: "a", agent_recovery: "r" });
  expect(config.nodeName).toBe("own");
  expect(config.datacenter).toBe("dc7");
  expect(config.join.retryLan).toEqual(["10.0.0.1:8301"]);
  expect(config.acl).toMatchObject({
    enabled: true,
    policyTtlMs: 7_000,
    downPolicy: "async-cache",
    defaultPolicy: "deny",
    keyListPolicy: true,
  });
  expect(config.tls.internalRpc).toMatchObject({ minVersion: "TLSv1_3", verifyServerHostname: true });
});
