import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { spawnSync } from "node:child_process";
import { CaFixture } from "../../../test/support/ca-fixture.ts";
import { haveProgram } from "../../../tools/harness/needs.ts";
import { NotLeaderError } from "../../ports/consensus.ts";
import { until } from "../../runtime/testing/until.ts";
import type { IssuedCert } from "../../wire/structs/connect-ca.ts";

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
  for (const trusted of [old, root?.RootCert ?? ""])
    expect(after.map((leaf) => verify(trusted, leaf))).toEqual(["leaf.pem: OK", "leaf.pem: OK"]);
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
