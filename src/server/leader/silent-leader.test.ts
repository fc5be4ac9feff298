import { expect, mock, test } from "bun:test";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { awaitLeaderContact } from "./silent-leader.ts";

const members = Object.entries({ ours: "1", consul: "0" }).map(([id, level]) => ({
  name: id,
  status: "alive",
  tags: {
    role: "consul",
    dc: "dc1",
    id,
    port: "8300",
    vsn: "2",
    build: "1.16.4",
    [proconsulFeatureTag]: level,
  },
}));

test.each([
  [{ leaderId: "ours", lastContactMs: 250 }, undefined],
  [{ leaderId: "ours", lastContactMs: 251 }, 250],
  [{ leaderId: "consul", lastContactMs: 1_250 }, undefined],
  [{ leaderId: "consul", lastContactMs: 1_251 }, 1_250],
  [{ leaderId: "ours", lastContactMs: 5_000, externalLog: {} }, undefined],
])("with %j, heartbeats are missed after %p ms", (status, missedMs) => {
  const awaitContact = mock();
  const deps = {
    consensus: { status: () => ({ role: "follower", leaderAddress: "10.0.0.1:8300", ...status }) },
    pool: { members: () => members },
    settings: { datacenter: "dc1" },
  };

  void awaitLeaderContact(deps as never, { awaitContact } as never);

  expect(awaitContact.mock.calls).toEqual([[{ id: status.leaderId, address: "10.0.0.1:8300" }, missedMs]]);
});
