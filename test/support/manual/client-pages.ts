import { readFileSync } from "node:fs";
import { join } from "node:path";

const pages = ["client.md", "client-coordination.md", "client-services.md"];

/** Returns the text of all pages on the TypeScript client, without the headings that only point to another page. */
export function clientManual(): string {
  return pages
    .map((page) => readFileSync(join(import.meta.dirname, "../../../docs/build", page), "utf8"))
    .join("\n")
    .replaceAll(/^#+ .+\n\nSee \[.+\)\.$/gmu, "");
}
