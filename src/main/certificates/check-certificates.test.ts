import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testLoad } from "../../config/testing/kit.ts";
import { renderPem } from "../../lib/tls/pem.ts";
import { CheckCertificates } from "./check-certificates.ts";

const tls = { given: { issued: undefined, clientAuthorities: [] } };
const one = renderPem("CERTIFICATE", Uint8Array.of(0x30, 1, 1));
const two = renderPem("CERTIFICATE", Uint8Array.of(0x30, 1, 2));

test("a reload rereads the files; an unreadable file changes nothing", () => {
  const folder = mkdtempSync(join(tmpdir(), "check-certificates-"));
  const file = join(folder, "ca.pem");
  const configured = (path: string, isOn = true): ReturnType<typeof testLoad>["config"] =>
    testLoad("-config-file f.json", {
      "f.json": { enable_agent_tls_for_checks: isOn, tls: { internal_rpc: { ca_file: path } } },
    }).config;
  writeFileSync(file, one);
  const certificates = new CheckCertificates(configured(file), tls);
  expect(certificates.material).toMatchObject({ ca: [one], nodeName: "host-1" });
  writeFileSync(file, two);
  expect(certificates.material).toMatchObject({ ca: [one], nodeName: "host-1" });
  certificates.prepareReload(configured(file))();
  expect(certificates.material).toMatchObject({ ca: [two], nodeName: "host-1" });
  expect(() => certificates.prepareReload(configured(join(folder, "none")))).toThrow("ENOENT");
  expect(certificates.material).toMatchObject({ ca: [two], nodeName: "host-1" });
  certificates.prepareReload(configured(file, false))();
  expect(certificates.material).toEqual({});
  rmSync(folder, { recursive: true });
});

test("checks verify the configured server_name", () => {
  const { config } = testLoad("-config-file f.json", {
    "f.json": { enable_agent_tls_for_checks: true, server_name: "web.test" },
  });
  expect(new CheckCertificates(config, tls).material).toMatchObject({ serverName: "web.test" });
});

test("certificate files in common encodings are accepted", () => {
  const folder = mkdtempSync(join(tmpdir(), "check-certificates-"));
  const saved = (bytes: Uint8Array): unknown => {
    writeFileSync(join(folder, "ca.pem"), bytes);
    const settings = { enable_agent_tls_for_checks: true, ca_file: join(folder, "ca.pem") };
    return new CheckCertificates(testLoad("-config-file f.json", { "f.json": settings }).config, tls).material
      .ca;
  };
  expect(saved(Buffer.from(`\ufeff${one}`))).toEqual([one]);
  expect(saved(Buffer.from(`\ufeff${one}`, "utf16le"))).toEqual([one]);
  expect(saved(Buffer.from(`# Büro\n${one}`, "latin1"))).toEqual([one]);
  rmSync(folder, { recursive: true });
});
