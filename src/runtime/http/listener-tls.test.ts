import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect as connectPlain } from "node:net";
import { connect, type ConnectionOptions } from "node:tls";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainResponse } from "../../http/respond.ts";
import type { TlsProtocolConfig } from "../../config/config.ts";
import { must } from "../../lib/assert.ts";
import { createAuthority, createCertificate } from "../cli/certificates.ts";
import { until } from "../testing/until.ts";
import { listenerTls, pairOf, readListenerTlsFiles, type ListenerTls } from "../tls/listener-tls.ts";
import type { Listener, ListenSettings } from "./listener.ts";
import { listenerFor } from "./testing/listen.ts";

const listenHttp = listenerFor(import.meta.url);

const folder = mkdtempSync(join(tmpdir(), "https-"));
const day = { days: 1, nowMs: Date.now() };

interface Party {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Writes the files of a CA and one certificate, valid for both client and server. */
async function party(name: string): Promise<Party> {
  const authority = await createAuthority({ ...day, commonName: "", permittedDnsNames: [], uris: [] });
  const made = await createCertificate({
    ...day,
    authority,
    commonName: name,
    dnsNames: ["localhost"],
    ipAddresses: ["127.0.0.1"],
    roles: ["server", "client"],
  });
  for (const [suffix, text] of Object.entries({ ca: authority.cert, cert: made.cert, key: made.key })) {
    writeFileSync(join(folder, `${name}-${suffix}.pem`), text);
  }
  return { ca: authority.cert, ...made };
}

const ours = await party("ours");
const theirs = await party("theirs");
const opened: Listener[] = [];
afterAll(async () => {
  await Promise.all(opened.map((one) => one.close()));
  rmSync(folder, { recursive: true });
});

const plain: TlsProtocolConfig = {
  caFile: undefined,
  caPath: undefined,
  certFile: join(folder, "ours-cert.pem"),
  keyFile: join(folder, "ours-key.pem"),
  minVersion: "TLS_AUTO",
  cipherSuites: [],
  verifyIncoming: false,
  verifyOutgoing: false,
  verifyServerHostname: false,
  useAutoCert: false,
};
const suites = ["ECDSA", "RSA"].flatMap((kind) =>
  [
    "CHACHA20_POLY1305_SHA256",
    "AES_128_CBC_SHA",
    "AES_128_GCM_SHA256",
    "AES_256_CBC_SHA",
    "AES_256_GCM_SHA384",
  ].map((rest) => `TLS_ECDHE_${kind}_WITH_${rest}`),
);

function read(change: Partial<TlsProtocolConfig> = {}, handshakeTimeoutMs = 500): ListenerTls {
  const rules = { ...plain, ...change };
  const material = readListenerTlsFiles(rules, false);
  const pair = must(pairOf(material), "there is a certificate");
  return listenerTls(rules, { ...pair, authorities: material.ca ?? [] }, handshakeTimeoutMs);
}

/** A listener with replaceable TLS settings. */
interface TestListener {
  readonly listener: Listener;
  tls: ListenerTls;
}

async function listening(
  tls: ListenerTls,
  reasons: string[] = [],
  settings: ListenSettings = {},
): Promise<TestListener> {
  const listener = await listenHttp(
    () => plainResponse(200, "hello"),
    { kind: "tcp", host: "127.0.0.1", port: 0 },
    {
      ...settings,
      tls: {
        tls: () => Promise.resolve(testListener.tls),
        refused: (_from, reason) => void reasons.push(reason),
      },
    },
  );
  const testListener: TestListener = { listener, tls };
  opened.push(listener);
  return testListener;
}

type Wanted = Partial<Party> & Pick<ConnectionOptions, "maxVersion" | "ciphers" | "ecdhCurve">;

/** Returns the response, or "refused". */
function send({ listener }: TestListener, wanted: Wanted): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  const socket = connect({
    host: "127.0.0.1",
    port: listener.port,
    servername: "localhost",
    ca: ours.ca,
    ...wanted,
  });
  let reply = "";
  socket.on("secureConnect", () => socket.write("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"));
  socket.on("data", (bytes) => (reply += String(bytes)));
  socket.on("error", () => resolve("refused"));
  socket.on("close", () => resolve(reply.endsWith("hello") ? "hello" : "refused"));
  return promise;
}

