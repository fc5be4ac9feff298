import { expect, test } from "bun:test";
import { existsSync, writeFileSync } from "node:fs";
import type { Config } from "../../config/config.ts";
import type { RestoreListener, RestoreReport } from "../../domain/joining/restore-report.ts";
import type { SnapshotTarget } from "../../ports/snapshots.ts";
import { silentLog } from "../../lib/log.ts";
import type { Connection, Net } from "../../lib/net.ts";
import { openTempDirectory } from "../../runtime/data/scratch-folder.ts";
import { writeRestoreMarker } from "../../runtime/joining/restore-marker.ts";
import { aclBootstrap } from "../../wire/rpc/acl-methods.ts";
import { connectCaRoots } from "../../wire/rpc/connect-ca-methods.ts";
import { statusLeader } from "../../wire/rpc/methods.ts";
import type { AgentCore } from "../agent-core.ts";
import { withQuarantine } from "./quarantine.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";

const at = { host: "127.0.0.1", port: 1 };
const target = { datacenter: "dc1", allowStale: false };
const bytes = Uint8Array.of(1);
const everything = "connect accept receive send status acl call retain grpc save";

/** Starts a fake core on a fake network. `tryAll` lists the operations that get through. */
async function start(dataDir: string, path: string) {
  const passed: string[] = [];
  const note = (name: string) => (): void => void passed.push(name);
  const connection = { destroy: (): void => undefined } as Connection;
  let net: Net = {
    resolve: async () => [],
    connect: async () => connection,
    listen: async (address, accept) => {
      accept(connection);
      return { address, close: async () => undefined };
    },
    bindUdp: async (address, receive) => {
      receive(bytes, at);
      return { address, send: note("send"), close: () => undefined };
    },
  };
  const rpc = { call: async () => ({}), retain: async () => ({}) };
  const snapshots = {
    save: rpc.call,
    restore: async (archive: Uint8Array, { checkServers }: SnapshotTarget, onReport: RestoreListener) => {
      if (archive.length === 0) throw new Error("truncated");
      await checkServers?.([]);
      onReport({ absent: "node", warning: "First." });
    },
  };
  const addresses = { http: [{ kind: "unix", path }], rpcAdvertise: at, serfLanAdvertise: at };
  const config = { dataDir, addresses } as unknown as Config;
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (text: string) => void warnings.push(text) };
  const core = await withQuarantine({ config, net, clock: new ManualClock(), log }, async (deps) => {
    ({ net } = deps);
    return { rpc, admission: { rpc }, snapshots } as unknown as AgentCore;
  });
  const attempt = async (name: string, work: Promise<unknown> | undefined) =>
    work?.then(note(name), (error: unknown) => expect(String(error)).toContain("awaits a restore"));
  const tryAll = async (): Promise<string> => {
    await attempt("connect", net.connect(at, { timeoutMs: 1 }));
    await net.listen(at, note("accept"));
    (await net.bindUdp(at, note("receive"))).send(at, bytes);
    await attempt("status", core.rpc.call(statusLeader, statusLeader.request.zero));
    await attempt("acl", core.rpc.call(aclBootstrap, aclBootstrap.request.zero));
    await attempt("call", core.rpc.call(connectCaRoots, connectCaRoots.request.zero));
    await attempt("retain", core.rpc.retain?.(connectCaRoots, connectCaRoots.request.zero));
    await attempt("grpc", core.admission?.rpc.call(connectCaRoots, connectCaRoots.request.zero));
    await attempt("save", core.snapshots.save(target));
    return passed.splice(0).join(" ");
  };
  return { core, tryAll, warnings };
}

test("only a successful restore outside cluster init ends the quarantine, and for good", async () => {
  using folder = openTempDirectory("proconsul-quarantine-");
  await writeRestoreMarker(folder.path, { setupSocket: "/setup", formerServers: [] });
  const setup = await start(folder.path, "/setup");
  await setup.core.snapshots.restore([bytes], target);
  expect(await setup.tryAll()).toBe("status acl");

  const { core, tryAll } = await start(folder.path, "/http");
  const restored = core.pendingRestore?.();
  expect(restored).toBeDefined();
  expect(await core.snapshots.restore([], target).catch(String)).toContain("truncated");
  expect(await tryAll()).toBe("status");
  const reset = `${folder.path}/acl-bootstrap-reset`;
  writeFileSync(reset, "7");
  await core.snapshots.restore([bytes], target);
  await restored;
  expect(existsSync(reset)).toBe(false);
  expect(core.pendingRestore?.()).toBeUndefined();
  expect(await tryAll()).toBe(everything);
  expect(await (await start(folder.path, "/http")).tryAll()).toBe(everything);
});

test("an awaited restore warns its caller and the log of the silent servers that the marker has by then", async () => {
  using folder = openTempDirectory("proconsul-quarantine-");
  await writeRestoreMarker(folder.path, { setupSocket: "/setup", formerServers: ["kept", "deleted"] });
  const setup = await start(folder.path, "/setup");
  const { core, warnings } = await start(folder.path, "/http");
  await writeRestoreMarker(folder.path, { setupSocket: "/setup", formerServers: ["kept"] });

  const reports: RestoreReport[] = [];
  for (const { snapshots } of [setup.core, core, core]) {
    await snapshots.restore([bytes], target, (report) => void reports.push(report));
  }

  const unchanged = { absent: "node", warning: "First." };
  expect(warnings.slice(1)).toEqual([expect.stringContaining("have a log: kept. ")]);
  expect(reports).toEqual([unchanged, { absent: "node", warning: `First. ${warnings[1]}` }, unchanged]);
});
