import { expect, test } from "bun:test";
import { checkOptions, defaultRaftOptions, raftOptionTable } from "./options.ts";

test("the defaults are complete and valid", () => {
  expect(Object.keys(defaultRaftOptions)).toEqual(Object.keys(raftOptionTable));
  expect(checkOptions(defaultRaftOptions)).toEqual([]);
});

test("validation reports all errors together", () => {
  const options = {
    ...defaultRaftOptions,
    appendEntriesMax: 0,
    commitTimeoutMs: 1.5,
    leaderLeaseTimeoutMs: 2_000,
  };
  expect(checkOptions(options)).toEqual([
    "commitTimeoutMs must be an integer",
    "appendEntriesMax must be between 1 and 4096",
    "leaderLeaseTimeoutMs must not exceed heartbeatTimeoutMs",
  ]);
});
