/** Tests the cleanup after accepted, refused and interrupted changes of the CA. */
import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { CaFixture } from "../../../test/support/ca-fixture.ts";
import { MockAws } from "../../../test/support/mocks/mock-aws.ts";
import type { MockRequest } from "../../../test/support/mocks/mock-ca.ts";
import { MockVault } from "../../../test/support/mocks/mock-vault.ts";
import { VendorFixture } from "../../../test/support/vendor-fixture.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { LeadershipLostError, NotLeaderError } from "../../ports/consensus.ts";
import {
  AbortedByRestoreError,
  DiskFullPendingError,
  RaftRefusedError,
  RaftShutdownError,
} from "../../raft/node/refusal.ts";
import { until } from "../../runtime/testing/until.ts";
import { caProviderStates } from "../../state/mesh/ca.ts";
import { EtcdError, EtcdRefusedError } from "../../wire/etcd/errors.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";

const asVault = { Provider: "vault" };
const asAws = { Provider: "aws-pca" };
const refusal = new RaftRefusedError("overloaded", "refused by the log");

/** Datacenters that share a Vault and an AWS account. */
class World extends VendorFixture implements Disposable {
  readonly vault = new MockVault(this.clock);
  readonly aws = new MockAws(this.clock, "eu-west-1");
  readonly warnings: string[] = [];
  /** An action that AWS refuses. */
  deniedAction = "";
  readonly #datacenters: CaFixture[] = [];

  constructor() {
    super();
    Object.assign(this.env, {
      AWS_REGION: "eu-west-1",
      AWS_ACCESS_KEY_ID: "AKID",
      AWS_SECRET_ACCESS_KEY: "s",
    });
    this.services.set("https://vault.test", this.vault.answer);
    this.services.set("https://acm-pca.eu-west-1.amazonaws.com", (request: MockRequest) =>
      request.header("x-amz-target") === `ACMPrivateCA.${this.deniedAction}`
        ? { status: 400, body: { __type: "AccessDeniedException" } }
        : this.aws.privateCa(request),
    );
  }

  paths(RootPKIPath: string, IntermediatePKIPath: string): JsonObject {
    return { Address: "https://vault.test", Token: this.vault.token, RootPKIPath, IntermediatePKIPath };
  }

  async start(provider: string, settings: JsonObject = {}, primary?: CaFixture): Promise<CaFixture> {
    const log: Log = {
      ...silentLog,
      named: () => log,
      warn: (message, fields) => void this.warnings.push(`${message} ${JSON.stringify(fields)}`),
    };
    const role = primary && { datacenter: "dc2", primary: primary.link };
    const ca = new CaFixture(settings, { provider, host: this.host, log, ...role });
    this.#datacenters.push(ca);
    await this.settle(ca, ca.ready());
    await this.settle(ca, ca.leaf("web"));
    return ca;
  }

  /** Advances the clock through the polls of AWS. */
  async settle<Value>(ca: CaFixture, work: Promise<Value>): Promise<Value> {
    const passing = setInterval(() => ca.clock.advance(100), 2);
    return work.finally(() => clearInterval(passing));
  }

  keys(mount: string): readonly string[] {
    return [...(this.vault.mounts.get(`${mount}/`)?.issuers.keys() ?? [])];
  }

  deletions(): readonly string[] {
    return [...this.vault.calls, ...this.aws.calls].filter((call) => /^(?:delete|update)/iu.test(call));
  }

