import { describeInBrowser } from "../../support/browser.ts";
import { loadRows } from "./table.ts";
import { describeRows } from "./rules.ts";

const rows = await loadRows("data");

describeInBrowser("the UI's writers of the catalog and of keys", () => {
  describeRows(rows);
});
