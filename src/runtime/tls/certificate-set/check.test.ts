/** Compares the predictions of `checkCertificateSet` with real handshakes. */
import { expect, test } from "bun:test";
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { connect, createServer, type AddressInfo } from "node:net";
import { createSecureContext, type SecureVersion } from "node:tls";
import { messageOf } from "../../../lib/errors.ts";
import { HandshakeServer, secureClient } from "../handshakes.ts";
import { tlsOptions } from "../options.ts";
import { ext, oddCertificate, type OddCertificate, type OddSpec } from "../testing/odd-certificates.ts";
import { renderPem } from "../../../lib/tls/pem.ts";
import { checkCertificateSet } from "./check.ts";

const serverName = "server.dc1.consul";
const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 });
const curve = (namedCurve: string) => ({ keys: generateKeyPairSync("ec", { namedCurve }) });
const rsaOf = (modulusLength: number) => ({ keys: generateKeyPairSync("rsa", { modulusLength }) });
const ed25519 = { keys: generateKeyPairSync("ed25519") };
const has = (...extensions: readonly Uint8Array[]): OddSpec => ({ extensions });
const authority = (spec: OddSpec = {}): OddCertificate =>
  oddCertificate({ name: "ca", ...spec, extensions: [ext.authority(), ...(spec.extensions ?? [])] });
const root = authority(has(ext.keyId("ca")));
const middle = authority({ name: "middle", issuer: root });
const expired = { days: [-9, -1] } as const;
const oldRoot = authority({ keys: root.keys, ...expired });

function setOf(leaf: OddCertificate, trusted = [root], sent: readonly OddCertificate[] = []) {
  const cert = [leaf, ...sent].map((one) => one.cert).join("");
  return { cert, key: leaf.key, ca: trusted.map((one) => one.cert) };
}
type Material = ReturnType<typeof setOf>;
const leafOf = (issuer: OddCertificate, spec: OddSpec = {}): OddCertificate =>
  oddCertificate({
    issuer,
    ...spec,
    extensions: [ext.names(serverName, "127.0.0.1"), ...(spec.extensions ?? [])],
  });
const under = (issuer: OddCertificate, spec: OddSpec = {}): Material => setOf(leafOf(issuer, spec), [issuer]);
const leaf = (spec: OddSpec): Material => under(root, spec);
const ca = (spec: OddSpec): Material => under(authority(spec));
const via = (issuer: OddCertificate, top = root): Material => setOf(leafOf(issuer), [top], [issuer]);
const below = (top: OddCertificate): Material => via(authority({ name: "middle", issuer: top }), top);
const named = (issuer: OddCertificate, ...names: readonly string[]): Material =>
  setOf(oddCertificate({ issuer, ...has(ext.names(...names)) }), [issuer]);
const pinned = (one: OddCertificate): Material => setOf(one, [one]);
const middleWith = (spec: OddSpec): OddCertificate => authority({ ...middle, issuer: root, ...spec });
const rival = authority({ name: "middle", issuer: root });
const bare = oddCertificate({ name: "middle", issuer: root, ...has(ext.usage(0x04)) });
const former = authority({ name: "former", ...has(ext.permits("consul"), ext.keyId("former")) });
const crossSigned = authority({ keys: root.keys, issuer: former });
const rekeyed = authority({
  name: "former",
  issuer: former,
  ...has(ext.keyId("next"), ext.issuerKeyId("former"), ext.names("example.org")),
});

