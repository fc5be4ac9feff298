import { readFileSync } from "node:fs";
import { join } from "node:path";

const pages = ["client.md", "client-coordination.md", "application.md"];

/** Returns the text of all pages on the TypeScript client, without `shop.ts`, which `test/examples` runs. */
export function clientManual(): string {
  return pages
    .map((page) => readFileSync(join(import.meta.dirname, "../../../docs/build", page), "utf8"))
    .join("\n")
    .replace(/```ts\n\/\/ A whole application[^]*?```/u, "");
}
