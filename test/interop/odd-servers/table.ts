/** Odd but real servers, grouped by the clients that accept them. */
import { generateKeyPairSync } from "node:crypto";
import {
  ext,
  oddCertificate,
  type OddCertificate,
  type OddSpec,
} from "../../../src/runtime/tls/testing/odd-certificates.ts";
import { frame, headerFrames, responseFrames } from "../../../src/wire/http/testing/http2-frames.ts";
import type { Row, ServerSpec } from "./row.ts";

type Rows = Readonly<Record<string, Row>>;

const tls12 = 0x03_03;
const tls13 = 0x03_04;
const expired = [-9, -2] as const;
const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 });
const p521 = generateKeyPairSync("ec", { namedCurve: "P-521" });
const ed25519 = generateKeyPairSync("ed25519");
const loopback = ext.names("127.0.0.1");

function authority(name: string, spec: OddSpec = {}): OddCertificate {
  return oddCertificate({ name, ...spec, extensions: [ext.authority(), ...(spec.extensions ?? [])] });
}

const root = authority("root");
const rsaRoot = authority("RSA root", { keys: rsa });
const middle = authority("middle", { issuer: root });
const lower = authority("lower", { issuer: middle });
const expiredMiddle = authority("middle", { issuer: root, keys: middle.keys, days: expired });

/** Returns a server whose issuer is trusted. */
function issued(spec: OddSpec, server: ServerSpec = {}): Row {
  const { cert, key } = oddCertificate({ issuer: root, extensions: [loopback], ...spec });
  return { server: { cert, key, ...server }, trusted: [(spec.issuer ?? root).cert] };
}

/** Returns a server that sends further certificates. Only `root` is trusted. */
function chained(issuer: OddCertificate, ...sent: readonly OddCertificate[]): Row {
  const leaf = oddCertificate({ issuer, extensions: [loopback] });
  return issued({}, { key: leaf.key, cert: [leaf, ...sent].map(({ cert }) => cert).join("") });
}

function pinned(spec: OddSpec): Row {
  const { cert, key } = oddCertificate({ extensions: [loopback], ...spec });
  return { server: { cert, key }, trusted: [cert] };
}

const extended = (extension: Uint8Array): Row => issued({ extensions: [loopback, extension] });
const named = (pattern: string, serverName: string): Row => ({
  ...issued({ extensions: [ext.names(pattern)] }),
  serverName,
});
const suite = (name: string): Row =>
  issued(name.includes("ECDSA") ? {} : { keys: rsa }, { version: tls12, suite: `TLS_${name}` });
const http1 = (text: string): Row => ({ server: { http1: text } });
const http1With = (...lines: readonly string[]): Row =>
  http1(`HTTP/1.1 200 OK\r\n${lines.join("\r\n")}\r\n\r\nok`);
const http2 = (...frames: readonly Buffer[]): Row =>
  issued({}, { protocols: ["h2"], http2: Buffer.concat(frames).toString("base64") });
const http2With = (...lines: readonly string[]): Row => http2(responseFrames(lines));
const repeated = (name: string, received: readonly string[]): Row => ({
  ...issued({}, { protocols: ["h2"], expects: { [name]: received } }),
  headers: { [name]: ["a", "b"] },
});
const enciphering = (version: number): Row =>
  issued({ keys: rsa, extensions: [loopback, ext.usage(0x20)] }, { version });