/** A name constraint, a name of the leaf, and the verdict. */
const constraints = [
  ["permits", "UPN=.a.test", "UPN=x@b.a.test", false],
  ["excludes", "UPN=.a.test", "UPN=x@b.test", false],
  ["permits", "UPN=.a.test", "b.test", true],
  ["permits", "EMAIL=a.test", "EMAIL=x@A.test", true],
  ["permits", "EMAIL=a.test", "EMAIL=x@b.a.test", false],
  ["permits", "EMAIL=.a.test", "EMAIL=x@b.a.test", true],
  ["permits", "EMAIL=y@a.test", "EMAIL=x@a.test", false],
  ["permits", "EMAIL=", "EMAIL=x@a.test", false],
  ["excludes", "EMAIL=a.test", "EMAIL=x@a.test", false],
  ["permits", "URI=a.test", "spiffe://a.test:1/x", true],
  ["permits", "URI=a.test", "spiffe://b.a.test/x", false],
  ["permits", "URI=.a.test", "spiffe://b.a.test/x", true],
  ["excludes", "URI=a.test", "URI=urn:x", false],
  ["permits", "CN=LEAF", "b.test", true],
  ["permits", "CN=", "b.test", true],
  ["permits", "CN=other", "b.test", false],
  ["excludes", "CN=other", "CN=other", false],
] as const;

