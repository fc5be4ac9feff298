import { expect, test } from "bun:test";
import { serverId } from "../entry.ts";
import { appendFrom, TestServer, voteFrom } from "../testing/cluster.ts";

test("a transfer waits until the writes in flight are committed", () => {
  const server = new TestServer({});
  const hasSent = (): boolean =>
    server.sent.some((one) => "message" in one && one.message.kind === "timeoutNow");
  server.elect();
  server.sync();
  server.acknowledge();
  server.propose();
  server.step({ kind: "transferLeadership", proposalId: 9, to: serverId("n2") });
  server.acknowledge("n2");
  expect(hasSent()).toBe(false);
  server.sync();
  expect(hasSent()).toBe(true);
});

test("of two followers with the whole log, the one that responds takes over", () => {
  const server = new TestServer({});
  server.elect();
  server.sync();
  for (let round = 0; round < 10; round += 1) {
    server.pass(100);
    server.acknowledge(...(round < 2 ? [] : ["n3"]));
  }
  server.step({ kind: "transferLeadership", proposalId: 9 });
  expect(server.takeRequests().find(({ message }) => message.kind === "timeoutNow")?.to).toBe(serverId("n3"));
});

test.each(["n2", "n3"])("%s takes over only by name if its data differs", (differing) => {
  const targetOf = (to?: string) => {
    const server = new TestServer({});
    server.elect();
    server.sync();
    server.acknowledge();
    server.core.avoidSuccessors([differing]);
    server.step({ kind: "transferLeadership", proposalId: 9, ...(to && { to: serverId(to) }) });
    return server.takeRequests().find(({ message }) => message.kind === "timeoutNow")?.to;
  };

  expect(targetOf()).toBe(serverId(differing === "n2" ? "n3" : "n2"));
  expect(targetOf(differing)).toBe(serverId(differing));
});

test("a transfer ends the read lease", () => {
  const server = new TestServer({});
  server.elect();
  server.sync();
  server.acknowledge();
  expect(server.core.status().leadsUntilMs).toBeGreaterThan(0);
  server.step({ kind: "transferLeadership", proposalId: 9 });
  expect(server.core.status().leadsUntilMs).toBe(-Infinity);
});

test("among equal followers, the next transfer passes over the one that has failed", () => {
  const server = new TestServer({});
  server.elect();
  server.sync();
  server.acknowledge();

  const targets = [7, 8, 9].map((proposalId) => {
    server.step({ kind: "transferLeadership", proposalId });
    const target = server.takeRequests().find(({ message }) => message.kind === "timeoutNow")?.to;
    for (let round = 0; round < 11; round += 1) {
      server.pass(100);
      server.acknowledge();
    }
    return target;
  });

  expect(targets).toEqual(["n2", "n3", "n2"].map(serverId));
});

test.each([
  ["its sender leads", true, appendFrom({ term: 2, from: "n2" })],
  ["another voter has taken over", false, appendFrom({ term: 3, from: "n3" })],
  ["another voter is being elected", false, voteFrom({ term: 3, from: "n3", last: [1, 1] })],
])("if %s, TimeoutNow starts a campaign: %p", (_, campaigns, earlier) => {
  const server = new TestServer({});
  server.send(earlier);
  server.send({ kind: "timeoutNow", header: appendFrom({ term: 2, from: "n2" }).header });

  expect(server.core.status().role).toBe(campaigns ? "candidate" : "follower");
});
