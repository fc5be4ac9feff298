import { expect, test } from "bun:test";
import { VerifyReply } from "../../wire/joining/structs.ts";
import { checkMembership, judgeReplies } from "./membership.ts";
import { joined, otherAuthority } from "./testing/cluster.ts";
import { bug, throwBug } from "./testing/machine.ts";

const valid = {
  ...VerifyReply.make({ HasAgentToken: true, HasDNSToken: true, HasGossipKey: true }),
  server: { host: "", port: 0 },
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

test("a member learns which of its log, CA key and CA file is wrong", async () => {
  await using world = await joined("server");
  const { machine, address } = world;
  const check = async (ClusterID = ""): Promise<string> => {
    const log = { kind: "usable", identity: { ClusterID, LastIndex: 1 } } as const;
    return checkMembership(await machine.inspect(), log, [address]).then(JSON.stringify, String);
  };
  expect(await check()).toContain('"valid"');
  expect(await check("other")).toContain("another cluster's data");
  machine.host.clock.after = throwBug;
  expect(await check()).toBe(String(bug));
  machine.write("config/tls/ca-key.pem", otherAuthority.key);
  expect(await check()).toContain("matches no CA");
  machine.write("config/tls/ca.pem", otherAuthority.cert);
  expect(await check()).toContain("does not verify the server");
  machine.write("config/tls/ca.pem", "");
  expect(await check()).toContain("missing or empty");
});
