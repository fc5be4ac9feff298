import { afterAll, expect, test } from "bun:test";
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { spawnSync } from "node:child_process";
import { CaFixture } from "../../../test/support/ca-fixture.ts";
import { haveProgram } from "../../../tools/harness/needs.ts";
import { NotLeaderError } from "../../ports/consensus.ts";
import { until } from "../../runtime/testing/until.ts";
import type { IssuedCert } from "../../wire/structs/connect-ca.ts";
import { trustDomainOf } from "../../domain/spiffe.ts";
import { caProviderStates } from "../../state/mesh/ca.ts";

const folder = mkdtempSync(join(tmpdir(), "authority-"));
afterAll(() => rmSync(folder, { recursive: true }));
const hasOpenssl = haveProgram("openssl", ["version"]);

/** Runs `openssl verify` on a leaf certificate and its chain, trusting only `root`. */
function verify(root: string, { CertPEM }: IssuedCert): string {
  writeFileSync(join(folder, "root.pem"), root);
  writeFileSync(join(folder, "leaf.pem"), CertPEM);
  const argv = ["verify", "-x509_strict", "-CAfile", "root.pem", "-untrusted", "leaf.pem", "leaf.pem"];
  const { stdout, stderr } = spawnSync("openssl", argv, { cwd: folder, encoding: "utf8" });
  return `${stdout}${stderr}`.trim();
}

test.if(hasOpenssl)("leaf certificates of every datacenter and root chain to the trusted roots", async () => {
  const primary = new CaFixture();
  const other = new CaFixture({}, { datacenter: "dc2", primary: primary.link });
  await other.ready();
  const before = [await primary.leaf("web"), await other.leaf("web")] as const;
  const old = primary.caStore.activeRoot()?.RootCert ?? "";
  expect(before.map((leaf) => verify(old, leaf))).toEqual(["leaf.pem: OK", "leaf.pem: OK"]);

  // After a root rotation, clients that trust only the old root still accept new leaf certificates.
  await primary.configure({ PrivateKeyBits: 384 });
  const root = primary.caStore.activeRoot();
  await until("the expected state", () => other.caStore.activeRoot()?.ID === root?.ID);
  const after = [await primary.leaf("web"), await other.leaf("web")] as const;
  for (const trusted of [old, root?.RootCert ?? ""]) {
    expect(after.map((leaf) => verify(trusted, leaf))).toEqual(["leaf.pem: OK", "leaf.pem: OK"]);
  }
  primary.authority.stop();
  other.authority.stop();
});

test("a datacenter whose primary cannot be reached has no root, and tries again", async () => {
  let isReachable = false;
  const primary = new CaFixture();
  const primaryClient = {
    ...primary.link,
    roots: (minIndex: number, signal?: AbortSignal) =>
      isReachable ? primary.link.roots(minIndex, signal) : Promise.reject(new Error("No path to datacenter")),
  };
  const other = new CaFixture({}, { datacenter: "dc2", primary: primaryClient });
  const refused = other.leaf("web").catch((error: Error) => error.message);
  await other.clock.pass(600);
  expect(await refused).toContain("CA is uninitialized");
  expect(other.caStore.activeRoot()).toBeUndefined();
  isReachable = true;
  await other.clock.pass(5_000);
  await other.ready();
  await other.leaf("web");
  other.authority.stop();
});

test("an intermediate certificate is renewed at half its lifetime", async () => {
  const primary = new CaFixture({ IntermediateCertTTL: "4h", LeafCertTTL: "1h" });
  const other = new CaFixture({}, { datacenter: "dc2", primary: primary.link });
  await other.ready();
  await other.leaf("web");
  const first = other.caStore.activeRoot()?.SigningKeyID;
  await other.clock.pass(1.5 * 3_600_000);
  expect(other.caStore.activeRoot()?.SigningKeyID).toBe(first as string);
  await other.clock.pass(3_600_000);
  await until("the expected state", () => other.caStore.activeRoot()?.SigningKeyID !== first);
  expect(other.caStore.roots().roots.length).toBe(1);
  other.authority.stop();
});

test("a new leader at once replaces an intermediate that has expired, or is not yet valid", async () => {
  const primary = new CaFixture();
  const other = new CaFixture({}, { datacenter: "dc2", primary: primary.link });
  await other.ready();
  await other.leaf("web");
  for (const days of [400, -400]) {
    const before = other.caStore.activeRoot()?.SigningKeyID;
    other.authority.stop();
    for (const { clock } of [primary, other]) clock.stepWall(days * 86_400_000);
    other.authority.start();
    await until("another intermediate", () => other.caStore.activeRoot()?.SigningKeyID !== before);
    await until("a leaf", () => other.leaf("web"));
  }
  other.authority.stop();
});

