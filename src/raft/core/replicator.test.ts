import { expect, test } from "bun:test";
import { entryType } from "./entry.ts";
import { TestServer } from "./testing/cluster.ts";

test("the chunks of a large command leave in several steps, and still fill the pipeline", () => {
  const server = new TestServer({ members: ["n1", "n2"] });
  server.elect();
  server.sync();
  server.acknowledge();
  server.acknowledge();
  server.takeRequests();
  const chunk = { type: entryType.command, data: new Uint8Array(512 * 1024) };
  server.step({ kind: "propose", proposalId: 1, entries: Array.from({ length: 200 }, () => chunk) });
  expect(server.sent.length).toBeLessThanOrEqual(2);
  for (let round = 0; round < 3; round += 1) server.acknowledge();
  expect(server.sent.length).toBe(16);
});
