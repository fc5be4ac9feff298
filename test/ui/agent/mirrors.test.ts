/** Browser test for the mirrors on the Cluster page. The shared agent is its own source. */
import { expect, test } from "bun:test";
import { accessibilityViolations, describeInBrowser, followLink, showPage } from "../../support/browser.ts";
import { sharedUiCluster } from "../../support/ui-cluster.ts";

describeInBrowser("mirrors", () => {
  test("their state, errors and pending deletion update live, and the history names them", async () => {
    const { httpUrl } = await sharedUiCluster();
    const send = async (method: string, path: string, body?: unknown): Promise<void> => {
      const reply = await fetch(`${httpUrl}/v1/${path}`, { method, body: JSON.stringify(body) ?? null });
      expect([path, reply.status]).toEqual([path, 200]);
    };
    await send("PUT", "kv/origin/a", 1);
    await send("PUT", "mirror/good", { From: [httpUrl], Prefix: "origin/", TargetPrefix: "copy/" });
    await send("PUT", "mirror/lost", { From: [`${httpUrl}/nowhere`], Prefix: "<b>lost</b>/" });
    const { page, problems } = await showPage(`${httpUrl}/ui/dc1/cluster`);
    const row = (name: string) =>
      page.getByRole("region", { name: "Mirrors" }).getByRole("listitem").filter({ hasText: name });
    await row("good").getByText("1 key · up to date").waitFor();
    await row("<b>lost</b>/").getByText("failing").waitFor();
    await row("<b>lost</b>/").getByText("404").waitFor();
    await send("DELETE", "kv/origin/a");
    await row("good").getByText("It would delete 1 of 1 keys").waitFor();
    await row("good").getByText(`mirror read -http-addr=${httpUrl}`).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await followLink(page, `${httpUrl}/ui/dc1/kv/copy/a/edit`);
    await page.getByText("by mirror good").waitFor();
    for (const path of ["mirror/good", "mirror/lost", "kv/copy/a"]) await send("DELETE", path);
    expect(problems).toEqual([]);
  });
});
