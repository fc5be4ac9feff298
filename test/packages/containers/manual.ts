import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { blocksOf } from "../../support/manual/steps.ts";

/** Returns the code blocks of a section of the manual's Kubernetes procedures, without its subsections. */
export function blocksUnder(heading: string): readonly string[] {
  const section = ["operate/kubernetes.md", "reference/containers.md", "operate/recovery.md"]
    .flatMap((page) => readFileSync(join(import.meta.dirname, "../../../docs", page), "utf8").split(/^#+ /mu))
    .find((text) => text.startsWith(`${heading}\n`));
  return blocksOf(section ?? assert.fail(`no section is named ${heading}`)).map(({ text }) => text);
}
