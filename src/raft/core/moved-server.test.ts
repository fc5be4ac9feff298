/** A member that has moved to the address of another receives the requests for both, and must count once (R20). */
import { expect, test } from "bun:test";
import { term } from "../../domain/log-index.ts";
import { serverId } from "./entry.ts";
import { protocolVersion } from "./messages.ts";
import { TestServer } from "./testing/cluster.ts";

const members = ["n1", "n2", "n3", "n4", "n5"];

test.each(["requestPreVoteResponse", "requestVoteResponse"] as const)("its %s counts once", (kind) => {
  const server = new TestServer({ members, options: { preVote: kind === "requestPreVoteResponse" } });
  server.pass(2_000);
  server.sync();
  const before = server.core.status().term;
  const message = { kind, header: { protocolVersion, id: serverId("n2") }, term: term(2), granted: true };
  const requests = server.takeRequests();
  expect(requests).toHaveLength(4);
  for (const { requestId } of requests) server.step({ kind: "response", requestId, message });
  expect(server.core.status()).toMatchObject({ term: before, leader: undefined });
});

test.each([
  ["n3", 2],
  ["n2", 0],
  ["replacement", 2],
])(
  "if n2 acknowledges, and %s does at the address of n3, the commit index is %d",
  (responder, commitIndex) => {
    const server = new TestServer({ members });
    server.elect();
    server.sync();
    server.acknowledge("n2");
    for (const { requestId, to } of server.takeRequests()) {
      if (to === "n3") server.respond(requestId, { to: responder, success: true });
    }
    expect<number>(server.core.status().commitIndex).toBe(commitIndex);
  },
);
