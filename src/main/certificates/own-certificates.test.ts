import { afterAll, expect, test } from "bun:test";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { testLoad } from "../../config/testing/kit.ts";
import { dayMs } from "../../domain/certificate-expiry.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { openTempDirectory } from "../../runtime/data/scratch-folder.ts";
import { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { ext, oddCertificate, type OddSpec } from "../../runtime/tls/testing/odd-certificates.ts";
import { validate } from "../validate-files.ts";
import { CertificateExpiry } from "./expiry.ts";
import { OwnCertificates } from "./own-certificates.ts";

const folder = openTempDirectory("own-certificates-");
afterAll(() => folder[Symbol.dispose]());
const root = oddCertificate({ name: "ca", extensions: [ext.authority()] });
const namesake = oddCertificate({ name: "ca", extensions: [ext.authority()] });
const oldRoot = oddCertificate({ name: "old", days: [-900, 10], extensions: [ext.authority()] });

function save(text: string): string {
  const path = join(folder.path, randomUUID());
  writeFileSync(path, text);
  return path;
}

function filesOf(spec: OddSpec, trusted = root) {
  const { cert, key } = oddCertificate({ issuer: trusted, ...spec });
  return { ca_file: save(trusted.cert), cert_file: save(cert), key_file: save(key) };
}

const settingsOf = (defaults: object, more = {}): object => ({
  server: true,
  ports: { https: 8501 },
  tls: { defaults },
  ...more,
});
const configOf = (defaults: object, more = {}) =>
  testLoad("-config-file f.json", { "f.json": settingsOf(defaults, more) }).config;
const unsigning = filesOf({
  keys: generateKeyPairSync("rsa", { modulusLength: 2048 }),
  extensions: [ext.usage(0x30)],
});
const foreign = filesOf({ issuer: oldRoot });
const serverOnly = filesOf({ extensions: [ext.purposes("server")] });

test.each([
  ["another CA, while RPC is plaintext", configOf(foreign), []],
  ["another CA", configOf({ ...foreign, verify_outgoing: true }), ["unknown-authority"]],
  ["serverAuth, while nobody verifies clients", configOf({ ...serverOnly, verify_outgoing: true }), []],
  ["serverAuth", configOf({ ...serverOnly, verify_incoming: true }), ["extended-key-usage"]],
  ["a server without its name", configOf(serverOnly, { verify_server_hostname: true }), ["name"]],
  ["a client without that name", configOf(filesOf({}), { server: false, verify_server_hostname: true }), []],
  ["only a CA", configOf({ ca_file: save(oldRoot.cert), verify_outgoing: true }), ["expiring"]],
])("the use decides on the problems: %s", (_, config, kinds) => {
  const found = new OwnCertificates(config).report(Date.now());
  expect<unknown>(found).toMatchObject(kinds.map((Kind) => ({ Kind, Stanzas: ["tls.internal_rpc"] })));
});

test.each([
  [
    unsigning,
    /^tls.internal_rpc, tls.https, tls.grpc: TLS handshakes will fail: .*digitalSignature. Reissue.* \(cert_file = \S/u,
  ],
  [
    { ...filesOf({}), ca_file: save(root.cert + namesake.cert), verify_outgoing: true },
    /handshakes may fail: .*only one is tried/u,
  ],
  [{ ca_file: join(folder.path, "absent") }, /absent: no such file/u],
  [{ ...foreign, verify_outgoing: true }, /handshakes will fail: .*Add its CA/u],
  [{ ...foreign, key_file: serverOnly.key_file }, /handshakes will fail: .*private key does not match/u],
  [{ ...foreign, cert_file: save("truncated") }, /handshakes will fail: .*will not start/u],
])("validate fails only where handshakes will: %#", (files, warning) => {
  const file = save(JSON.stringify(settingsOf(files, { data_dir: folder.path, bind_addr: "127.0.0.1" })));
  const verdict = validate([file], "json");
  expect(verdict).toMatchObject({ kind: "valid", warnings: [expect.stringMatching(warning)] });
  expect("failsHandshakes" in verdict).toBe(warning.source.includes("will fail"));
});

test("validate passes a client that lacks the CA of its own certificate", () => {
  const more = { server: false, data_dir: folder.path, bind_addr: "127.0.0.1" };
  const verdict = validate(
    [save(JSON.stringify(settingsOf({ ...foreign, verify_outgoing: true }, more)))],
    "json",
  );
  expect(verdict).toMatchObject({ warnings: [expect.stringContaining("handshakes may fail")] });
  expect(verdict).not.toHaveProperty("failsHandshakes");
});

test.each([
  { name: "plaintext RPC", files: unsigning, https: -1, fails: false },
  { name: "verify_outgoing", files: { ...unsigning, verify_outgoing: true }, https: -1, fails: true },
  { name: "HTTPS", files: unsigning, https: 8501, fails: true },
  { name: "another key", files: { ...unsigning, key_file: foreign.key_file }, https: -1, fails: true },
])("validate fails for a client's certificate only if it is used: $name", ({ files, https, fails }) => {
  const more = { server: false, data_dir: folder.path, bind_addr: "127.0.0.1", ports: { https } };
  const verdict = validate([save(JSON.stringify(settingsOf(files, more)))], "json");
  expect(verdict).toMatchObject({ warnings: [expect.stringContaining("TLS handshakes")] });
  expect("failsHandshakes" in verdict).toBe(fails);
});

test("the metrics and the log cover the CA, and follow a reload", () => {
  const config = configOf(filesOf({}, oldRoot));
  const days: Record<string, number> = {};
  const warnings: string[] = [];
  using expiry = new CertificateExpiry(
    {
      ownCertificates: new OwnCertificates(config),
      leaves: { reportMetrics: () => undefined },
      clock: new ManualClock(Date.now()),
      metrics: { ...noMetrics, gauge: (name, seconds) => void (days[name] = Math.round(seconds / 86_400)) },
      log: { ...silentLog, warn: (message) => void warnings.push(message) },
    },
    config,
  );
  expect(days).toEqual({
    "agent.tls.cert.expiry": 10,
    "agent.tls.https.expiry": 10,
    "agent.tls.grpc.expiry": 10,
  });
  expiry.prepareReload(configOf(unsigning))();
  expect(Object.values(days)).toEqual([300, 300, 300]);
  expect(warnings).toEqual([
    "agent TLS CA certificate will expire soon",
    "TLS peers will refuse this agent's certificate",
  ]);
});

test("an issued certificate applies while a file is half written, and is reported once it is overdue", () => {
  const ca_file = save(root.cert);
  const config = configOf({ ca_file }, { server: false, auto_encrypt: { tls: true } });
  const tls = new AgentTls(config, silentLog);
  const own = new OwnCertificates(config, tls);
  const kindsAfter = (days: number): unknown => own.report(Date.now() + days * dayMs).map(({ Kind }) => Kind);
  expect(kindsAfter(4)).toEqual([]);
  writeFileSync(ca_file, "");
  tls.use({
    ...oddCertificate({ days: [0, 3] }),
    serverAuthorities: [],
    clientAuthorities: [],
    verifyServerHostname: true,
  });
  expect([4, 2.9, 2.5].map(kindsAfter)).toEqual([["expired"], ["expiring"], []]);
});
