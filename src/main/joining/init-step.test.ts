import { expect, test } from "bun:test";
import { initStep, type InitFacts, type InitStep } from "./init-step.ts";

const member: InitFacts = {
  log: "usable",
  configuration: "used",
  ownsData: true,
  isComplete: true,
  hasOtherVoters: false,
  hasLiveVoter: false,
  flag: undefined,
};

test.each<[Partial<InitFacts>, InitStep]>([
  [{}, "keep"],
  [{ ownsData: false }, "verify-log"],
  [{ flag: "restore" }, "refuse-usable"],
  [{ flag: "empty", isComplete: false }, "refuse-usable"],
  [{ log: "none" }, "rebuild"],
  [{ log: "none", hasLiveVoter: true }, "keep"],
  [{ log: "none", ownsData: false, hasLiveVoter: true }, "rebuild"],
  [{ log: "awaits-restore" }, "keep"],
  [{ log: "awaits-restore", isComplete: false }, "rebuild"],
  [{ log: "awaits-restore", flag: "empty" }, "rebuild"],
  [{ log: "damaged" }, "refuse-damaged"],
  [{ log: "damaged", hasOtherVoters: true }, "keep"],
  [{ log: "damaged", flag: "restore" }, "rebuild"],
  [{ configuration: "new", log: "none" }, "create"],
  [{ configuration: "new", log: "none", flag: "restore" }, "rebuild"],
  [{ configuration: "interrupted" }, "create"],
  [{ configuration: "interrupted", flag: "restore" }, "refuse-usable"],
  [{ configuration: "interrupted", log: "none", hasOtherVoters: true }, "rebuild"],
])("init on a member with %j: %s", (facts, step) => {
  expect(initStep({ ...member, ...facts })).toBe(step);
});