test("a change that outlasts its leadership does not overwrite a later configuration", async () => {
  const { link } = new CaFixture();
  const slow = { during: async (): Promise<void> => undefined };
  const signIntermediate = (request: string) => slow.during().then(() => link.signIntermediate(request));
  const other = new CaFixture({}, { datacenter: "dc2", primary: { ...link, signIntermediate } });
  await other.ready();
  const Config = { LeafCertTTL: "5h" };
  slow.during = () => {
    other.authority.stop();
    return other.caStore.setConfig({ ...other.caStore.config()!, Config });
  };
  const outcome = await other.configure({ PrivateKeyBits: 384 }).catch((error: unknown) => error);
  expect(other.caStore.config()?.Config).toEqual(Config);
  expect(outcome).toBeInstanceOf(NotLeaderError);
});

const refuse = (): Promise<never> => Promise.reject(new Error("No path to datacenter"));
const hang = (): Promise<never> => Promise.withResolvers<never>().promise;

/** Starts two datacenters. Tests replace the methods of `link`. */
async function federation() {
  const primary = new CaFixture();
  const link = { ...primary.link };
  const other = new CaFixture({}, { datacenter: "dc2", primary: link });
  await other.ready();
  const expectValidLeaf = async (): Promise<void> => {
    const leaf = new X509Certificate((await other.leaf("web")).CertPEM);
    const signer = new X509Certificate(other.caStore.activeRoot()?.IntermediateCerts?.at(-1) ?? "");
    expect(leaf.verify(signer.publicKey)).toBe(true);
  };
  const reconnect = async (): Promise<void> => {
    const before = other.caStore.activeRoot()?.SigningKeyID;
    Object.assign(link, primary.link);
    await until("another intermediate", async () => {
      await other.clock.pass(4_000);
      return other.caStore.activeRoot()?.SigningKeyID !== before;
    });
    expect(other.caStore.activeRoot()?.ID).toBe(primary.caStore.activeRoot()?.ID);
  };
  return { primary, link, other, expectValidLeaf, reconnect, [Symbol.dispose]: () => other.authority.stop() };
}

test("a new leader signs without the primary, and follows a rotation when it returns", async () => {
  using world = await federation();
  for (const outage of [hang, refuse]) {
    world.link.roots = outage;
    world.other.authority.start();
    await world.expectValidLeaf();
  }
  await world.primary.configure({ PrivateKeyBits: 384 });
  await world.reconnect();
  await world.expectValidLeaf();
});

test("a renewal that the primary leaves unanswered stops neither this leader nor the next", async () => {
  using world = await federation();
  let calls = 0;
  world.link.signIntermediate = () => ((calls += 1) === 1 ? hang() : refuse());
  await world.primary.configure({ PrivateKeyBits: 384 });
  await until("the first request", () => calls === 1);
  await world.expectValidLeaf();
  world.other.authority.start();
  await until("the second request", () => calls === 2);
  await world.expectValidLeaf();
  await world.reconnect();
});

const damages: Record<string, (ca: CaFixture) => unknown> = {
  "has expired": ({ clock }) => clock.stepWall(400 * 86_400_000),
  "is not yet valid": ({ clock }) => clock.stepWall(-86_400_000),
  "is not the root's signer": ({ caStore }) =>
    caStore.setRoots([{ ...caStore.activeRoot()!, SigningKeyID: "00" }], caStore.roots().index),
  "has lost its key": ({ caStore, store }) => {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const PrivateKey = privateKey.export({ type: "sec1", format: "pem" }).toString();
    return caStore.setProviderState({ ...caProviderStates.all(store)[0]!.decode(), PrivateKey });
  },
};

test.each(Object.entries(damages))(
  "a new leader waits for the primary if its intermediate %s",
  async (_, damage) => {
    using world = await federation();
    const { other, link } = world;
    link.roots = refuse;
    await damage(other);
    other.authority.start();
    const refused = other.authority.signIntermediate("").catch((error: Error) => error.message);
    await other.clock.pass(600);
    expect(await refused).toContain("CA is uninitialized");
    await world.reconnect();
  },
);

test("a new leader adopts the primary's trust domain", async () => {
  using world = await federation();
  const { primary, other, link } = world;
  const ClusterID = "99999999-2222-3333-4444-555555555555";
  const rebuilt = new CaFixture();
  rebuilt.authority.stop();
  await rebuilt.caStore.setConfig({ ...primary.caStore.config()!, ClusterID, ModifyIndex: 0 });
  rebuilt.authority.start();
  link.signIntermediate = (request) => rebuilt.link.signIntermediate(request);
  link.roots = async (...query) => ({
    ...(await rebuilt.link.roots(...query)),
    TrustDomain: trustDomainOf(ClusterID),
  });
  other.authority.start();
  await until("the new trust domain", () => other.caStore.config()?.ClusterID === ClusterID);
  await other.leaf("web", { host: trustDomainOf(ClusterID) });
});