const acceptedByAll: Rows = {
  "an ordinary certificate": issued({}),
  "a wildcard": named("*.web.test", "a.web.test"),
  "a wildcard before a single label": named("*.internal", "web.internal"),
  "a wildcard with underscores": named("*.my_app.test", "web_1.my_app.test"),
  "a wildcard as the server name": named("*.web.test", "*.web.test"),
  "a name in upper case": named("WEB.test", "web.TEST"),
  "a name with a space": named("my service", "my service"),
  "a name with a port": named("web.test:443", "web.test:443"),
  "a name that reads as a number": named("0x10", "0x10"),
  "a server name with a final dot": named("web.test", "web.test."),
  "an address as the server name": named("192.0.2.1", "192.0.2.1"),
  "an IPv4-mapped server name": named("192.0.2.1", "::ffff:192.0.2.1"),
  "a server name in brackets": named("192.0.2.1", "[192.0.2.1]"),
  "an empty subject": issued({ name: "" }),
  "a negative serial number": issued({ serial: 0x80 }),
  "an Ed25519 key": issued({ keys: ed25519 }),
  "an Ed25519 key, TLS 1.2": issued({ keys: ed25519 }, { version: tls12 }),
  "an Ed25519 CA": issued({ issuer: authority("Ed25519 root", { keys: ed25519 }) }),
  "a P-521 key": issued({ keys: p521 }),
  "a P-521 key, TLS 1.2": issued({ keys: p521 }, { version: tls12 }),
  "a P-521 key, TLS 1.2, unverified": { ...issued({ keys: p521 }, { version: tls12 }), skipVerify: true },
  "an RSA key of 1024 bits": issued({ keys: generateKeyPairSync("rsa", { modulusLength: 1024 }) }),
  "a certificate signed with RSA-PSS": issued({ issuer: rsaRoot, scheme: "pss" }),
  "a trusted self-signed certificate": pinned({ name: "self" }),
  "a trusted self-signed certificate that may not sign": pinned({
    name: "own",
    extensions: [loopback, ext.usage(0x80)],
  }),
  "a trusted leaf of an unknown CA": pinned({ name: "pinned", issuer: authority("unknown") }),
  "a trusted intermediate CA": issued({ issuer: authority("anchor", { issuer: authority("unknown") }) }),
  "a root of version 1": issued({ issuer: oddCertificate({ name: "old root" }) }),
  "a chain out of order, with a stranger": chained(lower, root, authority("stranger"), middle, lower),
  "an expired cross-signature": chained(
    middle,
    middle,
    authority("root", { keys: root.keys, issuer: rsaRoot, days: expired }),
  ),
  "an optional client certificate": issued({}, { requestsCertificate: true }),
  "key exchange on P-384": issued({}, { curve: 24 }),
  "key exchange on P-521": issued({}, { curve: 25 }),
  "key exchange on P-521, TLS 1.2": issued({}, { curve: 25, version: tls12 }),
  "a handshake signed with RSA and SHA-1": issued({ keys: rsa }, { version: tls12, signature: 0x02_01 }),
  "a handshake signed with ECDSA and SHA-1": issued({}, { version: tls12, signature: 0x02_03 }),
  "RSA key exchange with GCM": suite("RSA_WITH_AES_256_GCM_SHA384"),
  "RSA key exchange with CBC": suite("RSA_WITH_AES_128_CBC_SHA"),
  "RSA key exchange with 3DES": suite("RSA_WITH_3DES_EDE_CBC_SHA"),
  "ECDHE with CBC": suite("ECDHE_ECDSA_WITH_AES_256_CBC_SHA"),
  "ECDHE with ChaCha20": suite("ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256"),
  "[::] for an IPv4 listener": { server: {}, host: "[::]" },
  "[::] for an IPv4 listener with TLS": { ...named("web.test", "web.test"), host: "[::]" },
  "HTTP/1.0 without a reason or length": http1("HTTP/1.0 200\r\n\r\nok"),
  "HTTP/1 with early hints": http1("HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n"),
  "HTTP/1 with a header of 300 kB": http1With(`X-A: ${"a".repeat(300_000)}`),
  "HTTP/1 with bare line feeds": http1("HTTP/1.1 200 OK\nContent-Length: 2\n\nok"),
  "HTTP/1 with a folded header": http1With("X-A: a", " b"),
  "HTTP/1 with chunks and a length": http1(
    "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
  ),
};

