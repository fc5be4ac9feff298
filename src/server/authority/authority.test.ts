import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { mayOnly } from "../../acl/testing/kit.ts";
import { proposeCa } from "../../fsm/mesh/ca-commands.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import type { JsonValue } from "../../wire/schema/codec.ts";
import { CaFixture, testClusterId } from "../../../test/support/ca-fixture.ts";
import { caProviderStates } from "../../state/mesh/ca.ts";

const hourMs = 3_600_000;

test("the first leader creates a root and signs leaf certificates with it", async () => {
  const world = new CaFixture();
  const leaf = await world.leaf("web");
  const root = world.caStore.activeRoot();
  const opened = new X509Certificate(leaf.CertPEM);
  expect(opened.verify(new X509Certificate(root?.RootCert ?? "").publicKey)).toBe(true);
  expect(opened.subjectAltName).toBe(`URI:spiffe://${testClusterId}.consul/ns/default/dc/dc1/svc/web`);
  expect(leaf).toMatchObject({ Service: "web", PrivateKeyPEM: "", Kind: "", Agent: "" });
  expect((leaf.ValidBefore ?? 0) - (leaf.ValidAfter ?? 0)).toBe(72 * hourMs);
  expect(root).toMatchObject({
    Name: "Consul CA Primary Cert",
    PrivateKeyType: "ec",
    PrivateKeyBits: 256,
    ExternalTrustDomain: testClusterId,
  });
});

test("no two certificates have the same serial number", async () => {
  const world = new CaFixture();
  const leaves = await Promise.all(Array.from({ length: 20 }, () => world.leaf("web")));
  const serials = leaves.map(({ SerialNumber }) => SerialNumber);
  expect(new Set(serials).size).toBe(20);
  expect(new Set(leaves.map(({ ModifyIndex }) => ModifyIndex)).size).toBe(20);
});

test("the next leader reuses the root", async () => {
  const world = new CaFixture();
  await world.leaf("web");
  const root = world.caStore.activeRoot();
  world.authority.stop();
  const next = world.open();
  next.start();
  await next.configure({ ...world.caStore.config()!, ModifyIndex: 0 });
  expect(world.caStore.activeRoot()).toEqual(root!);
  expect(world.caStore.roots().roots.length).toBe(1);
});

test.each([
  { what: "another trust domain", given: { host: "other.consul" }, text: "from a different trust domain" },
  { what: "another datacenter", given: { datacenter: "dc2" }, text: "from a different datacenter: dc2" },
  {
    what: "a service that the token may not write",
    given: { authorizer: mayOnly((right) => right !== "service:write") },
    text: "Permission denied",
  },
])("signs nothing for $what", async ({ given, text }) => {
  const world = new CaFixture();
  expect(await world.leaf("web", given).catch((error: Error) => error.message)).toContain(text);
});

test("signing is limited to CSRMaxPerSecond", async () => {
  const world = new CaFixture({ CSRMaxPerSecond: 1 });
  await world.leaf("web");
  // The next slot is one second away, longer than a request waits.
  expect(await world.leaf("web").catch((error: Error) => error.message)).toBe(
    "Rate limit reached, try again later",
  );
  world.clock.advance(1_000);
  await world.leaf("web");
});

test.each([200, 3_000])(
  "a stored setting that is nested %d levels deep does not stop the CA",
  async (depth) => {
    const world = new CaFixture();
    await world.leaf("web");
    world.authority.stop();
    const deep = Array.from({ length: depth }).reduce<JsonValue>((inner) => ({ inner }), 1);
    // Consul stores only the settings of the last update, so the leader adds the intermediate's TTL.
    const Config = { ...world.caStore.config()!, Config: { Deep: deep }, ModifyIndex: 0 };
    await proposeCa(world.consensus, { Op: "set-config", Config }, "copy");
    world.authority.start();
    expect((await world.leaf("web")).Service).toBe("web");
    expect(await rejection(world.caStore.setConfig({ ...Config, Config: { Other: deep } }))).toThrow(
      "nested",
    );
  },
);

