import { expect, test } from "bun:test";
import { describeInBrowser, followLink, openPage } from "../../support/browser.ts";
import { sharedFederation } from "../federation.ts";
import { button } from "./row.ts";
import { loadRows } from "./table.ts";
import { describeRows, logInAgain, timeoutMs } from "./rules.ts";

const rows = await loadRows("access");

describeInBrowser("the UI's writers of ACL objects and namespaces", () => {
  describeRows(rows);

  test(
    "a draft survives Back, but not a confirmed link or a logout",
    async () => {
      const federation = await sharedFederation();
      const base = `${federation.url("dc1")}/ui/dc1/acls/roles`;
      const { page } = await openPage(base, { token: federation.token });
      const name = page.getByLabel("Name", { exact: true });
      const openForm = () => page.getByRole("link", { name: "New role" }).click();
      const isUnloadRefused = () =>
        page.evaluate('!dispatchEvent(new Event("beforeunload", { cancelable: true }))');

      await openForm();
      await name.fill("first");
      await page.goBack();
      await openForm();
      expect([await name.inputValue(), await isUnloadRefused()]).toEqual(["first", true]);

      page.once("dialog", (question) => void question.accept());
      await followLink(page, base);
      await openForm();
      expect([await name.inputValue(), await isUnloadRefused()]).toEqual(["", false]);

      await name.fill("second");
      await page.getByText("Logged in", { exact: true }).click();
      page.once("dialog", (question) => void question.accept());
      await button(page, "Log out").click();
      await logInAgain(page, federation.token);
      expect([await name.inputValue(), await isUnloadRefused()]).toEqual(["", false]);
    },
    timeoutMs,
  );

  test.each([
    ["namespaces?q=name=default", "Edit…"],
    ["acls/tokens/00000000-0000-0000-0000-000000000002", "Clone"],
  ])(
    "%s has no Delete",
    async (path, otherButton) => {
      const federation = await sharedFederation();
      const { page } = await openPage(`${federation.url("dc1")}/ui/dc1/${path}`, { token: federation.token });

      await button(page, otherButton).waitFor();

      expect(await button(page, "Delete…").count()).toBe(0);
    },
    timeoutMs,
  );
});