/** The CLI speaks only HTTP/1.1, and skips these. */
const acceptedOverHttp2: Rows = {
  "HTTP/2 with Upgrade": http2With("upgrade: h2,h2c"),
  "HTTP/2 with Upgrade, for a POST": { ...http2With("upgrade: h2,h2c"), method: "POST" },
  "HTTP/2 with Connection": http2With("connection: keep-alive"),
  "HTTP/2 with Keep-Alive": http2With("keep-alive: timeout=5"),
  "HTTP/2 with Proxy-Connection": http2With("proxy-connection: close"),
  "HTTP/2 with Transfer-Encoding": http2With("transfer-encoding: chunked"),
  "HTTP/2 with TE": http2With("te: gzip"),
  "HTTP/2 with a repeated Content-Length": http2With("content-length: 2", "content-length: 2"),
  "HTTP/2 with an invalid Content-Length": http2With("content-length: 2, 2"),
  "HTTP/2 with a length and no body": http2(headerFrames([":status: 200", "content-length: 2"], true)),
  "HTTP/2 with a body for 204": http2(responseFrames(["content-length: 2"], 204)),
  "HTTP/2 with a body for HEAD": { ...http2With(), method: "HEAD" },
  "HTTP/2 with a repeated Content-Type": http2With("content-type: a/b", "content-type: a/c"),
  "HTTP/2 with blanks around a value": http2With("x-a:  a ", "x-b: ", "x-c: é"),
  "HTTP/2 with Host": http2With("host: a b", "host: c"),
  "HTTP/2 with 100 kB of headers": http2With(
    ...Array.from({ length: 100 }, () => `x-a: ${"a".repeat(1_000)}`),
  ),
  "HTTP/2 with 300 kB of headers": http2With(
    ...Array.from({ length: 300 }, () => `x-a: ${"a".repeat(1_000)}`),
  ),
  "HTTP/2 with a header of 100 kB": http2With(`x-a: ${"a".repeat(100_000)}`),
  "HTTP/2 with early hints": http2(headerFrames([":status: 103", "connection: close"]), responseFrames([])),
  "HTTP/2 with GOAWAY before the response": http2(
    frame([7, 0, 0], Buffer.of(0, 0, 0, 1, 0, 0, 0, 0)),
    responseFrames([]),
  ),
  "HTTP/2 with a reset after the response": http2(responseFrames([]), frame([3, 0, 1], Buffer.alloc(4))),
  "HTTP/2 with an unknown frame": http2(frame([0x2a, 0, 0], Buffer.of(1)), responseFrames([])),
  "HTTP/2, a repeated X-A in the request": repeated("X-A", ["a", "b"]),
  "HTTP/2, a repeated Authorization in the request": repeated("Authorization", ["a", "b"]),
  "HTTP/2, a repeated User-Agent in the request": repeated("User-Agent", ["a"]),
  "HTTP/2, TE in the request": { ...http2With(), headers: { TE: ["gzip"], "HTTP2-Settings": ["a"] } },
};

const refusedByAll: Rows = {
  "another name": named("web.test", "db.test"),
  "localhost for [::]": { ...named("localhost", ""), host: "[::]" },
  "the host instead of the server name": named("127.0.0.1", "web.test"),
  "another address": named("192.0.2.1", ""),
  "a wildcard for two labels": named("*.test", "a.web.test"),
  "a wildcard for its own domain": named("*.web.test", "web.test"),
  "a wildcard for an empty label": named("*.test", ".test"),
  "a wildcard for an address": named("*.0.0.1", ""),
  "a wildcard in the middle": named("a.*.test", "a.web.test"),
  "a lone wildcard": named("*", "web"),
  "a server name that is only a suffix": named("a.web.test", ".web.test"),
  "a common name beside another DNS name": named("web.test", "leaf"),
  "a common name with a wildcard before a single label": {
    ...issued({ name: "*.test" }),
    serverName: "web.test",
  },
  "an address as the common name": issued({ name: "127.0.0.1", extensions: [] }),
  "an unknown CA": chained(authority("unknown")),
  "a CA with the name of a trusted one": chained(authority("root")),
  "an untrusted self-signed certificate": { ...pinned({ name: "untrusted" }), trusted: [] },
  "a missing intermediate CA": chained(middle),
  "an expired certificate": issued({ days: expired }),
  "a future certificate": issued({ days: [2, 9] }),
  "an expired intermediate CA": chained(middle, expiredMiddle),
  "a client's certificate": extended(ext.purposes("client")),
  "an unknown critical extension": extended(ext.raw("2a0304", "0500", true)),
  "an excluded address": issued({
    issuer: authority("narrow", { extensions: [ext.excludes("127.0.0.0/255.0.0.0")] }),
  }),
  "TLS 1.0": issued({}, { version: 0x03_01 }),
  "TLS 1.1": issued({}, { version: 0x03_02 }),
  "ECDHE and ECDSA with CBC and SHA-256": suite("ECDHE_ECDSA_WITH_AES_128_CBC_SHA256"),
  RC4: suite("RSA_WITH_RC4_128_SHA"),
  "HTTP/1 with two lengths": http1With("Content-Length: 2", "Content-Length: 3"),
  "HTTP/2 with Upgrade and status 503": http2(responseFrames(["upgrade: h2"], 503)),
  "HTTP/2 without a status": http2(headerFrames(["x-a: a"], true)),
  "HTTP/2 with a name in upper case": http2With("Upgrade: h2"),
};

