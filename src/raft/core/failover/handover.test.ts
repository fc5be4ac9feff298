import { expect, test } from "bun:test";
import { serverId } from "../entry.ts";
import { TestServer } from "../testing/cluster.ts";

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
