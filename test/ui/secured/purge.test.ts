/** A purge through one server clears the values that tabs of other agents show. */
import { expect, test } from "bun:test";
import { ApiCaller } from "../../support/api-caller.ts";
import { describeInBrowser, followLink, openPage } from "../../support/browser.ts";
import { managementToken as token, sharedUiCluster } from "../../support/ui-cluster.ts";

describeInBrowser("a purge", () => {
  test("clears the values in every open tab, and they do not return", async () => {
    const { leader, follower, client } = await sharedUiCluster({ hasAcls: true });
    const root = new ApiCaller({ httpUrl: leader.url }, token);
    await root.json("PUT kv-history/limits", { Rules: [{ Prefix: "leak/", MaxVersions: 10 }] });
    for (const key of ["replaced", "deleted"]) await root.json(`PUT kv/leak/${key}`, "hunter2");
    await root.json("PUT kv/leak/replaced", "harmless");

    const history = "ui/dc1/kv/leak/replaced/edit?view=history";
    const open = async (url: string) => (await openPage(url, { token })).page;
    const versions = await open(`${follower.url}/${history}`);
    const restoring = await open(`${client.url}/${history}`);
    await restoring.getByRole("button", { name: /^Restore version/u }).click();
    await restoring.getByRole("dialog").getByText("hunter2").waitFor();
    const deleted = await open(`${client.url}/ui/dc1/kv/leak/deleted/edit`);
    const pages = [versions, restoring, deleted];
    for (const page of pages) await page.getByText("hunter2").first().waitFor();
    await root.json("DELETE kv/leak/deleted");
    await deleted.getByText("Removed at").waitFor();
    expect(await deleted.getByText("hunter2").count()).toBe(1);

    await root.json("PUT kv-history/purge?key=leak/&recurse");

    for (const page of pages) await page.getByText("hunter2").first().waitFor({ state: "detached" });
    await restoring.getByRole("dialog").getByText("This version is no longer retained.").waitFor();
    await deleted.getByText("Key not found:").waitFor();
    await followLink(versions, `${follower.url}/ui/dc1/more`);
    await followLink(versions, `${follower.url}/${history}`);
    await versions.getByText("harmless").first().waitFor();
    expect(await versions.locator(".version-table tbody tr").count()).toBe(1);
  });

  test("clears the earlier values in API watches, and leaves the current ones", async () => {
    const { leader, client } = await sharedUiCluster({ hasAcls: true });
    const root = new ApiCaller({ httpUrl: leader.url }, token);
    await root.json("PUT kv-history/limits", { Rules: [{ Prefix: "watched/", MaxVersions: 10 }] });
    for (const key of ["replaced", "deleted"]) await root.json(`PUT kv/watched/${key}`, 31_337);
    const { page } = await openPage(`${client.url}/ui/dc1/watch`, { token });
    const watch = async (path: string, secret: string, change: () => Promise<unknown>): Promise<void> => {
      await page.getByLabel("API path").fill(`/v1/kv/watched/${path}`);
      await page.getByRole("button", { name: "Watch" }).click();
      await page.getByText(secret).first().waitFor();
      await change();
      await root.json("PUT kv-history/purge?key=watched/&recurse");
      await page.getByText("(earlier value removed)").first().waitFor();
      await page.getByText(secret).first().waitFor({ state: "detached" });
    };

    await watch("deleted", btoa("31337"), () => root.json("DELETE kv/watched/deleted"));
    await watch("replaced?raw", "31337", () => root.json("PUT kv/watched/replaced", 42_424));
    await watch("?recurse", btoa("42424"), () => root.json("PUT kv/watched/replaced", 777));
    await page.getByText(btoa("777")).waitFor();
  });
});
