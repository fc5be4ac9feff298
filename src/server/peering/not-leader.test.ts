import { expect, test } from "bun:test";
import { must } from "../../lib/assert.ts";
import { grpcStatus } from "../../wire/grpc/framing.ts";
import { LeaderAddress, leaderAddressUrl, StatusWithDetails } from "../../wire/peering/stream.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import { notLeader } from "./not-leader.ts";

test("a follower's error includes the leader address", () => {
  const { status, details } = notLeader("not here", "10.0.0.1:8300");
  expect(status).toBe(grpcStatus.failedPrecondition);
  const full = structMessage(StatusWithDetails).decode(must(details, "there are some"));
  expect(full).toMatchObject({
    Code: status,
    Message: "not here",
    Details: [{ TypeURL: leaderAddressUrl }],
  });
  const value = full.Details?.[0]?.Value ?? new Uint8Array();
  expect(structMessage(LeaderAddress).decode(value)).toEqual({ Address: "10.0.0.1:8300" });
});
