/**
 * Pointers that end a section of a generated reference: `notes/REFERENCE/SECTION.md`.
 *
 * Explanations belong on the guide page of their subject.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns the notes of the section with this title, as no or one block of Markdown. */
export function notesOf(reference: "cli" | "configuration" | "http-api", title: string): string[] {
  const name = title.toLowerCase().replaceAll(/\W+/gu, "-");
  const path = join(import.meta.dirname, "notes", reference, `${name}.md`);
  return existsSync(path) ? [readFileSync(path, "utf8")] : [];
}