const cases: readonly (readonly [name: string, set: Material, kind?: string])[] = [
  ["an ordinary certificate", leaf({})],
  ["RSA", leaf({ keys: rsa, ...has(ext.usage(0xa0)) })],
  ["RSA without digitalSignature", leaf({ keys: rsa, ...has(ext.usage(0x30)) }), "key-usage"],
  ["ECDSA with only keyAgreement", leaf(has(ext.usage(0x08))), "key-usage"],
  ["RSA of 1024 bits", leaf(rsaOf(1024))],
  ["RSA of 512 bits", leaf(rsaOf(512)), "key-type"],
  ["P-224", leaf(curve("P-224")), "key-type"],
  ["P-384", leaf(curve("P-384"))],
  ["Ed25519", leaf(ed25519)],
  ["a CA with P-521", ca(curve("P-521"))],
  ["a CA with Ed25519", ca(ed25519)],
  ["a SHA-1 signature", under(authority({ keys: rsa }), { scheme: "sha1" })],
  ["an MD5 signature", under(authority({ keys: rsa }), { scheme: "md5" }), "unknown-authority"],
  ["an RSA-PSS signature", under(authority({ keys: rsa }), { scheme: "pss" })],
  ["only serverAuth", leaf(has(ext.purposes("server"))), "extended-key-usage"],
  ["only clientAuth", leaf(has(ext.purposes("client"))), "extended-key-usage"],
  ["only anyExtendedKeyUsage", leaf(has(ext.purposes("any"))), "extended-key-usage"],
  ["a CA with only serverAuth", ca(has(ext.purposes("server"))), "extended-key-usage"],
  [
    "an intermediate with anyExtendedKeyUsage",
    via(authority({ name: "middle", issuer: root, ...has(ext.purposes("any")) })),
    "extended-key-usage",
  ],
  ["a Netscape type for servers", leaf(has(ext.raw("6086480186f8420101", "03020640")))],
  [
    "a critical Netscape type",
    leaf(has(ext.raw("6086480186f8420101", "030206c0", true))),
    "critical-extension",
  ],
  ["an unknown critical extension", leaf(has(ext.raw("2a0304", "0500", true))), "critical-extension"],
  ["a CA with an unknown critical extension", ca(has(ext.raw("2a0304", "0500", true))), "critical-extension"],
  ["a critical key identifier", leaf(has(ext.raw("551d0e", "040101", true))), "critical-extension"],
  [
    "critical CRL distribution points",
    leaf(has(ext.raw("551d1f", "300b3009a007a0058603613a62", true))),
    "critical-extension",
  ],
  ["critical policies", leaf(has(ext.raw("551d20", "3007300506032a0304", true)))],
  ["a malformed key usage", leaf(has(ext.raw("551d0f", "0500"))), "malformed"],
  ["a repeated extension", leaf(has(ext.usage(0x80), ext.usage(0x80))), "malformed"],
  ["a leaf with a path length", leaf(has(ext.raw("551d13", "3003020100"))), "malformed"],
  ["an expired leaf", leaf(expired), "expired"],
  ["a future leaf", leaf({ days: [1, 9] }), "not-yet-valid"],
  ["an expired CA", ca(expired), "expired"],
  ["an expired intermediate", via(authority({ name: "middle", issuer: root, ...expired })), "expired"],
  ["an expired CA before its renewal", setOf(leafOf(root), [oldRoot, root])],
  ["an expired CA after its renewal", setOf(leafOf(root), [root, oldRoot])],
  ["an expired copy of the CA in the chain", setOf(leafOf(root), [root], [oldRoot])],
  [
    "an expired intermediate before its renewal",
    setOf(leafOf(middle), [root], [authority({ ...middle, issuer: root, ...expired }), middle]),
    "expired",
  ],
  ["an unrelated expired CA", setOf(leafOf(root), [authority({ name: "other", ...expired }), root])],
  [
    "two CAs of one name with key identifiers",
    setOf(leafOf(root, has(ext.issuerKeyId("ca"))), [authority(has(ext.keyId("new"))), root]),
  ],
  ["another CA", setOf(leafOf(authority({ name: "other" }))), "unknown-authority"],
  ["another CA of the same name", setOf(leafOf(authority())), "unknown-authority"],
  ["an issuer name in another case", setOf(leafOf({ ...root, name: "CA" }))],
  ["an intermediate", via(middle)],
  ["a chain out of order", setOf(leafOf(middle), [root], [root, middle])],
  ["a missing intermediate", setOf(leafOf(middle)), "unknown-authority"],
  ["a trusted intermediate", under(middle)],
  ["a trusted intermediate under an expired root", setOf(leafOf(middle), [middle, oldRoot])],
  ["the CA's serial", leaf(has(ext.issuerSerial("ca", 1)))],
  ["the old serial of a renewed CA", leaf(has(ext.issuerSerial("ca", 2))), "authority-key-id"],
  ["another issuer of the CA", leaf(has(ext.issuerSerial("other", 1))), "authority-key-id"],
  ["another key identifier", leaf(has(ext.issuerKeyId("old"))), "authority-key-id"],
  ["the CA's subject", leaf({ name: "ca" }), "same-subject"],
  [
    "the CA's subject and key identifier",
    leaf({ name: "ca", ...has(ext.issuerKeyId("ca")) }),
    "same-subject",
  ],
  ["the CA's subject and a key usage", leaf({ name: "ca", ...has(ext.usage(0x80)) })],
  [
    "the CA's subject and both key identifiers",
    leaf({ name: "ca", ...has(ext.issuerKeyId("ca"), ext.keyId("leaf")) }),
  ],
  ["no subject", leaf({ name: "" })],
  ["a trusted self-signed leaf", pinned(oddCertificate(has(ext.names(serverName))))],
  [
    "a trusted self-signed leaf with a key usage",
    pinned(oddCertificate(has(ext.names(serverName), ext.usage(0x80)))),
  ],
  ["a trusted leaf without its CA", pinned(leafOf(root))],
  ["an untrusted self-signed leaf", setOf(oddCertificate(has(ext.names(serverName)))), "unknown-authority"],
  ["a CA of version 1", under(oddCertificate({ name: "ca" }))],
  ["a CA without basic constraints", under(oddCertificate({ name: "ca", ...has(ext.usage(0x04)) }))],
  ["a CA without keyCertSign", ca(has(ext.usage(0x80))), "not-authority"],
  ["an intermediate of version 1", via(oddCertificate({ name: "middle", issuer: root })), "not-authority"],
  ["a path that is too long", below(oddCertificate({ name: "ca", ...has(ext.authority(0)) })), "path-length"],
  ["a path of the maximum length", below(oddCertificate({ name: "ca", ...has(ext.authority(1)) }))],
  ["a permitted name", ca(has(ext.permits("consul")))],
  ["a permitted subdomain", ca(has(ext.permits(".consul")))],
  ["a name that is not permitted", ca(has(ext.permits("sul"))), "name-constraints"],
  ["an excluded name", ca(has(ext.excludes("dc1.consul"))), "name-constraints"],
  ["a permitted address", ca(has(ext.permits("127.0.0.0/255.0.0.0")))],
  ["other excluded addresses", ca(has(ext.excludes("10.0.0.0/255.0.0.0")))],
  [
    "address constraints and no address",
    named(authority(has(ext.permits("10.0.0.0/255.0.0.0"))), serverName),
  ],
  ["an address that is not permitted", ca(has(ext.permits("127.0.0.2/255.255.255.254"))), "name-constraints"],
  [
    "a CA with only a key identifier",
    under(oddCertificate({ name: "ca", ...has(ext.keyId("a")) })),
    "not-authority",
  ],
  [
    "a CA with critical policy constraints",
    ca(has(ext.raw("551d24", "3003810100", true), ext.raw("551d36", "020100", true))),
  ],
  ["an expired CA of the same name", setOf(leafOf(root), [authority(expired), root])],
  [
    "both serials of a renewed CA",
    setOf(leafOf(root, has(ext.issuerSerial("ca", 1))), [authority({ keys: root.keys, serial: 2 }), root]),
  ],
  [
    "a trusted expired copy of the intermediate",
    setOf(leafOf(middle), [root, middleWith(expired)], [middle]),
  ],
  [
    "a trusted future copy of the intermediate",
    setOf(leafOf(middle), [root, middleWith({ days: [1, 9] })], [middle]),
  ],
  ["a renewed CA only in the chain", setOf(leafOf(root), [oldRoot], [root]), "expired"],
  ["an intermediate after its namesake", setOf(leafOf(middle), [root], [rival, middle]), "ambiguous-issuer"],
  ["an intermediate before its namesake", setOf(leafOf(middle), [root], [middle, rival])],
  ["a root after its cross-signed copy", setOf(leafOf(root), [former], [crossSigned, root])],
  [
    "a root before its cross-signed copy",
    setOf(leafOf(root), [former], [root, crossSigned]),
    "unknown-authority",
  ],
  [
    "a self-issued intermediate outside the name constraints",
    setOf(leafOf(rekeyed, has(ext.issuerKeyId("next"))), [former], [rekeyed]),
  ],
  ["an intermediate without basic constraints", via(bare), "not-authority"],
  ["a trusted intermediate without basic constraints", under(bare)],
  [
    "a wildcard over an excluded name",
    named(authority(has(ext.excludes("a.dc1.consul"))), "*.dc1.consul"),
    "name-constraints",
  ],
  [
    "a wildcard two levels over an excluded name",
    named(authority(has(ext.excludes("a.b.dc1.consul"))), "*.dc1.consul"),
  ],
  [
    "a CA with OpenSSL's trust label",
    { ...leaf({}), ca: [root.cert.replaceAll("CERTIFICATE", "TRUSTED CERTIFICATE")] },
    "unknown-authority",
  ],
  ...constraints.map(([verb, base, name, isAccepted]) => {
    const row = [
      `${name} under a CA that ${verb} ${base}`,
      named(authority(has(ext[verb](base))), serverName, name),
    ] as const;
    return isAccepted ? row : ([...row, "name-constraints"] as const);
  }),
  ["another key", { ...leaf({}), key: root.key }, "key-pair"],
  ["another name", named(root, "client.dc1.consul"), "name"],
  ["a wildcard", named(root, "*.dc1.consul")],
  ["only a common name", setOf(oddCertificate({ name: serverName, issuer: root })), "name"],
];

