import { expect, test } from "bun:test";
import { builtInSettings, canonicalSettings, signingLimits } from "./ca-settings.ts";

test("accepts the spellings and value types of files, the API and the environment", () => {
  const expected = { leafTtlMs: 86_400_000, csrMaxPerSecond: 7, key: { type: "rsa", bits: 2048 } };
  const rsa = { PrivateKeyType: "rsa", PrivateKeyBits: "2048" };
  expect(builtInSettings({ ...rsa, LeafCertTTL: "24h", CSRMaxPerSecond: 7 })).toMatchObject(expected);
  expect(builtInSettings({ ...rsa, leaf_cert_ttl: "24h", csr_max_per_second: "7" })).toMatchObject(expected);
  expect(builtInSettings({ ...rsa, LeafCertTTL: 86_400e9, csrmaxpersecond: 7n })).toMatchObject(expected);
});

test("known names get Consul's spelling; unknown names are unchanged", () => {
  expect(canonicalSettings({ root_pki_path: "a", tls_server_name: "b", mine: 1 })).toEqual({
    RootPKIPath: "a",
    TLSServerName: "b",
    mine: 1,
  });
});

test("signing limits have defaults", () => {
  expect(signingLimits({})).toEqual({ csrMaxPerSecond: 50, csrMaxConcurrent: 0 });
});

test.each([
  [{ LeafCertTTL: "x" }, 'error decoding config: LeafCertTTL: time: invalid duration "x"'],
  [{ LeafCertTTL: [] }, "error decoding config: LeafCertTTL must be a duration"],
  [{ PrivateKeyBits: "many" }, "error decoding config: PrivateKeyBits must be a number"],
  [{ LeafCertTTL: "10000h", RootCertTTL: "100000h" }, "leaf cert TTL must be less than 8760h0m0s"],
  [{ IntermediateCertTTL: "2h" }, "Intermediate Cert TTL must be greater or equal than 3h"],
  [{ IntermediateCertTTL: "100h" }, "Intermediate Cert TTL must be greater or equal than 3 * LeafCertTTL"],
  [{ RootCertTTL: "1h" }, "root cert TTL is set and is not greater than intermediate cert ttl"],
  [{ PrivateKeyType: "dsa" }, "private key type must be either 'ec' or 'rsa'"],
  [{ PrivateKeyType: "rsa" }, "RSA key length must be 2048 or 4096 bits"],
])("%j is refused", (given, reason) => {
  expect(() => builtInSettings(given)).toThrow(reason);
});

test.each(["LeafCertTTL", "IntermediateCertTTL", "RootCertTTL"])(
  "a %s without a unit is refused as such",
  (name) => {
    expect(() => builtInSettings({ [name]: 72 })).toThrow(
      `${name}: missing unit in duration 72: write a string such as "72h"`,
    );
  },
);