test("a stopped CA reports that it is uninitialized", async () => {
  const world = new CaFixture();
  world.authority.stop();
  expect(await world.leaf("web").catch((error: Error) => error.message)).toContain("CA is uninitialized");
});

test("a new key rotates the root, which the old root cross-signs", async () => {
  const world = new CaFixture();
  const before = await world.leaf("web");
  const old = world.caStore.activeRoot();
  await world.configure({ PrivateKeyType: "rsa", PrivateKeyBits: 2048 });
  const root = world.caStore.activeRoot();
  expect(root).toMatchObject({ PrivateKeyType: "rsa", PrivateKeyBits: 2048 });
  expect(
    world.caStore
      .roots()
      .roots.map(({ ID }) => ID)
      .sort(),
  ).toEqual([old!.ID, root!.ID].sort());
  const after = await world.leaf("web");
  const [leaf = "", crossed = ""] = after.CertPEM.split(/(?<=-----END CERTIFICATE-----\n)/u);
  const bridge = new X509Certificate(crossed);
  expect(new X509Certificate(leaf).verify(bridge.publicKey)).toBe(true);
  expect(bridge.verify(new X509Certificate(old!.RootCert).publicKey)).toBe(true);
  expect(new X509Certificate(before.CertPEM).verify(new X509Certificate(old!.RootCert).publicKey)).toBe(true);
  // The old root's keys are deleted.
  const states = caProviderStates.all(world.store);
  expect(states.length).toBe(1);
});

test("old roots are pruned after their leaf certificates have expired", async () => {
  const world = new CaFixture();
  await world.leaf("web");
  await world.configure({ PrivateKeyBits: 384, LeafCertTTL: "1h" });
  await world.clock.pass(2 * hourMs);
  expect(world.caStore.roots().roots.length).toBe(2);
  await world.clock.pass(2 * hourMs);
  expect(world.caStore.roots().roots.map(({ PrivateKeyBits }) => PrivateKeyBits)).toEqual([384]);
});

test("signing continues after the cross-signed certificate has expired, and omits it", async () => {
  const world = new CaFixture();
  await world.leaf("web");
  await world.configure({ PrivateKeyBits: 384 });
  expect((await world.leaf("web")).CertPEM.match(/BEGIN/gu)?.length).toBe(2);
  // No leader for over a week.
  world.authority.stop();
  world.clock.advance(8 * 24 * hourMs);
  world.authority.start();
  expect((await world.leaf("web")).CertPEM.match(/BEGIN/gu)?.length).toBe(1);
});

test("changing a TTL does not rotate the root", async () => {
  const world = new CaFixture();
  await world.leaf("web");
  const root = world.caStore.activeRoot();
  await world.configure({ LeafCertTTL: "1h" });
  expect(world.caStore.activeRoot()).toEqual(root!);
  const { ValidAfter, ValidBefore } = await world.leaf("db");
  expect((ValidBefore ?? 0) - (ValidAfter ?? 0)).toBe(hourMs);
});

test.each([
  { wanted: { LeafCertTTL: "1m" }, text: "leaf cert TTL must be greater or equal than 1h0m0s" },
  { wanted: { PrivateKeyBits: 100 }, text: "EC key length must be one of (224, 256, 384, 521) bits" },
  { wanted: { RootCert: "x" }, text: "must provide a private key when providing a root cert" },
  { wanted: { PrivateKey: "nonsense" }, text: "no PEM-encoded data found" },
])("an invalid configuration changes nothing: $wanted", async ({ wanted, text }) => {
  const world = new CaFixture();
  await world.leaf("web");
  const before = [world.caStore.config(), world.caStore.activeRoot()];
  expect(await world.configure(wanted).catch((error: Error) => error.message)).toContain(text);
  expect([world.caStore.config(), world.caStore.activeRoot()]).toEqual(before);
  await world.leaf("web");
});
