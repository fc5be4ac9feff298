import { expect, test } from "bun:test";
import { AgentTokens } from "../../agent/access/tokens.ts";
import { freePortRun } from "../../../tools/harness/free-ports.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { messageOf } from "../../lib/errors.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import type { Net } from "../../lib/net.ts";
import { systemClock } from "../../runtime/clock.ts";
import { openTempDirectory } from "../../runtime/data/scratch-folder.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { systemRng, systemUuid } from "../../runtime/random.ts";
import { until } from "../../runtime/testing/until.ts";
import { startServerCore, type ServerCoreDeps } from "./server-core.ts";

function startCore(deps: Pick<ServerCoreDeps, "config" | "net" | "nodeId">) {
  return startServerCore({
    ...deps,
    tokens: new AgentTokens({}),
    clock: systemClock,
    log: silentLog,
    metrics: noMetrics,
    version: "1.16.4",
    rng: systemRng(),
    failed: (error) => {
      throw error;
    },
  });
}

async function portFlags(): Promise<string> {
  const first = await freePortRun(3);
  return ["server", "serf-lan", "serf-wan"].map((name, at) => `-${name}-port=${first + at}`).join(" ");
}

test("a starting server refuses RPC connections, so that callers can retry their writes", async () => {
  const { config } = testLoad(`-dev -bind=127.0.0.1 ${await portFlags()}`);
  const dial = (): Promise<string> =>
    systemNet.connect(config.addresses.rpcBind, { timeoutMs: 30_000 }).then((connection) => {
      connection.destroy();
      return "accepted";
    }, messageOf);
  let duringGossip = "";
  const net: Net = {
    ...systemNet,
    bindUdp: async (at, receive) => {
      duringGossip = await dial();
      return systemNet.bindUdp(at, receive);
    },
  };
  const core = await startCore({ config, net, nodeId: systemUuid() });
  const afterStart = await dial();
  await core.close();
  expect(duringGossip).toMatch(/refused/iu);
  expect(afterStart).toBe("accepted");
});

test("a skipped command is critical, also after a snapshot and a restart, until a restore", async () => {
  using folder = openTempDirectory("proconsul-gap-");
  const { config } = testLoad(
    `-server -bootstrap -bind=127.0.0.1 -data-dir=${folder.path} ${await portFlags()}`,
  );
  const deps = { config, net: systemNet, nodeId: systemUuid() };
  const start = async () => {
    const core = await startCore(deps);
    const { consensus, quorum } = core;
    if (consensus === undefined || quorum === undefined) throw new Error("a server has both");
    await until("a leader", () => consensus.status().role === "leader");
    const isCritical = async (): Promise<boolean> =>
      (await quorum.diagnose()).Findings?.some(({ Kind }) => Kind === "skipped-commands") === true;
    return { consensus, isCritical, [Symbol.asyncDispose]: () => core.close() };
  };

  {
    await using first = await start();
    expect(await first.isCritical()).toBe(false);
    await first.consensus.propose(Uint8Array.of(99));
    expect(await first.isCritical()).toBe(true);
    await first.consensus.compactLog?.(first.consensus.status().appliedIndex);
  }

  await using second = await start();
  expect(await second.isCritical()).toBe(true);
  await second.consensus.restore((await second.consensus.snapshot()).state);
  expect(await second.isCritical()).toBe(false);

  await second.consensus.propose(Uint8Array.of(99));
  expect(await second.isCritical()).toBe(true);
}, 60_000);
