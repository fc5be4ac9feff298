import { expect, test } from "bun:test";
import { allowAll } from "../../acl/authorizer.ts";
import { syncDeniedTag } from "../../wire/gossip/agent-tags.ts";
import { QuorumDiagnosis } from "../../wire/structs/quorum.ts";
import { withDeniedRegistrations } from "./denied-registrations.ts";

const passing = QuorumDiagnosis.make({ Status: "passing" });
const denied = (Name: string, Status = 1) => ({ Name, Status, Tags: { [syncDeniedTag]: "1" } });

test("warns about marked nodes, and names only the readable ones", async () => {
  const { Status, Findings } = await withDeniedRegistrations(
    passing,
    [denied("hidden"), denied("a")],
    () => ({
      may: (_, name) => name === "a",
    }),
  );
  expect(Status).toBe("warning");
  expect(Findings?.[0]?.Fact).toContain("on 2 nodes: a and 1 more.");
});

test("ignores nodes that have left, and keeps a critical status", async () => {
  const outage = () => Promise.reject(new Error("resolved a token without need"));
  expect(await withDeniedRegistrations(passing, [denied("a", 3)], outage)).toBe(passing);
  const critical = { ...passing, Status: "critical" };
  expect((await withDeniedRegistrations(critical, [denied("a")], () => allowAll)).Status).toBe("critical");
});
