import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { splitHoldNotice } from "../../domain/hold-notice.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { CheckDamping, dampingRule } from "../../wire/definitions/check-damping.ts";
import { checkStatuses } from "../../wire/definitions/check-rules.ts";
import type { CheckType } from "../../wire/definitions/check.ts";
import { addCheck, addService, testAgent, type TestAgent } from "../testing/kit.ts";
import { FlapDamper } from "./flap-damper.ts";

const second = 1e9;
const Damping = CheckDamping.make({ HalfLife: 10 * second, MaxHold: 120 * second, SuppressThreshold: 2500 });
const ttl = { CheckID: "c", TTL: 3600 * second };

describe("the damper", () => {
  test("never reports better than the result, and no hold outlasts MaxHold", async () => {
    const steps = fc.array(fc.tuple(fc.constantFrom(...checkStatuses), fc.nat(9000)), {
      maxLength: 80,
      size: "max",
    });
    const property = fc.property(steps, (results) => {
      const damper = new FlapDamper(dampingRule(Damping));
      let [nowMs, startMs] = [0, 0];
      return results.every(([result, gapMs]) => {
        nowMs += gapMs;
        if (damper.holdAt(nowMs) === undefined) startMs = nowMs;
        const { status = result, untilMs = nowMs } = damper.observe(result, nowMs) ?? {};
        return checkStatuses.indexOf(status) >= checkStatuses.indexOf(result) && untilMs <= startMs + 120_000;
      });
    });
    await fc.assert(property);
  });

  test("ignores rare changes and repeated results", () => {
    const damper = new FlapDamper(dampingRule(Damping));
    const holds = Array.from({ length: 400 }, (_, at) =>
      damper.observe(at % 20 < 10 ? "passing" : "critical", at * 1000),
    );
    expect(holds.filter((hold) => hold !== undefined)).toEqual([]);
  });
});

describe("a damped check", () => {
  function observed(): TestAgent & { readonly lines: string[]; readonly gauges: number[] } {
    const [lines, gauges]: [string[], number[]] = [[], []];
    const record = (line: string): void => void (/flapping|held/u.test(line) && lines.push(line));
    const gauge = (name: string, value: number): void =>
      void (name.includes("damping") && gauges.push(value));
    const log = { ...silentLog, info: record, warn: record };
    return { ...testAgent({ log, metrics: { ...noMetrics, gauge } }), lines, gauges };
  }

  async function report({ agent }: TestAgent, ...statuses: readonly string[]): Promise<unknown> {
    for (const status of statuses) await agent.registrar.reportTtl("c", { status, output: "own", token: "" });
    return agent.state.check("c")?.Status;
  }
  const flaps = ["passing", "critical", "passing", "critical", "passing"];

  test("follows every result without Damping", async () => {
    const parts = observed();
    await addCheck(parts, ttl);
    expect(await report(parts, ...flaps, ...flaps)).toBe("passing");
    expect([parts.lines, parts.gauges]).toEqual([[], []]);
  });

  test("holds the worse status until the penalty has decayed, and says so", async () => {
    const parts = observed();
    await addCheck(parts, { ...ttl, Damping });
    expect(await report(parts, ...flaps)).toBe("critical");
    const { notice, rest } = splitHoldNotice(parts.agent.state.check("c")?.Output ?? "");
    const nowMs = parts.clock.wallMs();
    expect(notice).toEqual({
      status: "critical",
      penalty: 4000,
      untilMs: nowMs + 25_000,
      latestMs: nowMs + 120_000,
    });
    expect([rest, parts.gauges.at(-1)]).toEqual(["own", 1]);
    await parts.clock.pass(24_000);
    expect(await report(parts, "passing")).toBe("critical");
    await parts.clock.pass(1000);
    expect(parts.agent.state.check("c")).toMatchObject({ Status: "passing", Output: "own" });
    expect([parts.lines.length, parts.gauges.at(-1)]).toEqual([2, 0]);
  });

  test("keeps its hold when it is registered again, and loses it with its Damping", async () => {
    const parts = observed();
    await addCheck(parts, { ...ttl, Damping });
    await report(parts, ...flaps);
    await addCheck(parts, { ...ttl, Damping });
    expect(await report(parts, "passing")).toBe("critical");
    await addCheck(parts, ttl);
    expect(await report(parts)).toBe("passing");
  });

  test("is released at MaxHold, and its hold does not deregister the service", async () => {
    const parts = observed();
    await parts.agent.start();
    await addService(parts, "web", [{ ...ttl, Damping, DeregisterCriticalServiceAfter: 60 * second }]);
    await report(parts, ...flaps);
    for (let turn = 0; turn < 24; turn += 1) {
      expect(await report(parts, "critical", "passing")).toBe("critical");
      await parts.clock.pass(5000);
    }
    expect(await report(parts)).toBe("passing");
    await parts.agent.stop();
  });

  test("damps the results of a probe too", async () => {
    let count = 0;
    const tcp = (): Promise<void> =>
      (count += 1) % 2 === 0 ? Promise.reject(new Error("refused")) : Promise.resolve();
    const parts = testAgent({ io: { tcp } });
    await addCheck(parts, { CheckID: "c", TCP: "h:1", Interval: second, Damping });
    await parts.clock.pass(10_500);
    expect([count % 2, parts.agent.state.check("c")?.Status]).toEqual([1, "critical"]);
  });

  test.each<Partial<CheckDamping>>([
    { HalfLife: -1 },
    { MaxHold: 90_000 * second },
    { SuppressThreshold: 700 },
    { ReuseThreshold: -1 },
  ])("refuses %p", async (given) => {
    const check: Partial<CheckType> = { ...ttl, Damping: CheckDamping.make(given) };
    expect(await rejection((async () => addCheck(testAgent(), check))())).toThrow("Damping.");
  });
});
