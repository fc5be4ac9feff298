import { expect, test } from "bun:test";
import { joinStep, type JoinFacts, type JoinStep } from "./join-step.ts";

const staleClient: JoinFacts = {
  conflict: "none",
  membership: "stale",
  isRepeated: false,
  isRunning: false,
  log: "none",
  logCluster: "unknown",
  isConfigured: true,
  wasServer: false,
  record: "own",
};
const unconfigured = { isConfigured: false, membership: "none", record: "none" } as const;

test.each<[Partial<JoinFacts>, JoinStep]>([
  [{}, "enroll-member"],
  [{ isRepeated: true, isRunning: true }, "enroll-member"],
  [{ membership: "valid" }, "keep"],
  [{ membership: "valid", conflict: "cluster" }, "refuse-cluster"],
  [{ membership: "valid", conflict: "role" }, "refuse-role"],
  [{ membership: "unknown" }, "enroll-member"],
  [{ membership: "unknown", isRepeated: true }, "keep"],
  [{ membership: "unknown", isRunning: true }, "keep"],
  [{ membership: "none", log: "awaits-restore" }, "enroll-quarantined"],
  [unconfigured, "enroll-unused"],
  [{ record: "none" }, "enroll-emptied"],
  [{ record: "other" }, "enroll-unused"],
  [{ record: "other", wasServer: true }, "enroll-emptied"],
  [{ log: "damaged" }, "enroll-member"],
  [{ log: "damaged", record: "other" }, "refuse-log"],
  [{ log: "usable" }, "enroll-member"],
  [{ log: "usable", logCluster: "other" }, "refuse-log"],
  [{ log: "usable", record: "none" }, "refuse-log"],
  [{ log: "usable", record: "none", logCluster: "same" }, "enroll-member"],
  [{ ...unconfigured, log: "usable", logCluster: "same" }, "refuse-log"],
])("join on a stale client with %j: %s", (facts, step) => {
  expect(joinStep({ ...staleClient, ...facts })).toBe(step);
});

test.each<Partial<JoinFacts>>([
  { logCluster: "same" },
  { ...unconfigured, record: "own" },
  { ...unconfigured, membership: "valid" },
  { log: "awaits-restore" },
])("%j is a contradiction", (facts) => {
  expect(() => joinStep({ ...staleClient, ...facts })).toThrow();
});
