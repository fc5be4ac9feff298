/** A bulk deletion and its undo through a client agent, each of which meets a change of leader. */
import { expect, test } from "bun:test";
import type { Locator, Page } from "playwright-core";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast, leaderOf, startServers } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { describeInBrowser, openPage } from "../support/browser.ts";
import { hasVerb, prolongUndo } from "../support/lost-replies.ts";

const keyCount = 200;
const keys = Array.from({ length: keyCount }, (_, at) => ({
  Key: `bulk/${1000 + at}`,
  Value: btoa(`v${at}`),
  Flags: at,
}));

/** Runs `fault` while the `nth` transaction or batch with `verb` is on its way. */
async function during(
  page: Page,
  { verb, nth }: { readonly verb: string; readonly nth: number },
  fault: () => Promise<unknown>,
): Promise<void> {
  let count = 0;
  await page.route(/\/v1\/(?:txn|kv-batch)/u, async (route) => {
    const isMatch = hasVerb(verb)(route.request());
    if (isMatch) count += 1;
    await Promise.all([isMatch && count === nth ? fault() : undefined, route.fallback()]);
  });
}

/** Clicks as often as the page offers it, as a user would after a failure. */
async function clickUntil(button: Locator, result: Locator): Promise<void> {
  const offered = button.and(button.page().locator(":enabled"));
  for (;;) {
    await offered.or(result).first().waitFor();
    if (await result.isVisible()) return;
    // The button disappears if the page was just finishing.
    await offered.click({ timeout: 5_000 }).catch(() => undefined);
  }
}

describeInBrowser("a change of leader", () => {
  test("during a bulk deletion and during its undo loses no key", async () => {
    await using cluster = new Cluster(loopbackNetwork(4));
    const args = ["-ui", `-retry-join=${cluster.network.address(1)}`, ...fast(cluster)];
    const client = cluster.start({ name: "n1", host: 4, args });
    const servers = await startServers(cluster, 3);
    const api = new ApiCaller({ httpUrl: client.url });
    const findLeader = async (): Promise<ClusterAgent | undefined> => {
      const address = await leaderOf(client);
      return servers.find((one) => address.startsWith(`${one.address}:`));
    };
    for (const part of [keys.slice(0, 100), keys.slice(100)]) {
      const operations = part.map((pair) => ({ KV: { Verb: "set", ...pair } }));
      await until("the keys are written", async () =>
        (await api.send("PUT txn", operations)).startsWith("200"),
      );
    }

    const { page } = await openPage(`${client.url}/ui/dc1/kv/bulk/`);
    await prolongUndo(page);
    await page.getByText("Folder actions").click();
    await page.locator("details[open]").getByRole("button", { name: "Delete…" }).click();
    await page.getByRole("dialog").getByText(`${keyCount} keys`).waitFor();
    const first = await findLeader();
    await during(page, { verb: "delete-cas", nth: 1 }, () =>
      until("the leader hands over", async () =>
        (await api.send("POST operator/raft/transfer-leader")).startsWith("200"),
      ),
    );
    const deleteButton = page.getByRole("dialog").getByRole("button", { name: "Delete", exact: true });
    await clickUntil(deleteButton, page.getByText(`Deleted ${keyCount} keys.`));
    await api.until("GET kv/bulk/?keys", /^404/u);

    const second = await until("another server leads", async () => {
      const leader = await findLeader();
      return leader !== first && leader;
    });
    await during(page, { verb: "cas", nth: 2 }, () => second.end("SIGKILL"));
    const restoreButton = page.getByRole("button", { name: "Restore", exact: true });
    await clickUntil(restoreButton, page.getByText(`Restored ${keyCount} of ${keyCount} keys.`));

    await api.until("GET kv/bulk/?keys", /^200/u);
    expect(await api.json<unknown>("GET kv/bulk/?recurse")).toMatchObject(keys);
    expect(await findLeader()).not.toBe(second);
  }, 240_000);
});
