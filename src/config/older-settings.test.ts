import { describe, expect, test } from "bun:test";
import type { LoadedConfig } from "./load.ts";
import { restartWarnings } from "./reload.ts";
import { testLoad } from "./testing/kit.ts";

/** Loads a directory with these files in order. A string is HCL. */
function load(...files: readonly (object | string)[]): LoadedConfig {
  const named = files.map((file, at) => [`/c/${at}.${typeof file === "string" ? "hcl" : "json"}`, file]);
  return testLoad("-config-dir=/c", Object.fromEntries(named));
}

function warningsOf(...files: readonly (object | string)[]): string {
  return load(...files).warnings.join("\n");
}

describe("removed keys", () => {
  test.each([
    ["telemetry.disable_compat_1.9", "telemetry { disable_compat_1.9 = true }"],
    ["telemetry.disable_compat_1.9", { Telemetry: { "disable_compat_1.9": false } }],
    ["acl.disabled_ttl", 'acl { disabled_ttl = "30s" }'],
    ["acl_disabled_ttl", { acl_disabled_ttl: "30s" }],
    ["connect.enable_serverless_plugin", { connect: { enable_serverless_plugin: true } }],
  ])("%s is accepted with a warning", (path, file) => {
    expect(warningsOf(file)).toStartWith(`The '${path}' field was removed and is ignored. `);
  });

  test("acl_enforce_version_8 = false names the rules that tokens now need", () => {
    expect(warningsOf({ acl_enforce_version_8: false })).toContain(
      "tokens need node, session and agent rules",
    );
  });

  test.each([0, 1, 2])("-raft-protocol=%d selects version 3", (version) => {
    const { config, warnings } = testLoad(`-raft-protocol=${version}`);
    expect(config.raft.protocol).toBe(3);
    expect(warnings.join("\n")).toContain("always use Raft protocol 3");
  });
});

test("a native service without a port is registered as an ordinary service", () => {
  const service = { name: "job", connect: { native: true } };
  const { config, warnings } = load({ services: [service, { ...service, name: "web", port: 80 }] });
  expect(config.settings.objects("services").map((one) => one["connect"])).toEqual([{}, { native: true }]);
  expect(warnings).toEqual([expect.stringContaining('service "job": connect.native has no effect')]);
});

test("servers and clients can share an auto_encrypt stanza", () => {
  const shared = { auto_encrypt: { tls: true, allow_tls: true } };
  const stanzaOf = (server: boolean): unknown => load(shared, { server }).config.settings.at("auto_encrypt");
  expect(stanzaOf(true)).toMatchObject({ tls: false, allow_tls: true });
  expect(stanzaOf(false)).toMatchObject({ tls: true, allow_tls: false });
  expect(warningsOf(shared)).toBe("auto_encrypt.allow_tls has no effect on a client");
});

test("an empty ACL policy selects the default, unless that would allow every request", () => {
  const empty = { acl: { default_policy: "", down_policy: "" } };
  expect(load(empty).config.acl).toMatchObject({ defaultPolicy: "allow", downPolicy: "extend-cache" });
  expect(() => load(empty, { acl: { enabled: true } })).toThrow("Unsupported default ACL policy");
});

describe("cipher suites", () => {
  const [removed, kept] = ["TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"];
  const suitesOf = (list: string): readonly string[] =>
    load({ tls_cipher_suites: list }).config.tls.https.cipherSuites;

  test("a removed suite is dropped with a warning", () => {
    expect(suitesOf(`${removed},${kept}`)).toEqual([kept]);
    expect(warningsOf({ tls_cipher_suites: `${removed},${kept}` })).toContain(
      `never negotiated: ${removed}.`,
    );
  });

  test("a list of only removed suites selects the AEAD suites, not the defaults", () => {
    const suites = suitesOf(`${removed},TLS_RSA_WITH_RC4_128_SHA`);
    expect(suites.filter((name) => /^TLS_ECDHE_.*_(?:GCM|POLY1305)_/u.test(name))).toHaveLength(6);
    expect(suites).toHaveLength(6);
  });

  test("a renamed suite takes effect, and an unknown one is rejected", () => {
    const name = "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305";
    expect(suitesOf(name)).toEqual([`${name}_SHA256`]);
    expect(() => suitesOf(`${removed},TLS_X`)).toThrow("cipher suite found for TLS_X");
  });

  test("the default list is ignored with TLS 1.3", () => {
    const { config, warnings } = load({ tls_min_version: "tls13" }, { tls_cipher_suites: kept });
    expect(config.tls.https).toMatchObject({ minVersion: "TLSv1_3", cipherSuites: [] });
    expect(warnings.join("\n")).toContain("so the list has no effect");
  });
});