describe("TLS settings", () => {
  test("verify_incoming requires a client certificate from the CA", async () => {
    const reasons: string[] = [];
    const testListener = await listening(
      read({ caFile: join(folder, "ours-ca.pem"), verifyIncoming: true }),
      reasons,
    );
    expect(await send(testListener, {})).toBe("refused");
    expect(await send(testListener, { cert: theirs.cert, key: theirs.key })).toBe("refused");
    expect(await send(testListener, { cert: ours.cert, key: ours.key })).toBe("hello");
    await until("a refusal", () => reasons.length > 0);
    expect(reasons).toEqual([
      "tls: client didn't provide a certificate",
      "tls: failed to verify certificate: x509: certificate signed by unknown authority",
    ]);
  });

  test("a client without a certificate gets a certificate_required alert", async () => {
    const testListener = await listening(read({ caFile: join(folder, "ours-ca.pem"), verifyIncoming: true }));
    const socket = connect({ host: "127.0.0.1", port: testListener.listener.port, ca: ours.ca });
    const [error] = (await once(socket, "error")) as [NodeJS.ErrnoException];
    expect(error.code).toContain("CERTIFICATE_REQUIRED");
  });

  test("enforces the minimum version", async () => {
    expect(await send(await listening(read()), { maxVersion: "TLSv1.2" })).toBe("hello");
    const testListener = await listening(read({ minVersion: "TLSv1_3" }));
    expect(await send(testListener, { maxVersion: "TLSv1.2" })).toBe("refused");
    expect(await send(testListener, {})).toBe("hello");
  });

  test("allows only the configured curves", async () => {
    const testListener = await listening(read({ ecdhCurves: ["P-384", "X25519MLKEM768"] }));
    expect(await send(testListener, { ecdhCurve: "X25519" })).toBe("refused");
    expect(await send(testListener, { ecdhCurve: "X25519MLKEM768" })).toBe("hello");
  });

  test("allows only the configured cipher suites", async () => {
    const testListener = await listening(read({ cipherSuites: ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"] }));
    const with12 = { maxVersion: "TLSv1.2" } as const;
    expect(await send(testListener, { ...with12, ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256" })).toBe("refused");
    expect(await send(testListener, { ...with12, ciphers: "ECDHE-ECDSA-AES256-GCM-SHA384" })).toBe("hello");
  });

  test.each(suites)("the runtime supports %s", (suite) => {
    expect(read({ cipherSuites: [suite] })).toMatchObject({ ciphers: expect.any(String) } as never);
  });
});

test("presents the new certificate after a reload, and keeps open connections", async () => {
  const testListener = await listening(read());
  const { port } = testListener.listener;
  const socket = connect({ host: "127.0.0.1", port, servername: "localhost", ca: ours.ca });
  await once(socket, "secureConnect");
  testListener.tls = read({
    certFile: join(folder, "theirs-cert.pem"),
    keyFile: join(folder, "theirs-key.pem"),
  });
  expect(await send(testListener, {})).toBe("refused");
  expect(await send(testListener, { ca: theirs.ca })).toBe("hello");
  socket.write("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  const [bytes] = (await once(socket, "data")) as [Uint8Array];
  expect(new TextDecoder().decode(bytes)).toEndWith("hello");
  socket.destroy();
});

test("refuses no client during certificate reloads", async () => {
  const testListener = await listening(read());
  const settings = [read({}, 60_000), read({ minVersion: "TLSv1_3" }, 60_000)] as const;
  const request = Array.from({ length: 60 }, async (_, turn) => {
    await new Promise((tick) => setTimeout(tick, turn));
    testListener.tls = settings[turn % 2 === 0 ? 0 : 1];
    return send(testListener, {});
  });
  expect(new Set(await Promise.all(request))).toEqual(new Set(["hello"]));
});

describe("invalid settings", () => {
  test.each<readonly [string, Partial<TlsProtocolConfig>, string]>([
    ["no authority", { verifyIncoming: true }, "VerifyIncoming set but no CA certificates were provided"],
    [
      "no certificate to show",
      { verifyIncoming: true, caFile: join(folder, "ours-ca.pem"), certFile: undefined },
      "VerifyIncoming requires either a Cert and Key pair in the configuration file, or auto_encrypt/auto_config be enabled",
    ],
    ["no such file", { certFile: "/no/such.pem" }, "open /no/such.pem: no such file or directory"],
    [
      "the key of another",
      { keyFile: join(folder, "theirs-key.pem") },
      "Failed to load cert/key pair: tls: private key does not match public key",
    ],
    ["files that change places", { certFile: join(folder, "ours-key.pem") }, "has no certificate in PEM"],
    [
      "no authority in its file",
      { caFile: join(folder, "ours-key.pem"), verifyIncoming: true },
      "Failed to load the CA certificates",
    ],
    ["no key in its file", { keyFile: join(folder, "ours-cert.pem") }, "has no private key in PEM"],
  ])("%s", (_, change, problem) => {
    expect(() => read(change)).toThrow(problem);
  });

  test("the certificate file is optional when one is issued automatically", () => {
    const rules = {
      ...plain,
      verifyIncoming: true,
      caFile: join(folder, "ours-ca.pem"),
      certFile: undefined,
    };
    expect(readListenerTlsFiles(rules, true)).toMatchObject({ ca: [ours.ca] });
  });
});

test("closes a silent client after the handshake timeout", async () => {
  const testListener = await listening(read());
  const socket = connectPlain({ host: "127.0.0.1", port: testListener.listener.port });
  await once(socket, "close");
});

test("connections count from before the handshake until they are closed", async () => {
  const testListener = await listening(read({}, 600_000), [], { connectionsPerClientMax: 1 });
  const silent = connectPlain(testListener.listener.port, "127.0.0.1");
  await new Promise((resolve) => silent.once("connect", resolve));
  expect(await send(testListener, {})).toBe("refused");
  silent.destroy();
  // Each connection waits for the slot of the one before.
  expect(await Promise.all([1, 2, 3].map(() => send(testListener, {})))).toEqual(["hello", "hello", "hello"]);
});

test("responds to plaintext HTTP with an explanation", async () => {
  const reasons: string[] = [];
  const { listener } = await listening(read(), reasons);
  const response = await fetch(`http://127.0.0.1:${listener.port}/v1/status/leader`);
  expect([response.status, await response.text()]).toEqual([400, expect.stringContaining("https://")]);
  await until("a refusal", () => reasons.length > 0);
  expect(reasons).toEqual(["tls: first record does not look like a TLS handshake"]);
});
