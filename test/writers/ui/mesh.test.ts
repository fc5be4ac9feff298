import { expect, test } from "bun:test";
import { describeInBrowser } from "../../support/browser.ts";
import { button, dialog, type UiRow } from "./row.ts";
import { loadRows } from "./table.ts";
import { must } from "../../../src/lib/assert.ts";
import {
  describeRows,
  seed,
  open,
  trackChanges,
  lastButton,
  waitForText,
  waitForSuccess,
  timeoutMs,
} from "./rules.ts";

const rows = await loadRows("mesh");
const rowOf = (writer: string): UiRow =>
  must(
    rows.find((row) => row.writer === writer),
    "the writer has a row",
  );

describeInBrowser("the UI's writers of the mesh", () => {
  describeRows(rows);

  test(
    "Cancel stops a write whose reads are still running",
    async () => {
      const row = rowOf("configEntry.delete");
      const context = await seed(row);
      const { page } = await open(row, context);
      await row.prepare(page, context);
      const changes = await trackChanges(context);

      await page.route("**/v1/acl/replication*", async (route) => {
        await button(dialog(page), "Cancel").click();
        await page.locator("dialog").waitFor({ state: "detached" });
        await route.fallback();
      });
      await lastButton(page, row).click();
      await waitForText(page, "Cancelled before");

      expect(await changes()).toEqual({});
    },
    timeoutMs,
  );

  test(
    "an intention can be changed in a secondary datacenter that does not name its primary",
    async () => {
      const row = rowOf("intention.update");
      const context = await seed(row);
      const { page } = await open(row, context);
      await row.prepare(page, context);
      const changes = await trackChanges(context);

      await page.route("**/v1/acl/replication*", (route) => route.fulfill({ status: 501 }));
      await lastButton(page, row).click();
      await waitForSuccess(page, row);

      expect(await changes()).toEqual(row.changes(context));
    },
    timeoutMs,
  );
});
