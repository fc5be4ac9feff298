import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { matchesHost } from "./host-names.ts";
import { ext, oddCertificate } from "./testing/odd-certificates.ts";

test.each([
  ["*.dc1.consul", "server.dc1.consul", true, true],
  ["192.0.2.1", "192.0.2.1", true, true],
  ["192.0.2.1", "common.name", false, true],
  ["192.0.2.1", "::ffff:192.0.2.1", false, true],
  ["s*.dc1.consul", "server.dc1.consul", false, true],
  ["*.Internal", "web.INTERNAL", false, true],
  ["web.test", "common.name", false, false],
  ["*.internal", "a.web.internal", false, false],
  ["*.internal", "a b.internal", false, false],
  ["*", "web", false, false],
  ["*.0.2.1", "192.0.2.1", false, false],
])("the SAN %s matches %s: %p, and with the fallback: %p", (...[san, host, strictly, withFallback]) => {
  const { raw } = new X509Certificate(
    oddCertificate({ name: "common.name", extensions: [ext.names(san)] }).cert,
  );

  expect(matchesHost(host, raw)).toBe(strictly);
  expect(matchesHost(host, raw, { fallback: true })).toBe(withFallback);
});
