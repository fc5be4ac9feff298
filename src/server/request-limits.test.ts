import { describe, expect, test } from "bun:test";
import { silentLog } from "../lib/log.ts";
import { noMetrics } from "../lib/metrics.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import * as methods from "../wire/rpc/methods.ts";
import { RequestLimiter, type RequestLimits } from "./request-limits.ts";

function limiter(limits: RequestLimits, isLeader = false) {
  const clock = new ManualClock();
  const counted: string[] = [];
  const metrics = {
    ...noMetrics,
    count: (name: string, _by?: number, labels: readonly { readonly value: string }[] = []) => {
      counted.push([name, ...labels.map(({ value }) => value)].join(" "));
    },
  };
  const made = new RequestLimiter({ clock, log: silentLog, metrics, isLeader: () => isLeader }, limits);
  const admit = (method: Parameters<RequestLimiter["admit"]>[0], times = 1): string => {
    try {
      for (let i = 0; i < times; i += 1) made.admit(method);
      return "admitted";
    } catch (error) {
      return (error as Error).message;
    }
  };
  return { made, admit, counted, clock };
}

const tryAnotherServer = "rate limit exceeded, try again later or against a different server";
const later = "rate limit exceeded for operation that can only be performed by the leader, try again later";

describe("request limits", () => {
  test("reads and writes have separate limits with a ten-second burst; operator requests are exempt", () => {
    const { admit, counted } = limiter({ mode: "enforcing", readRate: 1, writeRate: 2 });
    expect(admit(methods.kvsGet, 10)).toBe("admitted");
    expect(admit(methods.kvsGet)).toBe(tryAnotherServer);
    expect(admit(methods.kvsApply, 20)).toBe("admitted");
    expect(admit(methods.kvsApply)).toBe(tryAnotherServer);
    expect(admit(methods.statusLeader, 100)).toBe("admitted");
    expect(admit(methods.raftConfiguration, 100)).toBe("admitted");
    expect(counted).toEqual([
      "rpc.rate_limit.exceeded global/read KVS.Get enforcing",
      "rpc.rate_limit.exceeded global/write KVS.Apply enforcing",
    ]);
  });

  test("a leader tells writers to retry later, not elsewhere", () => {
    const { admit } = limiter({ mode: "enforcing", readRate: 0, writeRate: 0 }, true);
    expect(admit(methods.txnApply)).toBe(later);
    expect(admit(methods.txnRead)).toBe(tryAnotherServer);
  });

  test("permissive mode only reports; disabled mode does nothing", () => {
    const { admit, counted, made } = limiter({ mode: "permissive", readRate: 0, writeRate: undefined });
    expect(admit(methods.kvsGet)).toBe("admitted");
    expect(counted).toEqual(["rpc.rate_limit.exceeded global/read KVS.Get permissive"]);
    made.configure({ mode: "disabled", readRate: 0, writeRate: 0 });
    expect(made.isOn).toBe(false);
    expect(admit(methods.kvsGet)).toBe("admitted");
    expect(counted).toHaveLength(1);
  });
});
