import { describe, expect, test } from "bun:test";
import * as codes from "../../domain/errors/codes.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { CaRoot, IndexedCaRoots, IssuedCert } from "../../wire/structs/connect-ca.ts";
import type { AgentCache } from "../cache/cache.ts";
import { MetricsRegistry } from "../metrics/registry.ts";
import { LeafCertificates, type LeafReply, type LeafRequest } from "./leaf-certificates.ts";
import { renewalWindow } from "./renewal.ts";

const hourMs = 3_600_000;

/** Fake servers with a settable root and failure mode. Leaf certificates are valid for 100 hours. */
class World {
  readonly clock = new ManualClock();
  readonly metrics = new MetricsRegistry(this.clock, { retentionMs: 60_000 });
  root = "a";
  /** Former roots that are still trusted. */
  former: readonly string[] = [];
  index = 5;
  failure: Error | undefined;
  signed = 0;
  /** Value that `random` returns. */
  spread = 0;
  /** Blocks signing until `goOn`. */
  isSlow = false;
  readonly #pause = Promise.withResolvers<void>();
  #wake: () => void = () => undefined;
  readonly leaves = new LeafCertificates({
    datacenter: "dc1",
    clock: this.clock,
    metrics: this.metrics,
    random: () => this.spread,
    rpc: { call: () => this.#sign() } as unknown as Rpc,
    cache: {
      get: (_type: unknown, request: { MinQueryIndex: number }, signal?: AbortSignal) =>
        this.#roots(request, signal),
    } as unknown as Pick<AgentCache, "get">,
    tools: () =>
      Promise.resolve({
        request: ({ uri }) => Promise.resolve({ key: `key of ${uri}`, request: "csr" }),
        signerOf: (certificate) => certificate,
      }),
  });

  get(given: Partial<LeafRequest> = {}): Promise<LeafReply> {
    const subject = {
      kind: "service",
      partition: "default",
      namespace: "default",
      datacenter: "dc1",
      service: "web",
    } as const;
    return this.leaves.get({ subject, token: "", minIndex: 0, waitMs: 0, ...given });
  }

  goOn(): void {
    this.#pause.resolve();
  }

  rotate(root: string): void {
    this.former = [...this.former, this.root];
    this.root = root;
    this.index += 1;
    this.#wake();
  }

  /** Simulates a restore of another cluster's root at the same index. */
  restore(root: string): void {
    this.former = [];
    this.root = root;
    this.#wake();
  }

  async #sign(): Promise<IssuedCert> {
    if (this.failure !== undefined) throw this.failure;
    this.signed += 1;
    if (this.isSlow) await this.#pause.promise;
    const nowMs = this.clock.wallMs();
    return IssuedCert.make({
      CertPEM: this.root,
      ValidAfter: nowMs,
      ValidBefore: nowMs + 100 * hourMs,
      ModifyIndex: 10 * this.signed,
    });
  }

  async #roots(
    { MinQueryIndex, MaxQueryTime = 0 }: { MinQueryIndex: number; MaxQueryTime?: number },
    signal: AbortSignal | undefined,
  ): Promise<{ reply: IndexedCaRoots }> {
    if (MinQueryIndex >= this.index) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.clock.after(MaxQueryTime / 1e6, resolve);
        signal?.addEventListener("abort", () => resolve());
      });
    }
    const Roots = [...this.former, this.root].map((ID) =>
      CaRoot.make({ ID, Active: ID === this.root, SigningKeyID: ID }),
    );
    return {
      reply: IndexedCaRoots.make({
        TrustDomain: "1.consul",
        Roots,
        ActiveRootID: this.root,
        Index: this.index,
      }),
    };
  }
}

test("returns a leaf certificate with its key, and caches it", async () => {
  const world = new World();
  const first = await world.get();
  expect(first.leaf.PrivateKeyPEM).toBe("key of spiffe://1.consul/ns/default/dc/dc1/svc/web");
  expect(first.isHit).toBe(false);
  world.clock.advance(10_000);
  expect(await world.get()).toEqual({ leaf: first.leaf, isHit: true, ageMs: 10_000 });
  expect(world.signed).toBe(1);
});

test("a certificate is served while its renewal hangs, until it expires", async () => {
  const world = new World();
  const { leaf } = await world.get();
  world.isSlow = true;
  world.clock.advance(99 * hourMs);

  for (const waitMs of [2_000, 0]) {
    const reply = world.get();
    await world.clock.pass(waitMs);
    expect((await reply).leaf).toBe(leaf);
  }

  world.clock.advance(hourMs);
  const renewed = world.get();
  await world.clock.pass(5_000);
  world.goOn();
  expect((await renewed).leaf.ModifyIndex).toBe(20);
});

test("an expired certificate is not served when its renewal fails", async () => {
  const world = new World();
  await world.get();
  world.failure = new RpcError(codes.noLeader.text);
  world.clock.advance(100 * hourMs);
  expect(await rejection(world.get())).toThrow("has expired");

  world.failure = undefined;
  world.clock.advance(5_000);
  expect((await world.get()).leaf.ModifyIndex).toBe(20);
});

