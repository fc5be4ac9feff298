import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testLoad } from "../../config/testing/kit.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { IssuedTls } from "../../runtime/tls/agent-tls.ts";
import { connectCaRoots, connectCaSign } from "../../wire/rpc/connect-ca-methods.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { AutoConfigResponse, pushedCertificate, pushedRoots } from "../../wire/structs/auto-config.ts";
import { CaRoot, IndexedCaRoots, IssuedCert } from "../../wire/structs/connect-ca.ts";
import { renewCertificates } from "./renewal.ts";

const hourMs = 3_600_000;

/** Fake servers that can rotate their root and sign any request. */
class Servers {
  readonly clock = new ManualClock();
  #index = 1;
  #signed = 0;
  #wake: () => void = () => undefined;

  rotate(): void {
    this.#index += 1;
    this.#wake();
  }

  roots(): IndexedCaRoots {
    const id = `root-${this.#index}`;
    return IndexedCaRoots.make({
      ActiveRootID: id,
      Index: this.#index,
      Roots: [CaRoot.make({ ID: id, RootCert: id })],
    });
  }

  certificate(): IssuedCert {
    this.#signed += 1;
    const nowMs = this.clock.wallMs();
    return IssuedCert.make({
      CertPEM: `leaf-${this.#signed}`,
      ValidAfter: nowMs,
      ValidBefore: nowMs + 10 * hourMs,
    });
  }

  readonly rpc: Rpc = {
    call: async (method, request, signal) => {
      if (method.name === connectCaSign.name) return this.certificate() as never;
      expect(method.name).toBe(connectCaRoots.name);
      const { MinQueryIndex, MaxQueryTime } = request as { MinQueryIndex: number; MaxQueryTime: number };
      if (MinQueryIndex >= this.#index) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
          this.clock.after(MaxQueryTime / 1e6, resolve);
          signal?.addEventListener("abort", () => resolve());
        });
      }
      return this.roots() as never;
    },
  };
}

test("a certificate is renewed before expiry and on root rotation, and is persisted", async () => {
  const folder = mkdtempSync(join(tmpdir(), "renewal-"));
  const { config } = testLoad(`-node=n1 -data-dir=${folder}`);
  const servers = new Servers();
  const { clock, rpc } = servers;
  let used: IssuedTls | undefined;
  const tls = { use: (issued: IssuedTls): void => void (used = issued) };
  /** Advances time in steps until a new certificate is in use, and returns that time. */
  const another = async (before: string | undefined, stepMs: number): Promise<number> => {
    while (used === undefined || used.cert === before) await clock.pass(stepMs);
    return clock.wallMs();
  };
  const first = AutoConfigResponse.make({
    CARoots: pushedRoots(servers.roots()),
    Certificate: { ...pushedCertificate(servers.certificate()), PrivateKeyPEM: "first" },
  });
  const beganMs = clock.wallMs();
  try {
    using _renewing = renewCertificates({ config, rpc, tls, clock, log: silentLog, random: () => 0 }, first);
    await another(undefined, 0);
    expect(used).toMatchObject({ cert: "leaf-1", key: "first" });
    expect((await another("leaf-1", 60_000)) - beganMs).toBeGreaterThanOrEqual(6 * hourMs);
    expect(used?.key).toContain("PRIVATE KEY");
    const { cert } = used ?? {};
    const rotatedMs = clock.wallMs();
    servers.rotate();
    expect((await another(cert, 1_000)) - rotatedMs).toBeLessThan(5 * hourMs);
    expect(used?.clientAuthorities).toEqual(["root-2"]);
    // Wait for the file write before deleting the directory.
    const retained = (): string => readFileSync(join(folder, "auto-config.json"), "utf8");
    while (!retained().includes(`"${used?.cert}"`)) await clock.pass(0);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});
