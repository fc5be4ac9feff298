import { expect, test } from "bun:test";
import { VerifyReply } from "../../wire/joining/structs.ts";
import { judgeReplies } from "./membership.ts";

const valid = {
  ...VerifyReply.make({ HasAgentToken: true, HasDNSToken: true, HasGossipKey: true }),
  sourceAddress: "",
};

test.each([
  [true, "stale"],
  [false, "valid"],
] as const)("if the objecting server has a leader (%p), a member is %s", (HasLeader, kind) => {
  expect(judgeReplies([valid, { ...valid, HasLeader, HasGossipKey: false }], () => true).kind).toBe(kind);
});

test("a CA key that the servers do not trust is stale", () => {
  expect(judgeReplies([valid], () => false).kind).toBe("stale");
});