const peer = under(authority({ name: "peer" }));

/** Presents the set to a peer that trusts the set's CAs. Returns that peer's error, if any. */
async function handshake(
  set: Material,
  role: "server" | "client",
  maxVersion: SecureVersion,
): Promise<string | undefined> {
  const rules = { minVersion: "TLSv1_2", cipherSuites: [] } as const;
  using stack = new DisposableStack();
  try {
    const presenting = { ...tlsOptions(rules, { ...set, ca: peer.ca }), maxVersion };
    const verifying = tlsOptions(rules, { ...peer, ca: set.ca });
    const [server, client] = role === "server" ? [presenting, verifying] : [verifying, presenting];
    const acceptor = new HandshakeServer({ ...server, verifies: true });
    const accepted = Promise.withResolvers<Awaited<ReturnType<typeof secureClient>>>();
    const listener = createServer((socket) => accepted.resolve(acceptor.accept(socket)));
    stack.defer(() => void listener.close());
    await new Promise<void>((resolve) => void listener.listen(0, "127.0.0.1", resolve));
    const socket = connect((listener.address() as AddressInfo).port, "127.0.0.1");
    await new Promise((resolve) => void socket.once("connect", resolve));
    const dialed = secureClient(socket, {
      context: createSecureContext(client),
      serverName,
      verifies: true,
      timeoutMs: 10_000,
    });
    const ends = await Promise.allSettled(
      role === "server" ? [dialed, accepted.promise] : [accepted.promise, dialed],
    );
    for (const end of ends) if (end.status === "fulfilled") end.value.connection.destroy();
    return ends.flatMap((end) => (end.status === "rejected" ? [messageOf(end.reason)] : []))[0];
  } catch (error) {
    return messageOf(error);
  }
}

