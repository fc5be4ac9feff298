import { expect, test } from "bun:test";
import { AgentTokens } from "../../agent/access/tokens.ts";
import { freePortRun } from "../../../tools/harness/free-ports.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { messageOf } from "../../lib/errors.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import type { Net } from "../../lib/net.ts";
import { systemClock } from "../../runtime/clock.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { systemRng, systemUuid } from "../../runtime/random.ts";
import { startServerCore } from "./server-core.ts";

test("a starting server refuses RPC connections, so that callers can retry their writes", async () => {
  const first = await freePortRun(3);
  const ports = ["server", "serf-lan", "serf-wan"].map((name, at) => `-${name}-port=${first + at}`);
  const { config } = testLoad(`-dev -bind=127.0.0.1 ${ports.join(" ")}`);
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
  const core = await startServerCore({
    tokens: new AgentTokens({}),
    config,
    net,
    clock: systemClock,
    log: silentLog,
    metrics: noMetrics,
    nodeId: systemUuid(),
    version: "1.16.4",
    rng: systemRng(),
    failed: (error) => {
      throw error;
    },
  });
  const afterStart = await dial();
  await core.close();
  expect(duringGossip).toMatch(/refused/iu);
  expect(afterStart).toBe("accepted");
});
