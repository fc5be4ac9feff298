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

test.each([
  { commitTimeoutMs: 50, spacingMs: 20 },
  { commitTimeoutMs: 7, spacingMs: 7 },
])("a commit is announced at once, and the next after $spacingMs ms", ({ commitTimeoutMs, spacingMs }) => {
  const server = new TestServer({ members: ["n1", "n2"], options: { commitTimeoutMs } });
  const commit = (): void => {
    server.sync();
    server.acknowledge();
  };
  const announced = (): number[] =>
    server
      .takeRequests()
      .flatMap(({ message, lane }) =>
        lane === "replicate" && "entries" in message ? message.leaderCommit : [],
      );

  server.elect();
  commit();
  expect(announced()).toEqual([2]);

  server.pass(1);
  server.propose();
  commit();
  server.pass(spacingMs - 2);
  expect(announced()).toEqual([]);
  expect(Number(server.effects.wakeAtMs)).toBe(server.nowMs + 1);

  server.pass(1);
  expect(announced()).toEqual([3]);
});

test("steady writes carry the commit index, and only the first and the last need a request of their own", () => {
  const server = new TestServer({ members: ["n1", "n2"] });
  const announced: number[] = [];
  const pass = (ms: number): void => {
    server.pass(ms);
    for (const one of server.sent) {
      if (one.kind !== "request" || one.lane !== "replicate") continue;
      if ("entries" in one.message) announced.push(one.message.leaderCommit);
    }
    server.acknowledge();
  };

  server.elect();
  for (let count = 0; count <= 30; count += 1) {
    if (count > 0) server.propose();
    server.sync();
    server.acknowledge();
    pass(3);
  }
  expect(announced).toEqual([2]);

  pass(17);
  expect(announced).toEqual([2, 32]);
});
