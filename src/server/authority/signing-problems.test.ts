import { expect, test } from "bun:test";
import { CaFixture } from "../../../test/support/ca-fixture.ts";
import { MockVault } from "../../../test/support/mocks/mock-vault.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { until } from "../../runtime/testing/until.ts";
import { CaError } from "./ca-store.ts";
import type { CaManager } from "./authority.ts";
import type { PrimaryCaClient } from "./secondary.ts";

const reportOf = (authority: CaManager): string =>
  authority
    .problems()
    .map(({ Fact, Remedy }) => `${Fact}. ${Remedy}`)
    .join("\n");

const secondaryOf = (roots: PrimaryCaClient["roots"]): CaFixture =>
  new CaFixture({}, { datacenter: "dc2", primary: { roots, signIntermediate: () => Promise.resolve("") } });

const paths = { RootPKIPath: "root", IntermediatePKIPath: "leaves/" } as const;

test("a promoted datacenter reports its CA until an operator forces the rotation", async () => {
  const primary = new CaFixture();
  const world = new CaFixture({}, { datacenter: "dc2", primary: primary.link });
  await world.ready();
  const old = world.caStore.activeRoot()?.ID;
  for (const { authority } of [primary, world]) authority.stop();

  const promoted = world.open();
  promoted.start();
  await until("a finding", () => reportOf(promoted).includes("-force-without-cross-signing"));
  const config = { ...world.caStore.config()!, ModifyIndex: 0 };
  expect(await rejection(promoted.configure(config))).toThrow("-force-without-cross-signing");
  expect(world.caStore.activeRoot()?.ID).toBe(old);

  await promoted.configure({ ...config, ForceWithoutCrossSigning: true });
  expect(world.caStore.activeRoot()?.ID).not.toBe(old);
  expect(reportOf(promoted)).toBe("");
  promoted.stop();
});

test("an ordinary start and an election report nothing", async () => {
  const world = new CaFixture();
  expect(reportOf(world.authority)).toBe("");
  await world.leaf("web");
  world.clock.advance(120_000);
  expect(reportOf(world.authority)).toBe("");
  world.authority.start();
  expect(reportOf(world.authority)).toBe("");
  world.authority.stop();
});

test("a failed initialization is reported after a grace period, without its error, and only while leading", async () => {
  const { authority, clock } = secondaryOf(() => Promise.reject(new CaError("hunter2")));
  await clock.pass(30_000);
  expect(reportOf(authority)).toBe("");
  await clock.pass(15_000);
  expect(reportOf(authority)).toContain("has failed to initialize");
  expect(reportOf(authority)).not.toContain("hunter2");
  authority.stop();
  expect(reportOf(authority)).toBe("");
});

test("an initialization that hangs is reported", async () => {
  const { authority, clock } = secondaryOf(() => new Promise(() => undefined));
  await clock.pass(59_000);
  expect(reportOf(authority)).toBe("");
  await clock.pass(1_000);
  expect(reportOf(authority)).toContain("does not finish");
  authority.stop();
});

test("a Vault that refuses the token is reported without the token", async () => {
  using vault = await MockVault.open();
  const { authority, clock } = new CaFixture(
    { ...paths, Address: vault.url, Token: "hunter2" },
    { provider: "vault" },
  );
  clock.advance(5_000);
  await until("a finding", () => reportOf(authority).includes("has failed to initialize"));
  expect(reportOf(authority)).not.toContain("hunter2");
  authority.stop();
});

test("a provider that stops signing is reported until it signs again", async () => {
  using vault = await MockVault.open();
  const world = new CaFixture({ ...paths, Address: vault.url, Token: vault.token }, { provider: "vault" });
  await world.leaf("web");
  await rejection(world.leaf("web", { datacenter: "dc9" }));
  expect(reportOf(world.authority)).toBe("");

  const mounts = [...vault.mounts];
  vault.mounts.clear();
  await rejection(world.leaf("web"));
  expect(reportOf(world.authority)).toContain("failed the latest request");

  for (const [path, mount] of mounts) vault.mounts.set(path, mount);
  await world.leaf("web");
  expect(reportOf(world.authority)).toBe("");
  world.authority.stop();
});

test("an expired root is reported", async () => {
  const world = new CaFixture({ RootCertTTL: "9000h" });
  await world.leaf("web");
  world.clock.stepWall(9_001 * 3_600_000);
  expect(reportOf(world.authority)).toContain("its root expired");
  world.authority.stop();
});

test("an expired intermediate is reported", async () => {
  const primary = new CaFixture();
  const world = new CaFixture({}, { datacenter: "dc2", primary: primary.link });
  await world.ready();
  await world.leaf("web");
  world.clock.stepWall(8_761 * 3_600_000);
  expect(reportOf(world.authority)).toContain("its intermediate certificate expired");
  for (const { authority } of [primary, world]) authority.stop();
});
