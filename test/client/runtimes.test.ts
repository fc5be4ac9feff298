/** Runs the same `proconsul/client` bundle in every runtime that docs/build/client.md lists. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Consul } from "../../src/sdk/consul.ts";
import { freePortRun } from "../../src/sdk/free-ports.ts";
import { writeSdk } from "../../tools/harness/built-sdk.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { describeInBrowser, openPage } from "../support/browser.ts";
import { program as proconsul } from "../../tools/harness/program.ts";
import { haveProgram } from "../../tools/harness/needs.ts";

const slowMs = 180_000;
/** Expected results of the tour in every runtime. */
const everything = [
  "blaß",
  null,
  "NOT_FOUND",
  "watched blaß",
  "watched red",
  "put",
  "ready",
  true,
  true,
  "TimeoutError",
  1,
  80,
];

/** CORS headers as documented in docs/build/client.md. */
const forPages = `http_config { response_headers {
  "Access-Control-Allow-Origin"   = "*"
  "Access-Control-Allow-Methods"  = "GET, PUT, DELETE"
  "Access-Control-Allow-Headers"  = "*"
  "Access-Control-Expose-Headers" = "*"
} }`;

const dropped: string[] = [];
const dropping = createServer(({ method = "", socket }, response) => {
  if (method === "GET" || method === "HEAD") return void response.end("ok");
  dropped.push(method);
  socket.destroy();
});

let folder: string;
let agent: AgentProcess;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "client runtimes "));
  await writeSdk(join(folder, "sdk"));
  copyFileSync(join(import.meta.dirname, "../support/client-tour.mjs"), join(folder, "tour.mjs"));
  const main = `import * as client from "./sdk/client.js";
import { dropWrites, tour } from "./tour.mjs";
const [address, prefix] = (globalThis.Deno?.args ?? process.argv.slice(2));
console.log(await tour(client, address, prefix));
await dropWrites(client, address);
`;
  writeFileSync(join(folder, "main.mjs"), main);
  agent = await startAgent([proconsul], { extra: [`-hcl=${forPages}`] });
  await once(dropping.listen(0, "127.0.0.1"), "listening");
  await using consul = new Consul(agent.httpUrl);
  // The first instance refuses connections.
  for (const Port of [await freePortRun(1), (dropping.address() as AddressInfo).port]) {
    const body = { Node: `host-${Port}`, Address: "127.0.0.1", Service: { Service: "dropping", Port } };
    await consul.put("/v1/catalog/register", { body });
  }
}, slowMs);

afterAll(async () => {
  dropping.close();
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const denoArgs = ["run", "--quiet", "--allow-net=127.0.0.1"];
const runtimes = [
  { name: "Node", program: "node", args: [], isThere: true },
  { name: "Bun", program: process.execPath, args: [], isThere: true },
  { name: "Deno", program: "deno", args: denoArgs, isThere: haveProgram("deno", ["--version"]) },
] as const;

test.each(runtimes.filter(({ isThere }) => isThere))(
  "$name",
  async ({ name, program, args }) => {
    const words = [...args, "main.mjs", agent.httpUrl, name];
    const { stdout } = await promisify(execFile)(program, words, { cwd: folder });
    expect(JSON.parse(stdout)).toEqual(everything);
    expect(dropped.splice(0)).toEqual(["POST", "PUT", "DELETE", "PUT"]);
  },
  slowMs,
);

describeInBrowser("a page of another origin", () => {
  test(
    "in a browser",
    async () => {
      using site = Bun.serve({
        hostname: "127.0.0.1",
        port: 0,
        fetch: async ({ url }) => {
          const { pathname } = new URL(url);
          const html = { headers: { "Content-Type": "text/html" } };
          if (pathname === "/") return new Response("<title>a page</title>", html);
          // Unlike the headless shell, a full browser also requests /favicon.ico.
          const file = Bun.file(folder + pathname);
          return (await file.exists()) ? new Response(file) : new Response(null, { status: 404 });
        },
      });
      const { page } = await openPage(site.url.href);
      const script = `Promise.all([import("/sdk/client.js"), import("/tour.mjs")])
      .then(([client, { tour }]) => tour(client, "${agent.httpUrl}", "page"))`;
      expect(JSON.parse(await page.evaluate<string>(script))).toEqual(everything);
    },
    slowMs,
  );
});