describe("ports.grpc", () => {
  const grpc = { ports: { grpc: 8502 } };
  const https = { ports: { https: 8501 } };
  const certificate = { cert_file: "a.pem", key_file: "a.key" };
  const autoEncrypt = { auto_encrypt: { tls: true } };
  const autoCert = (use_auto_cert: boolean): object => ({ tls: { grpc: { use_auto_cert } } });
  const autoConfig = {
    auto_config: { enabled: true, intro_token: "t", server_addresses: ["10.0.0.1"] },
    verify_outgoing: true,
    ca_file: "ca.pem",
  };

  test.each([
    ["a certificate and HTTPS", [certificate, https]],
    ["a server's certificate", [certificate, { server: true }]],
    ["use_auto_cert and HTTPS", [autoEncrypt, https, autoCert(true)]],
    ["use_auto_cert", [autoEncrypt, autoCert(true)]],
  ])("serves only TLS with %s", (_, files) => {
    const { config, warnings } = load(grpc, ...files);
    expect(config.addresses.grpc).toEqual([]);
    expect(config.addresses.grpcTls).toEqual([{ kind: "tcp", host: "127.0.0.1", port: 8502 }]);
    expect(warnings.join("\n")).toContain("ports.grpc (8502) serves TLS");
  });

  test.each([
    ["a certificate only for HTTPS", [{ tls: { https: certificate } }, https]],
    ["auto_encrypt without HTTPS", [autoEncrypt]],
    [
      "a tls block, as in Consul 1.16",
      [autoEncrypt, https, { tls: { defaults: { verify_outgoing: false } } }],
    ],
    ["use_auto_cert = false", [autoEncrypt, https, autoCert(false)]],
    ["ports.grpc_tls disabled", [certificate, https, { ports: { grpc_tls: -1 } }]],
    ["a port of its own for TLS", [autoEncrypt, https, { ports: { grpc_tls: 8503 } }]],
  ])("stays plaintext with %s", (_, files) => {
    expect(load(grpc, ...files).config.ports.grpc).toBe(8502);
    expect(warningsOf(grpc, ...files)).not.toContain("serves TLS");
  });

  test.each([
    ["auto_encrypt", autoEncrypt],
    ["auto_config", autoConfig],
  ])("accepts both with %s, HTTPS and no tls block", (_, issued) => {
    const { config, warnings } = load(grpc, https, issued, { addresses: { grpc: "10.0.0.5" } });
    expect(config.addresses.grpc).toEqual([{ kind: "tcp", host: "10.0.0.5", port: 8502 }]);
    expect(config.addresses.grpcTls).toEqual(config.addresses.grpc);
    expect(warnings.join("\n")).toMatch(/accepts both.*use_auto_cert = true.*grpc_tls = -1/u);
  });

  test.each([
    [{ defaults: { verify_incoming: true } }, true],
    [{ grpc: { verify_incoming: true } }, true],
    [{ defaults: { verify_incoming: true }, grpc: { verify_incoming: false } }, false],
    [{ https: { verify_incoming: true } }, false],
  ])("with tls = %j, warns that plaintext bypasses verify_incoming: %p", (tls, isWarned) => {
    expect(warningsOf(grpc, https, autoEncrypt, { tls }).includes("despite verify_incoming")).toBe(isWarned);
  });

  test("keeps its address, and does not verify clients because of verify_incoming", () => {
    const { config } = load(grpc, certificate, { addresses: { grpc: "10.0.0.5" }, verify_incoming: true });
    expect(config.addresses.grpcTls).toEqual([{ kind: "tcp", host: "10.0.0.5", port: 8502 }]);
    expect(config.tls.grpc.verifyIncoming).toBe(false);
  });

  test("needs no restart when it is renamed to grpc_tls", () => {
    const [before, after] = [load(grpc, certificate), load({ ports: { grpc_tls: 8502 } }, certificate)];
    expect(restartWarnings(before.config, after.config)).toEqual([]);
  });

  test("a server's default TLS port yields to HTTPS", () => {
    const files = [certificate, { server: true, ports: { https: 8503 } }];
    expect(load(...files).config.ports.grpcTls).toBeUndefined();
    expect(warningsOf(...files)).toContain("ports.https uses its default port");
    expect(load(...files, { addresses: { https: "10.0.0.5" } }).config.ports.grpcTls).toBe(8503);
  });
});

describe("conflicting keys", () => {
  test.each(["verify_incoming_rpc", "verify_incoming_https"])(
    "%s = false warns beside verify_incoming",
    (key) => {
      expect(warningsOf({ verify_incoming: true }, { [key]: false })).toContain(`${key} = false overrides`);
      expect(warningsOf({ [key]: false })).not.toContain("overrides");
    },
  );

  test("a legacy ACL key warns, without its value, only if it wins", () => {
    const [current, legacy] = [{ acl: { tokens: { default: "secret-1" } } }, { acl_token: "secret-2" }];
    expect(warningsOf(current, legacy)).toContain("acl_token overrides acl.tokens.default");
    expect(warningsOf(current, legacy)).not.toContain("secret-");
    expect(warningsOf(legacy, current)).not.toContain("overrides");
  });

  test("acl_datacenter warns if it overrides acl.enabled", () => {
    expect(warningsOf({ acl_datacenter: "dc1", acl: { enabled: false } })).toContain("despite acl.enabled");
    expect(warningsOf({ acl_datacenter: "dc1" }, { acl: { enabled: false } })).not.toContain("despite");
  });
});

test("syslog follows log_json, unless syslog_json is set", () => {
  const files = [{}, { log_json: true }, { log_json: true, syslog_json: false }];
  expect(files.map((one) => load(one).config.log.syslogJson)).toEqual([false, true, false]);
});
