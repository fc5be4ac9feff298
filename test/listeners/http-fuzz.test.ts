/**
 * HTTP fuzzing: on any input the agent responds or closes the connection, and keeps serving. `npm run fuzz` runs many
 * more cases, without sockets.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { connect } from "node:net";
import * as fc from "fast-check";
import { areas, entriesOf, type Entry } from "../../src/wire/api/table.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { httpsFor } from "../../tools/harness/http2-proxy.ts";

const entries = areas.flatMap(entriesOf);
/** Routes that take a body. None makes the agent leave or dial an address. */
const writes = entries.filter(({ operation }) => operation.body !== undefined);
/** Long-running routes, which are excluded. */
const endless = /stream$|monitor$|pprof/;
const reads = entries.filter(({ method, path }) => method === "GET" && !endless.test(path));

/** Builds a URL with `text` in every path and query parameter, except the blocking query ones. */
function target({ path, operation }: Entry, text: string): string {
  const names = Object.keys(operation.query ?? {}).filter(
    (name) => !["index", "wait", "hash"].includes(name),
  );
  return `${path.replace(/\{\w+\}/g, text)}?${names.map((name) => `${name}=${text}`).join("&")}`;
}

let agent: AgentProcess;
beforeAll(async () => {
  agent = await startAgent(undefined, { https: httpsFor(import.meta.url) });
}, 180_000);
afterAll(() => agent[Symbol.asyncDispose]());

test("random paths, parameters and bodies never break the agent", async () => {
  const text = fc.oneof(fc.string({ unit: "binary" }), fc.string(), fc.json());
  await fc.assert(
    fc.property(fc.constantFrom(...writes), fc.constantFrom(...reads), text, async (write, read, given) => {
      const written = await fetch(`${agent.httpUrl}${write.path.replace(/\{\w+\}/g, "x")}`, {
        method: write.method,
        body: given,
      });
      expect(written.status).toBeLessThan(600);
      const query = encodeURIComponent(given.replace(/[\ud800-\udfff]/g, ""));
      const found = await fetch(`${agent.httpUrl}${target(read, query)}`);
      expect(found.status).toBeLessThan(600);
      await Promise.all([written.arrayBuffer(), found.arrayBuffer()]);
    }),
    { numRuns: 100 },
  );
  const port = Number(new URL(agent.httpUrl).port);
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), async (bytes) => {
      await new Promise<void>((resolve) => {
        const socket = connect(port, "127.0.0.1", () => socket.end(bytes));
        socket.on("data", () => undefined).on("error", () => resolve());
        socket.on("close", () => resolve());
      });
    }),
    { numRuns: 60 },
  );
  expect(await (await fetch(`${agent.httpUrl}/v1/status/leader`)).text()).toContain("127.0.0.1");
  expect(agent.output()).not.toContain("failed unexpectedly");
}, 180_000);

/** Valid and malformed request fragments, as used in request smuggling. */
const fragments = [
  "GET /v1/status/leader HTTP/1.1\r\nHost: x\r\n",
  "PUT /v1/kv/smuggle HTTP/1.1\r\nHost: x\r\n",
  "GET /v1/kv/smuggle?index=1&wait=1ms HTTP/1.0\r\n",
  "Content-Length: 5\r\n",
  "Content-Length: 0\r\n",
  "Content-Length : 5\r\n",
  "Transfer-Encoding: chunked\r\n",
  "Transfer-Encoding: identity\r\n",
  "Connection: close\r\n",
  "Connection: keep-alive\r\n",
  "Expect: 100-continue\r\n",
  " folded\r\n",
  "\r\n",
  "\n",
  "\r",
  "5\r\nhello\r\n",
  "0\r\n\r\n",
  "hello",
  "\u0000\u00ff",
] as const;

test("any sequence of request fragments gets complete responses, and the agent keeps serving", async () => {
  const port = Number(new URL(agent.httpUrl).port);
  await fc.assert(
    fc.property(
      fc.array(fc.constantFrom(...fragments), { minLength: 1, maxLength: 14 }),
      fc.nat(200),
      async (parts, cut) => {
        const bytes = Buffer.from(parts.join(""), "latin1");
        const response = await new Promise<string>((resolve) => {
          let text = "";
          const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true }, () => {
            // Splits into two packets, so that any offset can be a boundary.
            socket.write(bytes.subarray(0, cut));
            setImmediate(() => socket.end(bytes.subarray(cut)));
          });
          socket.setEncoding("latin1").on("data", (piece) => (text += String(piece)));
          socket.on("error", () => undefined).on("close", () => resolve(text));
          socket.on("end", () => socket.destroy());
        });
        expect(response).toMatch(/^$|^HTTP\/1\.[01] \d{3} /);
        for (const [, length, rest] of response.matchAll(
          /Content-Length: (\d+)\r\n\r\n([^]*?)(?=HTTP\/1\.[01] \d{3} |$)/g,
        ))
          expect(rest?.length).toBe(Number(length));
      },
    ),
    { numRuns: 150 },
  );
  expect(await (await fetch(`${agent.httpUrl}/v1/status/leader`)).text()).toContain("127.0.0.1");
  expect(agent.output()).not.toContain("failed unexpectedly");
}, 180_000);
