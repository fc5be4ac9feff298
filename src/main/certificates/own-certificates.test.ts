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
    /^tls.internal_rpc, tls.https, tls.grpc: TLS handshakes may fail: .*digitalSignature. Reissue.* \(cert_file = \S/u,
  ],
  [
    { ...filesOf({}), ca_file: save(root.cert + namesake.cert), verify_outgoing: true },
    /handshakes may fail: .*only one is tried/u,
  ],
  [{ ca_file: join(folder.path, "absent") }, /absent: no such file/u],
  [{ ...foreign, verify_outgoing: true }, /handshakes may fail: .*Add its CA/u],
  [{ ...foreign, key_file: serverOnly.key_file }, /handshakes will fail: .*private key does not match/u],
  [{ ...foreign, cert_file: save("truncated") }, /handshakes will fail: .*will not start/u],
])("validate fails only where handshakes will: %#", (files, warning) => {
  const file = save(JSON.stringify(settingsOf(files, { data_dir: folder.path, bind_addr: "127.0.0.1" })));
  const verdict = validate([file], "json");
  expect(verdict).toMatchObject({ kind: "valid", warnings: [expect.stringMatching(warning)] });
  expect("failsHandshakes" in verdict).toBe(warning.source.includes("will fail"));
});

const ended = { days: [-9, -1] } as const;
const expired = filesOf(ended);
const endedRoot = oddCertificate({ name: "ended", ...ended, extensions: [ext.authority()] });
const endedMiddle = oddCertificate({ name: "middle", issuer: root, ...ended, extensions: [ext.authority()] });
const underMiddle = oddCertificate({ issuer: endedMiddle });
const endedChain = {
  ca_file: save(root.cert),
  cert_file: save(underMiddle.cert + endedMiddle.cert),
  key_file: save(underMiddle.key),
};

/** Each use has one stanza with the files. */
const uses = {
  "plaintext client": (files) => ({ tls: { internal_rpc: files } }),
  client: (files) => ({ tls: { internal_rpc: { ...files, verify_outgoing: true } } }),
  "plaintext server": (files) => ({ server: true, tls: { internal_rpc: files } }),
  server: (files) => ({
    server: true,
    tls: { internal_rpc: { ...files, verify_incoming: true, verify_outgoing: true } },
  }),
  HTTPS: (files) => ({ ports: { https: 8501 }, tls: { https: files } }),
  "mutual HTTPS": (files) => ({
    ports: { https: 8501 },
    tls: { https: { ...files, verify_incoming: true } },
  }),
  gRPC: (files) => ({ ports: { grpc_tls: 8503 }, tls: { grpc: files } }),
} satisfies Record<string, (files: object) => object>;
type Use = keyof typeof uses;
const everyUse = Object.keys(uses) as Use[];
const served: Use[] = ["server", "HTTPS", "mutual HTTPS", "gRPC"];
const verifying: Use[] = ["client", "server", "mutual HTTPS"];

function validateSettings(settings: object): ReturnType<typeof validate> {
  const file = save(JSON.stringify({ data_dir: folder.path, bind_addr: "127.0.0.1", ...settings }));
  return validate([file], "json");
}

test.each<[problem: string, files: object, failing: Use[]]>([
  ["another key", { ...foreign, key_file: serverOnly.key_file }, everyUse],
  ["a key that the runtime does not load", filesOf({ extensions: [ext.usage(0x08)] }), everyUse],
  ["no digitalSignature", unsigning, ["server"]],
  ["only clientAuth", filesOf({ extensions: [ext.purposes("client")] }), served],
  ["only anyExtendedKeyUsage", filesOf({ extensions: [ext.purposes("any")] }), ["server"]],
  ["an unknown critical extension", filesOf({ extensions: [ext.raw("2a0304", "0500", true)] }), ["server"]],
  ["an expired certificate", expired, served],
  ["only an expired CA", filesOf({}, endedRoot), verifying],
  ["only an expired CA of the peers", { ...filesOf({}), ca_file: save(endedRoot.cert) }, verifying],
  ["an expired CA of its own", { ...filesOf({}, endedRoot), ca_file: save(endedRoot.cert + root.cert) }, []],
  ["an expired intermediate", endedChain, []],
  ["only serverAuth", serverOnly, []],
  ["another CA", foreign, []],
  ["a future certificate", filesOf({ days: [1, 400] }), []],
])("validate fails for %s only where that is certain", (_, files, failing) => {
  const verdicts = everyUse.map((use) => ({ use, verdict: validateSettings(uses[use](files)) }));
  const usesWith = (field: string): Use[] =>
    verdicts.filter(({ verdict }) => field in verdict).map(({ use }) => use);
  expect(usesWith("warnings")).toEqual(everyUse);
  expect(usesWith("failsHandshakes")).toEqual(failing);
  expect(usesWith("refusals")).toContain("server");
});

test.each([
  ["a client's certificate for HTTPS", { server: false, ports: { https: 8501 } }, /lacks clientAuth/u],
  ["a server without its name", { server: true, verify_server_hostname: true }, /not valid for server\.dc1/u],
])("validate only warns of %s", (_, more, warning) => {
  const verdict = validateSettings({ ...more, tls: { defaults: { ...serverOnly, verify_outgoing: true } } });
  expect(verdict).toMatchObject({ refusals: [expect.stringMatching(warning)] });
  expect(verdict).toMatchObject({ refusals: [expect.stringContaining("handshakes may fail")] });
  expect(verdict).not.toHaveProperty("failsHandshakes");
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
    "TLS peers may refuse this agent's certificate",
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