  [Symbol.dispose](): void {
    for (const ca of this.#datacenters) ca.authority.stop();
  }
}

/** Fails the log entry that stores a change. */
function failNextWrite({ consensus }: CaFixture, error: Error, before = (): void => undefined): void {
  const propose = consensus.propose.bind(consensus);
  consensus.propose = (command) => {
    if (!Buffer.from(command).includes("set-roots-config")) return propose(command);
    consensus.propose = propose;
    before();
    return Promise.reject(error);
  };
}

async function signsWithStoredSigner(ca: CaFixture): Promise<boolean> {
  const signer = new X509Certificate(ca.caStore.activeRoot()?.IntermediateCerts?.at(-1) ?? "");
  return new X509Certificate((await ca.leaf("web")).CertPEM).verify(signer.publicKey);
}

test("a refused change only reads an existing mount, and logs the mounts that it named", async () => {
  using world = new World();
  await world.start("vault", world.paths("company", "unused"));
  const ca = await world.start("vault", world.paths("root", "leaves"));
  world.vault.denied.add("closed/ca/pem");
  world.vault.calls.length = 0;

  expect(await rejection(ca.configure(world.paths("closed", "company"), asVault))).toThrow("403");

  expect(world.vault.calls.filter((call) => !call.startsWith("GET"))).toEqual([]);
  expect(world.warnings).toEqual([expect.stringContaining("closed/ company/")]);
});

test("a change that the log refuses leaves the signer in a shared mount at work", async () => {
  using world = new World();
  const ca = await world.start("vault", world.paths("root", "leaves"));
  const timerCount = ca.clock.timerCount;
  failNextWrite(ca, refusal);

  expect(await rejection(ca.configure(world.paths("next", "leaves"), asVault))).toThrow(refusal.message);

  expect([world.deletions(), await signsWithStoredSigner(ca)]).toEqual([[], true]);
  expect(ca.clock.timerCount).toBe(timerCount);
});

test.each([
  { error: new LeadershipLostError(), isDeposed: false },
  { error: new NotLeaderError(), isDeposed: false },
  { error: new DiskFullPendingError(), isDeposed: false },
  { error: new EtcdError("alarm", "the write may still be applied"), isDeposed: false },
  { error: new AbortedByRestoreError(), isDeposed: false },
  { error: new RaftShutdownError(), isDeposed: false },
  { error: refusal, isDeposed: true },
])("nothing is undone after $error.message, deposed: $isDeposed", async ({ error, isDeposed }) => {
  using world = new World();
  const ca = await world.start("vault", world.paths("root", "leaves"));
  failNextWrite(ca, error, () => {
    if (isDeposed) ca.authority.stop();
    world.vault.calls.length = 0;
  });

  expect(await rejection(ca.configure(world.paths("next", "leaves"), asVault))).toThrow(error.message);

  expect([world.vault.calls, world.keys("leaves").length]).toEqual([[], 2]);
});

test.each([
  { error: refusal, count: 1 },
  { error: new EtcdRefusedError("refused by etcd"), count: 1 },
  { error: new RpcError("refused by the encoder"), count: 1 },
  { error: new DiskFullPendingError(), count: 2 },
  { error: new LeadershipLostError(), count: 2 },
])("after $error.message, the built-in provider has $count keys", async ({ error, count }) => {
  using world = new World();
  const ca = await world.start("consul");
  failNextWrite(ca, error);

  await rejection(ca.configure({ PrivateKeyBits: 384 }));

  expect([caProviderStates.all(ca.store).length, world.warnings]).toEqual([count, []]);
});

test("a refusal is undone after an earlier change whose outcome was unknown", async () => {
  using world = new World();
  const ca = await world.start("consul");
  failNextWrite(ca, new DiskFullPendingError());
  await rejection(ca.configure({ PrivateKeyBits: 384 }));
  failNextWrite(ca, refusal);

  await rejection(ca.configure({ PrivateKeyBits: 521 }));

  expect(caProviderStates.all(ca.store)).toHaveLength(2);
});

test("a change that is committed during its repeat keeps its key", async () => {
  using world = new World();
  const ca = await world.start("consul");
  const { consensus } = ca;
  const propose = consensus.propose.bind(consensus);
  let pending: Uint8Array | undefined;
  consensus.propose = async (command) => {
    if (!Buffer.from(command).includes("set-roots-config")) return propose(command);
    if (pending === undefined) {
      pending = command;
      throw new DiskFullPendingError();
    }
    await propose(pending);
    return propose(command);
  };

  await rejection(ca.configure({ PrivateKeyBits: 384 }));
  expect(await rejection(ca.configure({ PrivateKeyBits: 384 }))).toThrow("ModifyIndex");

  const roots = caProviderStates.all(ca.store).map((row) => row.get("RootCert"));
  expect(roots).toContain(ca.caStore.activeRoot()?.RootCert ?? "");
});

test("an accepted change removes the former signer, but no other key and no mount in use", async () => {
  using world = new World();
  await world.start("vault", world.paths("company", "unused"));
  const ca = await world.start("vault", world.paths("root", "leaves"));
  const [companyKey = ""] = world.keys("company");

  const signers = world.keys("leaves");
  await ca.configure({ ...world.paths("root", "leaves"), LeafCertTTL: "5h" }, asVault);
  expect(world.keys("leaves")).toEqual(signers);

  await ca.configure(world.paths("next", "leaves"), asVault);
  expect([world.keys("leaves").length, await signsWithStoredSigner(ca)]).toEqual([1, true]);

  await ca.configure(world.paths("leaves", "company"), asVault);
  expect(world.keys("company")).toContain(companyKey);
  expect(world.keys("leaves")).toHaveLength(1);
});

test("each way to start or change a provider writes its role once", async () => {
  using world = new World();
  const roleCount = (): number =>
    world.vault.calls.filter((call) => call.endsWith("/leaf-cert") && call.includes("/roles/")).length;
  const primary = await world.start("vault", world.paths("root", "leaves"));
  await primary.configure({ ...world.paths("root", "leaves"), LeafCertTTL: "5h" }, asVault);
  await primary.configure(world.paths("root", "other"), asVault);
  const secondary = await world.start("vault", world.paths("root", "dc2"), primary);
  expect(roleCount()).toBe(4);

  for (const ca of [primary, secondary]) {
    ca.authority.start();
    await until("a leaf", () => ca.leaf("web"));
  }
  expect(roleCount()).toBe(6);
});

test("a secondary deletes its own former signer, and nothing of a mount that it shared", async () => {
  using world = new World();
  const primary = await world.start("vault", world.paths("root", "shared"));
  const secondary = await world.start("vault", world.paths("root", "shared"), primary);

  await secondary.configure(world.paths("root", "dc2"), asVault);
  expect(world.deletions()).toEqual([]);

  const [signer = ""] = world.keys("dc2");
  await primary.configure({});
  await until("the former signer's removal", () => !world.keys("dc2").includes(signer));
  await secondary.configure({});
  expect(world.keys("dc2")).toHaveLength(1);
});

test("a secondary logs its mount after a refusal", async () => {
  using world = new World();
  const secondary = await world.start("consul", {}, await world.start("consul"));
  failNextWrite(secondary, refusal);

  await rejection(secondary.configure(world.paths("root", "dc2"), asVault));

  expect([world.deletions(), world.warnings]).toEqual([[], [expect.stringContaining('"dc2/"')]]);
});

test("a failed cleanup does not fail an accepted change", async () => {
  using world = new World();
  const ca = await world.start("vault", world.paths("root", "leaves"));
  world.vault.denied.add("sys/mounts/leaves");

  await ca.configure({});

  expect(world.warnings).toEqual([expect.stringContaining("failed to clean up old provider")]);
});

test.each(["", "IssueCertificate"])(
  "a refused change keeps and names its new AWS CA; denied: %p",
  async (action) => {
    using world = new World();
    const ca = await world.start("consul");
    world.deniedAction = action;
    failNextWrite(ca, refusal);

    await rejection(world.settle(ca, ca.configure({ DeleteOnExit: true }, asAws)));

    expect([world.deletions(), world.warnings]).toEqual([[], [expect.stringContaining(world.aws.arn)]]);
  },
);

test("a refused change keeps the AWS CA that it named", async () => {
  using world = new World();
  await world.start("aws-pca");
  const ca = await world.start("consul");
  failNextWrite(ca, refusal);

  await rejection(ca.configure({ DeleteOnExit: true, ExistingARN: world.aws.arn }, asAws));

  expect([world.deletions(), world.warnings]).toEqual([[], []]);
});

test.each([true, false])(
  "a secondary's AWS CA stays while in use; DeleteOnExit: %p",
  async (DeleteOnExit) => {
    using world = new World();
    const secondary = await world.start("aws-pca", { DeleteOnExit }, await world.start("consul"));

    await secondary.configure({ DeleteOnExit, ExistingARN: world.aws.arn }, asAws);
    await secondary.configure({ DeleteOnExit }, asAws);
    expect(world.deletions()).toEqual([]);

    await secondary.configure({});
    expect(world.deletions()).toEqual(
      DeleteOnExit ? ["UpdateCertificateAuthority", "DeleteCertificateAuthority"] : [],
    );
  },
);

test("the deletion of an AWS CA is still requested if it cannot be disabled", async () => {
  using world = new World();
  const secondary = await world.start("aws-pca", { DeleteOnExit: true }, await world.start("consul"));
  world.deniedAction = "UpdateCertificateAuthority";

  await secondary.configure({});
  expect(world.deletions()).toEqual(["DeleteCertificateAuthority"]);
  expect(world.warnings).toEqual([expect.stringContaining("failed to disable PCA")]);
});

test("a leader that is deposed before its write stores and deletes nothing", async () => {
  using world = new World();
  const ca = await world.start("vault", world.paths("root", "leaves"));
  const stored = ca.caStore.config();
  world.services.set("https://vault.test", (request) => {
    if (request.path.endsWith("/auto-tidy")) ca.authority.stop();
    return world.vault.answer(request);
  });

  const outcome = await ca.configure(world.paths("root", "other"), asVault).catch((error: unknown) => error);

  expect([outcome, ca.caStore.config(), world.deletions()]).toEqual([expect.any(NotLeaderError), stored, []]);
});

test("a bug in an optional call to Vault is not ignored", async () => {
  using world = new World();
  const ca = await world.start("consul");
  world.services.set("https://vault.test", (request) =>
    request.path.endsWith("/auto-tidy")
      ? Promise.reject(new TypeError("a bug"))
      : world.vault.answer(request),
  );

  expect(await rejection(ca.configure(world.paths("root", "leaves"), asVault))).toThrow("a bug");
});