function kindsOf(set: Material, role: "server" | "client"): readonly string[] {
  const use = { roles: [role], name: role === "server" ? serverName : undefined, sharesAuthorities: true };
  return checkCertificateSet(set, use, Date.now()).problems.map(({ kind }) => kind);
}

test.each(cases.map(([name, set, kind]) => ({ name, set, kind })))("$name", async ({ set, kind }) => {
  const roles = ["server", "client"] as const;
  expect([...new Set(roles.flatMap((role) => kindsOf(set, role)))]).toEqual(kind === undefined ? [] : [kind]);
  for (const role of roles) {
    const error = (await handshake(set, role, "TLSv1.3")) ?? (await handshake(set, role, "TLSv1.2"));
    expect({ role, error }).toEqual({
      role,
      error: kindsOf(set, role).length === 0 ? undefined : expect.any(String),
    });
    if (kind === "key-usage") expect(error).toContain("lacks digitalSignature");
  }
});

test("P-521 fails only at a server without TLS 1.3, which no agent is", async () => {
  const set = leaf(curve("P-521"));
  expect(kindsOf(set, "server")).toEqual([]);
  expect(await handshake(set, "server", "TLSv1.3")).toBeUndefined();
  expect(await handshake(set, "server", "TLSv1.2")).toContain("handshake failure");
});

test("only one of two CAs with the same subject works without key identifiers", async () => {
  const both = [authority(), authority()];
  const sets = both.map((one) => setOf(leafOf(one), both));
  expect(sets.flatMap((set) => kindsOf(set, "server"))).toEqual(["ambiguous-issuer", "ambiguous-issuer"]);
  const errors = await Promise.all(sets.map((set) => handshake(set, "server", "TLSv1.3")));
  expect(errors.filter((error) => error !== undefined)).toHaveLength(1);
});

test("damage to any byte of a certificate yields a verdict", () => {
  const top = authority(has(ext.permits("consul", "127.0.0.0/255.0.0.0")));
  const set = under(top, has(ext.usage(0x80), ext.purposes("server")));
  const damaged = (pem: string): readonly string[] => {
    const { raw } = new X509Certificate(pem);
    return Array.from(raw, (byte, at) => renderPem("CERTIFICATE", raw.with(at, byte ^ 0x41)));
  };
  for (const cert of damaged(set.cert)) expect(kindsOf({ ...set, cert }, "server")).not.toEqual([]);
  for (const cert of damaged(top.cert)) expect(() => kindsOf({ ...set, ca: [cert] }, "server")).not.toThrow();
});
