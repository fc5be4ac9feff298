/** Browser tests for degraded states: no agent, permission, streaming API or script chunks. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import {
  accessibilityViolations,
  describeInBrowser,
  openPage,
  openPageInNewContext,
} from "../support/browser.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { run } from "../../tools/harness/programs.ts";
import { startTestProxy, type TestProxy } from "../support/test-proxy.ts";

const timeoutMs = 240_000;

async function register(agentUrl: string, Service: string): Promise<void> {
  const body = JSON.stringify({ Node: "rack", Address: "10.0.0.9", Service: { Service } });
  const reply = await fetch(`${agentUrl}/v1/catalog/register`, { method: "PUT", body });
  expect(reply.status).toBe(200);
}

describeInBrowser("a page", () => {
  let agent: AgentProcess;
  let gate: TestProxy;
  beforeAll(async () => {
    agent = await startAgent();
    await register(agent.httpUrl, "web");
    gate = startTestProxy(agent.httpUrl);
  }, timeoutMs);
  afterAll(async () => {
    await gate[Symbol.asyncDispose]();
    await agent[Symbol.asyncDispose]();
  });

  test.skipIf(!haveProgram("curl", ["-V"]) || !haveProgram("dig"))(
    "of a new cluster offers first steps that work when pasted",
    async () => {
      const { page, problems } = await openPage(`${agent.httpUrl}/ui/dc1/overview`);
      await page.getByRole("heading", { name: "Query DNS" }).waitFor();
      expect(await accessibilityViolations(page)).toEqual([]);
      await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
      const commands = [];
      for (const step of await page.locator(".first-steps li").all()) {
        await step.getByRole("button", { name: "Copy" }).click();
        commands.push(await page.evaluate<string>("navigator.clipboard.readText()"));
      }
      const [registering = "", writing = "", querying = ""] = commands;
      const paste = (command: string): Promise<string> => run("sh", ["-c", command]);
      await paste(registering);
      expect((await paste(writing)).trim()).toBe("true");
      await page.getByRole("heading", { name: "All 3 services are healthy" }).waitFor();
      expect(await paste(querying)).toMatch(/IN\s+SRV\s+1 1 8080 /u);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "shows the agent's permission error",
    async () => {
      const denial = "Permission denied: token lacks permission 'key:read' on \"app\"";
      gate.answer = ({ pathname }) =>
        pathname.startsWith("/v1/kv/") ? new Response(denial, { status: 403 }) : undefined;
      const { page, problems } = await openPage(`${gate.url}/ui/dc1/kv/app/`);
      await page.getByText("This token may not read this.").first().waitFor();
      await page.getByText(denial).first().waitFor();
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "says that its data is out of date once a refetch is denied",
    async () => {
      gate.answer = () => undefined;
      const { page, problems } = await openPage(`${gate.url}/ui/dc1/nodes/rack/service-instances`);
      await page.getByRole("link", { name: "web", exact: true }).first().waitFor();
      gate.answer = ({ pathname }) =>
        pathname.startsWith("/v1/internal/ui/node/")
          ? new Response("Permission denied", { status: 403 })
          : undefined;
      const Service = { Service: "web", Tags: ["changed"] };
      const body = JSON.stringify({ Node: "rack", Address: "10.0.0.9", Service });
      await fetch(`${agent.httpUrl}/v1/catalog/register`, { method: "PUT", body });
      await page.getByText("This data is out of date.").waitFor();
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "updates live on an agent without streaming",
    async () => {
      gate.answer = ({ pathname }) =>
        pathname === "/v1/stream" ? new Response("404 page not found", { status: 404 }) : undefined;
      const { page, problems } = await openPage(`${gate.url}/ui/dc1/services`);
      await page.getByRole("link", { name: "web", exact: true }).waitFor();
      await register(agent.httpUrl, "later");
      await page.getByRole("link", { name: "later", exact: true }).waitFor();
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "reloads once when an upgrade has removed its chunks",
    async () => {
      gate.answer = () => undefined;
      const { page } = await openPageInNewContext(`${gate.url}/ui/dc1/services`);
      await page.getByRole("link", { name: "web", exact: true }).waitFor();
      let loadCount = 0;
      page.on("load", () => (loadCount += 1));
      let hasNewPage = false;
      // The first page may still be loading a chunk. Failing it early would reload that page and lose the click.
      const clicked = Promise.withResolvers<void>();
      gate.answer = ({ pathname }) => {
        // Simulates an upgrade: scripts are served again only after the document is reloaded.
        if (pathname.startsWith("/ui/") && !pathname.includes(".")) hasNewPage = true;
        if (hasNewPage || !pathname.endsWith(".js")) return undefined;
        return clicked.promise.then(() => new Response("gone", { status: 404 }));
      };
      const reloaded = page.waitForEvent("load");
      await page.getByRole("link", { name: "Intentions", exact: true }).click();
      clicked.resolve();
      await reloaded;
      await page.getByRole("heading", { name: "Intentions" }).waitFor();
      expect(loadCount).toBe(1);
    },
    timeoutMs,
  );

  test(
    "keeps its data while the agent is unreachable, and reconnects automatically",
    async () => {
      gate.answer = () => undefined;
      const { page, problems } = await openPage(`${gate.url}/ui/dc1/overview`);
      await page.getByRole("heading", { name: /^All \d services are healthy$/u }).waitFor();
      await page.getByRole("link", { name: "Services", exact: true }).click();
      const web = page.getByRole("table").getByRole("link", { name: "web", exact: true });
      await page.getByText("Connected", { exact: true }).waitFor();
      await web.waitFor();
      await Promise.all([gate.shut(), agent.end("SIGKILL")]);
      await page.getByText("Disconnected, retrying").waitFor();
      expect(await web.isVisible()).toBe(true);
      await page.getByRole("link", { name: "Overview" }).click();
      await page.getByRole("alert").getByText("No connection to the agent.").waitFor();
      await page.getByRole("heading", { name: /^Last known: All \d services are healthy$/u }).waitFor();
      // The tiles load with the page. Its lazy sections may have missed the agent.
      await page.locator(".tile-total").first().waitFor();
      const colorOf = (selector: string): Promise<string> =>
        page.evaluate(`getComputedStyle(document.querySelector("${selector}")).color`);
      expect(await colorOf("h1")).toBe(await colorOf(".tile-total"));
      expect(await accessibilityViolations(page)).toEqual([]);
      await page.goBack();
      await agent[Symbol.asyncDispose]();
      // A dev agent loses its state on restart, so the page's data is obsolete.
      agent = await startAgent();
      await register(agent.httpUrl, "anew");
      gate.target = agent.httpUrl;
      gate.open();
      await page.getByRole("link", { name: "anew", exact: true }).waitFor();
      await web.waitFor({ state: "detached" });
      await page.getByText("No connection to the agent.").waitFor({ state: "detached" });
      await page.getByText("Connected", { exact: true }).waitFor();
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "keeps the frame after a click while the agent is down, and loads the page when it returns",
    async () => {
      const { page } = await openPageInNewContext(`${gate.url}/ui/dc1/services`);
      await page.getByText("Connected", { exact: true }).waitFor();
      await gate.shut();
      const probe = page.waitForEvent("requestfailed", (request) => request.url().endsWith("/dc1/events"));
      await page.getByRole("link", { name: "Events" }).click();
      await probe;
      await page.getByText("This page loads as soon as the agent responds.").waitFor();
      gate.open();
      await page.getByRole("heading", { name: "Events" }).waitFor();
    },
    timeoutMs,
  );
});
