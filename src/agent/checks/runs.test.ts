/** Tests check status over time: thresholds and aliases. */
import { describe, expect, test } from "bun:test";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import type { CheckIo } from "./io.ts";
import { aliasStatus } from "./alias-runner.ts";
import { addCheck, addService, testAgent, type TestAgent } from "../testing/kit.ts";

const second = 1e9;

describe("thresholds", () => {
  const refused: Partial<CheckIo> = { tcp: () => Promise.reject(new Error("refused")) };
  const tcp = { CheckID: "c", TCP: "h:1", Interval: second, FailuresBeforeCritical: 3 };

  /** Returns the status after each of the next probes. */
  async function statuses({ agent, clock }: TestAgent, count: number): Promise<readonly unknown[]> {
    const seen: unknown[] = [];
    for (let poll = 0; poll < count; poll += 1) {
      await clock.pass(poll === 0 ? 1 : 1_000);
      seen.push(agent.state.check("c")?.Status);
    }
    return seen;
  }

  test("apply from the first failure of an initially passing check", async () => {
    const parts = testAgent({ io: refused });
    await addCheck(parts, { ...tcp, Status: "passing" });
    expect(await statuses(parts, 4)).toEqual(["passing", "passing", "critical", "critical"]);
  });

  test("include FailuresBeforeWarning", async () => {
    const parts = testAgent({ io: refused });
    await addCheck(parts, { ...tcp, Status: "passing", FailuresBeforeWarning: 2 });
    expect(await statuses(parts, 3)).toEqual(["passing", "warning", "critical"]);
  });

  test("a failure does not raise a never-passing check to warning", async () => {
    const parts = testAgent({ io: refused });
    await addCheck(parts, { ...tcp, FailuresBeforeWarning: 2 });
    expect(await statuses(parts, 3)).toEqual(["critical", "critical", "critical"]);
  });

  test("failures accumulate across re-registrations", async () => {
    const parts = testAgent({ io: refused });
    const seen: unknown[] = [];
    for (let turn = 0; turn < 3; turn += 1) {
      await addCheck(parts, { ...tcp, Status: "passing", Notes: `${turn}` });
      await parts.clock.pass(1);
      seen.push(parts.agent.state.check("c")?.Status);
    }
    expect(seen).toEqual(["passing", "passing", "critical"]);
  });
});

describe("aliases", () => {
  const status = ({ agent }: TestAgent, id: string): unknown => agent.state.check(id)?.Status;

  test("node-level aliases mirror their services and ignore each other", async () => {
    const parts = testAgent();
    const report = (service: string, word: string): unknown =>
      parts.agent.registrar.reportTtl(`service:${service}`, { status: word, output: "", token: "" });
    for (const service of ["a", "b"]) {
      await addService(parts, service, [{ TTL: 300 * second, Status: "passing" }]);
      await addCheck(parts, { CheckID: `follows-${service}`, AliasService: service });
    }
    const both = (): readonly unknown[] => [status(parts, "follows-a"), status(parts, "follows-b")];
    await parts.clock.pass(1);
    expect(both()).toEqual(["passing", "passing"]);
    void report("a", "critical");
    void report("b", "critical");
    await parts.clock.pass(1);
    expect(both()).toEqual(["critical", "critical"]);
    void report("a", "passing");
    await parts.clock.pass(1);
    expect(both()).toEqual(["passing", "critical"]);
  });

  test("react immediately to node checks and maintenance", async () => {
    const parts = testAgent();
    await addService(parts, "web", [{ TTL: 300 * second, Status: "passing" }]);
    await addService(parts, "beside", [{ AliasService: "web" }]);
    await addCheck(parts, { CheckID: "disk", TTL: 300 * second, Status: "passing" });
    await parts.clock.pass(1);
    const seen = [status(parts, "service:beside")];
    const after = async (change: Promise<void> | undefined): Promise<void> => {
      await change;
      await parts.clock.pass(1);
      seen.push(status(parts, "service:beside"));
    };
    await after(parts.agent.registrar.reportTtl("disk", { status: "warning", output: "full", token: "" }));
    await after(parts.agent.registrar.reportTtl("disk", { status: "passing", output: "", token: "" }));
    await after(parts.agent.registrar.setNodeMaintenance({ enable: true, reason: "", token: "" }));
    await after(parts.agent.registrar.setNodeMaintenance({ enable: false, reason: "", token: "" }));
    await after(parts.agent.registrar.setServiceMaintenance("web", { enable: true, reason: "", token: "" }));
    expect(seen).toEqual(["passing", "warning", "passing", "critical", "passing", "critical"]);
  });

  test("in a cycle reach a stable output", () => {
    const target = { serviceId: "web", node: "", exists: true, ownNode: "n1" };
    const follow = (Name: string, Output: string): string =>
      aliasStatus([HealthCheck.make({ Name, ServiceID: "web", Status: "critical", Output })], target).output;
    const round = (output: string): string => follow("a", follow("b", output));
    expect(round(round("down"))).toBe('Aliased check "a" failing: Aliased check "b" failing: down');
  });

  test("of a whole remote node include its aliases", () => {
    const alias = HealthCheck.make({ Node: "n2", CheckID: "x", Type: "alias", Status: "critical" });
    const target = { serviceId: "", node: "n2", exists: true };
    expect(aliasStatus([alias], { ...target, ownNode: "n1" }).status).toBe("critical");
    expect(aliasStatus([alias], { ...target, ownNode: "n2" }).status).toBe("passing");
  });
});
