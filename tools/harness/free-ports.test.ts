import { expect, test } from "bun:test";
import { createServer } from "node:net";
import { freePortRun } from "./free-ports.ts";

test("every port of a run can be listened on", async () => {
  const first = await freePortRun(8);
  for (let port = first; port < first + 8; port += 1) {
    const server = createServer();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    server.once("error", reject);
    server.listen({ port, host: "127.0.0.1" }, resolve);
    await promise;
    server.close();
  }
  expect(first).toBeGreaterThan(1024);
});

test("no port is handed out twice, even before it is bound", async () => {
  const firsts = await Promise.all(Array.from({ length: 60 }, () => freePortRun(6)));
  const ports = firsts.flatMap((first) => Array.from({ length: 6 }, (_, index) => first + index));
  expect(new Set(ports).size).toBe(ports.length);
});
