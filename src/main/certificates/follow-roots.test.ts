import { expect, test } from "bun:test";
import { testLoad } from "../../config/testing/kit.ts";
import { pause } from "../../lib/async/pause.ts";
import { silentLog as log } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { IndexedCaRoots } from "../../wire/structs/connect-ca.ts";
import { followRoots, type AgentIdentity } from "./follow-roots.ts";

test("a new token or a refusal renews the certificate only while requests fail", async () => {
  const { config } = testLoad("-node=n1 -data-dir=data");
  const clock = new ManualClock();
  const stop = new AbortController();
  const tokens = { agent: "first", onUpdate: () => new DisposableStack() };
  let isRefused = false;
  let isLockedOut = false;
  let renewalCount = 0;
  const rpc: Rpc = {
    call: async () => {
      await pause(clock, 5_000, stop.signal);
      if (isRefused) throw new RpcError("EOF");
      return IndexedCaRoots.make({ ActiveRootID: "root", Index: 1 }) as never;
    },
  };
  const identity: AgentIdentity = {
    activeRootId: () => "root",
    validity: () => ({ ValidAfter: clock.wallMs(), ValidBefore: clock.wallMs() + 36_000_000 }),
    useRoots: async () => undefined,
    isRefused: async () => isLockedOut,
    renew: async () => {
      renewalCount += 1;
      if (tokens.agent === "unknown") throw new RpcError("ACL not found");
    },
  };
  const tls = { use: () => undefined };
  const following = followRoots(
    { config, rpc, tokens, tls, clock, log, random: () => 0 },
    identity,
    stop.signal,
  );
  const renewalsWith = async (token: string, requests: "fail" | "succeed"): Promise<number> => {
    tokens.agent = token;
    isRefused = requests === "fail";
    renewalCount = 0;
    await clock.pass(180_000);
    return renewalCount;
  };
  expect(await renewalsWith("second", "succeed")).toBe(0);
  expect(await renewalsWith("second", "fail")).toBe(0);
  expect(await renewalsWith("third", "fail")).toBe(1);
  expect(await renewalsWith("unknown", "fail")).toBeGreaterThan(1);
  expect(await renewalsWith("unknown", "succeed")).toBeLessThan(2);
  isLockedOut = true;
  expect(await renewalsWith("unknown", "succeed")).toBe(0);
  expect(await renewalsWith("unknown", "fail")).toBe(4);
  expect(await renewalsWith("unknown", "fail")).toBeWithin(2, 4);
  stop.abort();
  await following;
});