const refusedOnlyByGo: Rows = {
  "a common name without DNS names": { ...issued({ name: "web.test" }), serverName: "web.test" },
  "a partial wildcard": named("web*.a.test", "web1.a.test"),
  "a DNS name with a final dot": named("web.test.", "web.test"),
  "a certificate signed with SHA-1": issued({ issuer: rsaRoot, scheme: "sha1" }),
  "HTTP/1 after a blank line": http1("\r\nHTTP/1.1 200 OK\r\n\r\nok"),
};

const refusedOnlyByCli: Rows = {
  "HTTP/1 with a space in a header's name": http1With("X A: a"),
  "HTTP/1 with a repeated Content-Length": http1With("Content-Length: 2", "Content-Length: 2"),
};

const acceptedOnlyByCli: Rows = {
  "the host instead of an address as the server name": named("127.0.0.1", "192.0.2.1"),
  "ECDHE and RSA with CBC and SHA-256": suite("ECDHE_RSA_WITH_AES_128_CBC_SHA256"),
};

const acceptedOnlyByGo: Rows = {
  "an RSA key only for encipherment, TLS 1.2": enciphering(tls12),
  "an RSA key only for encipherment, TLS 1.3": enciphering(tls13),
  "an EC key only for key agreement": extended(ext.usage(0x08)),
  "only the extended key usage any": extended(ext.purposes("any")),
  "the subject of its CA, without key identifiers": issued({ name: "root" }),
  "another serial number in the authority key identifier": extended(ext.issuerSerial("root", 9)),
  "an expired intermediate CA before its renewal": chained(middle, expiredMiddle, middle),
  "the second of two CAs with one name": chained(middle, authority("middle", { issuer: root }), middle),
  "a critical CRL distribution point": extended(ext.raw("551d1f", "30093007a005a003860161", true)),
  "ECDHE with 3DES": suite("ECDHE_RSA_WITH_3DES_EDE_CBC_SHA"),
};

/** True if the client accepts the server. */
interface Verdicts {
  readonly go: boolean;
  readonly check: boolean;
  readonly cli: boolean;
}

function group(rows: Rows, verdicts: Verdicts): (Row & { name: string; verdicts: Verdicts })[] {
  return Object.entries(rows).map(([name, row]) => ({ ...row, name, verdicts }));
}

/** A row whose verdicts differ belongs in the manual: see docs/from-consul/differences.md. */
export const table = [
  ...group({ ...acceptedByAll, ...acceptedOverHttp2 }, { go: true, check: true, cli: true }),
  ...group(refusedByAll, { go: false, check: false, cli: false }),
  ...group(refusedOnlyByGo, { go: false, check: true, cli: true }),
  ...group(refusedOnlyByCli, { go: true, check: true, cli: false }),
  ...group(acceptedOnlyByCli, { go: false, check: false, cli: true }),
  ...group(acceptedOnlyByGo, { go: true, check: false, cli: false }),
];