test("metrics show the expiry and failed renewals of the certificates in use", async () => {
  const world = new World();
  const scrape = (): string => {
    world.leaves.reportMetrics();
    return world.metrics.prometheus();
  };
  const labels = 'datacenter="dc1",partition="default",namespace="default",service="web",kind="service"';
  await world.get();
  world.clock.advance(95 * hourMs);
  expect(scrape()).not.toContain("cert_expiry");
  world.failure = new RpcError(codes.signRate.text);
  await world.get();
  const lines = scrape().split("\n");
  expect(lines).toContain(`consul_leaf_certs_cert_expiry{${labels}} 18000`);
  expect(lines).toContain(`consul_leaf_certs_cert_renewal_failure{${labels},reason="rate_limited"} 1`);
  expect(lines).toContain("consul_leaf_certs_renewal_failed_rate_limited 1");
  expect(lines).toContain("consul_leaf_certs_consecutive_rate_limit_errors 1");
  world.failure = undefined;
  world.clock.advance(hourMs);
  await world.get();
  expect(scrape()).toContain('reason="rate_limited"} 0');
  expect(scrape()).toContain("consul_leaf_certs_renewal_success 2");
});

test("concurrent callers share a certificate unless their tokens differ", async () => {
  const world = new World();
  await Promise.all([world.get(), world.get(), world.get({ token: "other" })]);
  expect(world.signed).toBe(2);
});

test("limits concurrent signing requests", async () => {
  const world = new World();
  world.isSlow = true;
  const all = Array.from({ length: 40 }, (_, at) => world.get({ token: String(at) }));
  await settled();
  expect(world.signed).toBe(24);
  world.isSlow = false;
  world.goOn();
  await Promise.all(all);
  expect(world.signed).toBe(40);
});

test("a blocking query returns the renewed certificate when renewal is due", async () => {
  const world = new World();
  const { leaf } = await world.get();
  const next = world.get({ minIndex: leaf.ModifyIndex, waitMs: 90 * hourMs });
  await world.clock.pass(59 * hourMs);
  expect(world.signed).toBe(1);
  await world.clock.pass(2 * hourMs);
  expect((await next).leaf.ModifyIndex).toBe(20);
});

test("a blocking query that times out returns the current certificate", async () => {
  const world = new World();
  const { leaf } = await world.get();
  const same = world.get({ minIndex: leaf.ModifyIndex, waitMs: 30_000 });
  await world.clock.pass(31_000);
  expect((await same).leaf).toBe(leaf);
});

test("a root rotation renews the certificate and wakes blocking queries", async () => {
  const world = new World();
  const { leaf } = await world.get();
  const next = world.get({ minIndex: leaf.ModifyIndex, waitMs: hourMs });
  await settled();
  world.rotate("b");
  await world.clock.pass(1);
  expect((await next).leaf.CertPEM).toBe("b");
  world.rotate("c");
  expect((await world.get()).leaf.CertPEM).toBe("c");
});

test("a renewal by one caller wakes the others immediately", async () => {
  const world = new World();
  const { leaf } = await world.get();
  const next = world.get({ minIndex: leaf.ModifyIndex, waitMs: hourMs });
  await settled();
  world.spread = 20_000;
  world.rotate("b");
  await settled();
  const { leaf: newer } = await world.get();
  expect(newer.CertPEM).toBe("b");
  expect((await next).leaf).toBe(newer);
  expect(world.signed).toBe(2);
});

test("retries the first certificate while the servers are rate limiting", async () => {
  const world = new World();
  world.failure = new RpcError(codes.signRate.text);
  const first = world.get();
  await settled();
  world.failure = undefined;
  await world.clock.pass(600);
  expect((await first).leaf.ModifyIndex).toBe(10);
});

describe("when signing fails", () => {
  test("the first caller gets the error", async () => {
    const world = new World();
    world.failure = new RpcError("no servers");
    expect(await world.get().catch((error: Error) => error.message)).toBe("no servers");
    world.failure = undefined;
    expect((await world.get()).leaf.ModifyIndex).toBe(10);
  });

  test.each(["no servers", `rpc error: ${codes.signRate.text}`])(
    "an existing certificate is still served: %s",
    async (reason) => {
      const world = new World();
      const { leaf } = await world.get();
      world.failure = new RpcError(reason);
      world.rotate("b");
      expect((await world.get()).leaf).toBe(leaf);
      world.failure = undefined;
      world.clock.advance(61_000);
      expect((await world.get()).leaf.CertPEM).toBe("b");
    },
  );
});

test.each([
  { life: 100, at: 0, from: 60, to: 90 },
  { life: 100, at: 70, from: 70, to: 90 },
  { life: 100, at: 95, from: 95, to: 95 },
  { life: 0.1, at: 0, from: 0, to: 0 },
])(
  "a certificate valid for $life hours, at age $at, is renewed between $from and $to",
  ({ life, at, from, to }) => {
    const window = renewalWindow({ fromMs: 0, toMs: life * hourMs }, at * hourMs);
    expect(window).toEqual({ fromMs: from * hourMs, toMs: to * hourMs });
  },
);

test("a blocking query gets a certificate from a restored root promptly, even if the CA is not ready at first", async () => {
  const world = new World();
  world.spread = 20_000;
  const { leaf } = await world.get();
  const next = world.get({ minIndex: leaf.ModifyIndex });
  await settled();
  world.spread = 100;
  world.failure = new RpcError(codes.caNotReady.text);
  world.restore("other");
  await settled();
  world.failure = undefined;
  await world.clock.pass(400);
  expect((await next).leaf.CertPEM).toBe("other");
});

test("a certificate from a removed root is not served when signing fails", async () => {
  const world = new World();
  await world.get();
  world.restore("other");
  world.failure = new RpcError("Permission denied");
  expect(await rejection(world.get())).toThrow("Permission denied");
});

test("a certificate from a clock that was ahead is replaced", async () => {
  const world = new World();
  await world.get();
  world.clock.stepWall(-48 * hourMs);
  await world.get();
  await world.get();
  expect(world.signed).toBe(2);
  expect(renewalWindow({ fromMs: 48 * hourMs, toMs: 120 * hourMs }, 0).toMs).toBeLessThan(hourMs);
});
