import { describe, expect, test } from "bun:test";
import { networkInterfaces } from "node:os";
import { readStatus, replay, scenarioNames } from "../../tools/compare/conversations/main.ts";

const replayTimeoutMs = 10 * 60_000;

/** Returns the scenarios that cannot be replayed on this host, with reasons. */
function unsupportedScenarios(): Readonly<Record<string, string>> {
  const addresses = Object.values(networkInterfaces()).flatMap((one) => one ?? []);
  // Ignores networks created by other tests: see tools/harness/test-network.ts.
  const outward = addresses.filter(
    ({ family, internal, address }) => family === "IPv4" && !internal && !/^198\.1[89]\./u.test(address),
  );
  // With several addresses the operator must choose one to advertise, as in Consul.
  return outward.length > 1
    ? {
        "cli-agent": `it validates a file without bind_addr, and this host has ${outward.length} IPv4 addresses`,
      }
    : {};
}

describe("recorded conversations with Consul", () => {
  test("every scenario either passes or is pending with a reason", () => {
    const { pass, waiting } = readStatus();
    expect([...pass, ...Object.keys(waiting)].toSorted()).toEqual([...scenarioNames()]);
    expect(Object.entries(waiting).filter(([, why]) => why.trim() === "")).toEqual([]);
  });

  test.skipIf(readStatus().pass.length === 0)(
    "scenarios marked as passing pass",
    async () => {
      const skipped = unsupportedScenarios();
      for (const [name, why] of Object.entries(skipped))
        console.log(`conformance: ${name} is skipped: ${why}`);
      const names = readStatus().pass.filter((name) => !(name in skipped));
      const { problems, output } = await replay(names);
      // Recordings keep their original delays and timeouts, which a busy host can miss. Real bugs fail the retry too.
      const late = names.filter((name) => problems.some((problem) => problem.startsWith(`FAIL ${name} / `)));
      for (const problem of problems) console.log(`conformance: ${problem}`);
      const again = late.length === 0 ? [] : (await replay(late)).problems;
      const others = problems.filter((problem) => !problem.startsWith("FAIL "));
      expect([...others, ...again]).toEqual([]);
      expect(output).toMatch(/^[1-9]\d{2,} passed, /m);
    },
    replayTimeoutMs,
  );
});
