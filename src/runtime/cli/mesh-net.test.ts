import { afterAll, expect, test } from "bun:test";
import type { MeshIdentity } from "../../cli/host.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Connection } from "../../lib/net.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { TlsHandshakeError } from "../../lib/errors/tls-refusal.ts";
import { issueCertificate, readCertificate } from "../../wire/x509/issue.ts";
import { encodeSubject } from "../../wire/x509/names.ts";
import { keyTools } from "../certificates/keys.ts";
import { createAuthority } from "./certificates.ts";
import { openMeshNet } from "./mesh-net.ts";

const dayMs = 86_400_000;
const [authority, other] = await Promise.all(
  [0, 1].map(() =>
    createAuthority({ commonName: "", permittedDnsNames: [], uris: [], days: 2, nowMs: Date.now() - dayMs }),
  ),
);

async function identityOf(
  uri: string,
  {
    by = authority,
    dnsNames = [],
  }: { readonly by?: typeof authority | undefined; readonly dnsNames?: readonly string[] } = {},
): Promise<MeshIdentity> {
  if (by === undefined || authority === undefined) throw new Error("no authority");
  const { subject, subjectKeyId } = readCertificate(by.cert);
  const key = await keyTools.generate({ type: "ec", bits: 256 });
  const { publicKey } = keyTools.open(key);
  const cert = issueCertificate(keyTools.open(by.key), {
    serial: Uint8Array.of(0x0a, 0xff),
    issuer: subject,
    subject: encodeSubject({ organization: "", commonName: "" }),
    notBeforeMs: Date.now() - dayMs,
    notAfterMs: Date.now() + dayMs / 2,
    publicKey,
    isAuthority: false,
    roles: ["server", "client"],
    subjectKeyId: keyTools.sha1(publicKey),
    authorityKeyId: subjectKeyId,
    dnsNames,
    ipAddresses: [],
    uris: [uri],
    permittedDnsNames: [],
  });
  return { cert, key, authorities: [authority.cert], callers: [] };
}

const [web, db, outsider] = await Promise.all([
  identityOf("spiffe://1.consul/ns/default/dc/dc1/svc/web"),
  identityOf("spiffe://1.consul/ns/default/dc/dc1/svc/db"),
  identityOf("spiffe://1.consul/ns/default/dc/dc1/svc/db", { by: other }),
]);

const call = { timeoutMs: 10_000, announces: "db.default.dc1.internal.1.consul" };

let take: (client: Connection) => void = () => undefined;
const meshNet = openMeshNet();
const listener = await meshNet.listen({ host: "127.0.0.1", port: 0 }, (client) => take(client));
afterAll(() => listener.close());

const coming = (): Promise<Connection> => new Promise((resolve) => (take = resolve));

test("both peers learn each other's identity and exchange data", async () => {
  const client = coming();
  const [server, reached] = await Promise.all([
    client.then((connection) => meshNet.accept(connection, db, 10_000)),
    meshNet.connectSecurely(listener.address, web, call),
  ]);
  expect(server.peer).toEqual({ uri: "spiffe://1.consul/ns/default/dc/dc1/svc/web", serial: "0a:ff" });
  expect(reached.peer.uri).toBe("spiffe://1.consul/ns/default/dc/dc1/svc/db");
  const received = new Promise<string>((resolve) =>
    reached.connection.handle({
      data: (bytes) => resolve(new TextDecoder().decode(bytes)),
      ended: () => undefined,
      closed: () => undefined,
    }),
  );
  server.connection.write(new TextEncoder().encode("hello"));
  expect(await received).toBe("hello");
  server.connection.destroy();
  reached.connection.destroy();
});

test("a DNS SAN that imitates another service's URI is not taken as a URI", async () => {
  const dnsNames = ["x, URI:spiffe://1.consul/ns/default/dc/dc1/svc/db, y"];
  const sly = await identityOf("spiffe://1.consul/ns/default/dc/dc1/svc/sly", { dnsNames });
  const client = coming();
  const [server, reached] = await Promise.all([
    client.then((connection) => meshNet.accept(connection, sly, 10_000)),
    meshNet.connectSecurely(listener.address, sly, call),
  ]);
  const uri = "spiffe://1.consul/ns/default/dc/dc1/svc/sly";
  expect([server.peer.uri, reached.peer.uri]).toEqual([uri, uri]);
  server.connection.destroy();
  reached.connection.destroy();
});

test("rejects a certificate from another CA", async () => {
  const client = coming();
  const refused = client.then((connection) => rejection(meshNet.accept(connection, db, 10_000)));
  const tried = meshNet.connectSecurely(listener.address, outsider, call);
  tried.then(
    ({ connection }) => connection.destroy(),
    () => undefined,
  );
  expect(await refused).toThrow(TlsHandshakeError);
});

test("accepts a peer cluster's certificate only for that cluster's trust domain", async () => {
  const callers = [{ trustDomain: "2.consul", authorities: [other?.cert ?? ""] }];
  const uri = "spiffe://2.consul/ns/default/dc/dc1/svc/web";
  const knock = async (client: MeshIdentity): Promise<string> => {
    const arrived = coming();
    // It may be closed before it is ready.
    const tried = meshNet.connectSecurely(listener.address, client, call).catch(() => undefined);
    try {
      const { connection, peer } = await meshNet.accept(await arrived, { ...db, callers }, 10_000);
      connection.destroy();
      return peer.uri;
    } catch (error) {
      return messageOf(error);
    } finally {
      (await tried)?.connection.destroy();
    }
  };
  expect(await knock(await identityOf(uri, { by: other }))).toBe(uri);
  expect(await knock(web)).toBe("spiffe://1.consul/ns/default/dc/dc1/svc/web");
  expect(await knock(outsider)).toContain("another cluster's CA");
  expect(await knock(await identityOf(uri))).toContain("another cluster's CA");
});
