import { expect, test } from "bun:test";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { describeInBrowser, openPageBeside, openPageInNewContext } from "../support/browser.ts";

describeInBrowser("over HTTPS", () => {
  test("ten tabs use HTTP/2 and stay live", async () => {
    await using agent = await startAgent(undefined, { https: "open" });
    const url = `https://127.0.0.1:${agent.httpsPort}/ui/dc1/services`;
    const { page, problems } = await openPageInNewContext(url);
    const tabs = [page];
    while (tabs.length < 10) tabs.push((await openPageBeside(page, url)).page);
    for (const Name of ["first-service", "second-service"]) {
      await new ApiCaller(agent).json("PUT agent/service/register", { Name });
      await Promise.all(tabs.map((tab) => tab.getByText(Name, { exact: true }).waitFor()));
    }
    expect(await page.evaluate<string>('performance.getEntriesByType("navigation")[0].nextHopProtocol')).toBe(
      "h2",
    );
    expect(problems).toEqual([]);
  }, 180_000);
});
