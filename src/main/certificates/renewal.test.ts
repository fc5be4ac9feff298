import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AgentTokens } from "../../agent/access/tokens.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { Member, MemberPool } from "../../ports/members.ts";
import { until } from "../../runtime/testing/until.ts";
import type { IssuedTls } from "../../runtime/tls/agent-tls.ts";
import { PushedAuthorities } from "../../runtime/tls/pushed-authorities.ts";
import { connectCaRoots, connectCaSign } from "../../wire/rpc/connect-ca-methods.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import {
  AutoConfigResponse,
  PushedConfig,
  pushedCertificate,
  pushedRoots,
} from "../../wire/structs/auto-config.ts";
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

test("a certificate is renewed before expiry, on root rotation and after the clock is set back, and is persisted", async () => {
  const folder = mkdtempSync(join(tmpdir(), "renewal-"));
  const { config } = testLoad(`-node=n1 -data-dir=${folder}`);
  const servers = new Servers();
  const { clock, rpc } = servers;
  let used: IssuedTls | undefined;
  const tls = { use: (issued: IssuedTls): void => void (used = issued), pushed: new PushedAuthorities() };
  const lan = { members: () => [], onMember: () => ({ [Symbol.dispose]: () => undefined }) };
  const tokens = new AgentTokens({});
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
    using _renewing = renewCertificates(
      { config, rpc, tls, lan, tokens, clock, log: silentLog, random: () => 0 },
      first,
    );
    await another(undefined, 0);
    expect(used).toMatchObject({ cert: "leaf-1", key: "first" });
    expect((await another("leaf-1", 60_000)) - beganMs).toBeGreaterThanOrEqual(6 * hourMs);
    expect(used?.key).toContain("PRIVATE KEY");
    const { cert } = used ?? {};
    const rotatedMs = clock.wallMs();
    servers.rotate();
    expect((await another(cert, 1_000)) - rotatedMs).toBeLessThan(5 * hourMs);
    expect(used?.clientAuthorities).toEqual(["root-2"]);
    clock.stepWall(-48 * hourMs);
    const correctedMs = clock.wallMs();
    expect((await another(used?.cert, 10_000)) - correctedMs).toBeLessThan(5 * hourMs);
    // Wait for the file write before deleting the directory.
    const retained = (): string => readFileSync(join(folder, "auto-config.json"), "utf8");
    while (!retained().includes(`"${used?.cert}"`)) await clock.pass(0);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

test("the stored response names the servers that have replaced the first ones", async () => {
  const folder = mkdtempSync(join(tmpdir(), "renewal-"));
  const { config } = testLoad(`-node=n1 -data-dir=${folder}`);
  const servers = new Servers();
  const tags = { role: "consul", dc: "dc1", port: "8300", vsn: "2", build: "1.16.4" };
  const server = (address: string, status: string) =>
    ({ name: address, address, port: 8301, status, tags }) as unknown as Member;
  let members = [server("10.0.0.1", "alive")];
  let notify: Parameters<MemberPool["onMember"]>[0] = () => undefined;
  const onMember: MemberPool["onMember"] = (listener) => {
    notify = listener;
    return { [Symbol.dispose]: () => undefined };
  };
  const { rpc, clock } = servers;
  const tls = { use: () => undefined, pushed: new PushedAuthorities() };
  const lan = { members: () => members, onMember };
  using _renewing = renewCertificates(
    { config, rpc, clock, tls, lan, tokens: new AgentTokens({}), log: silentLog, random: () => 0 },
    AutoConfigResponse.make({
      Config: PushedConfig.make({ Gossip: { Encryption: null, RetryJoinLAN: ["10.0.0.1:8301"] } }),
      CARoots: pushedRoots(servers.roots()),
      Certificate: pushedCertificate(servers.certificate()),
    }),
  );
  const stored = (): string => readFileSync(join(folder, "auto-config.json"), "utf8");
  await until("the first write", stored);
  const member = server("10.0.0.2", "alive");
  members = [server("10.0.0.1", "left"), member];
  notify({ kind: "join", member });
  await until("the new address", () => stored().includes("10.0.0.2:8301"));
  expect(stored()).not.toContain("10.0.0.1");
  rmSync(folder, { recursive: true, force: true });
});
