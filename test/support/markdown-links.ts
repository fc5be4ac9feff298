/** Checks the Markdown links of the manual. */
import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { headingAnchor } from "../../site/pages.ts";

/** A page's path within a root directory: the repository or the package. */
export interface LinkTarget {
  readonly folder: string;
  readonly page: string;
}

const withoutBlocks = (text: string): string => text.replace(/^ *```.*?^ *```/gmsu, "");

function textOf({ folder, page }: LinkTarget): string {
  return withoutBlocks(readFileSync(join(folder, page), "utf8"));
}

const anchorsByPath = new Map<string, ReadonlySet<string>>();

/** Returns the anchors of a page's headings. Reads each page once. */
function anchorsOf(location: LinkTarget): ReadonlySet<string> {
  const path = join(location.folder, location.page);
  const anchors =
    anchorsByPath.get(path) ??
    new Set(Array.from(textOf(location).matchAll(/^#+ (.+)$/gmu), ([, title = ""]) => headingAnchor(title)));
  anchorsByPath.set(path, anchors);
  return anchors;
}

/** Reports whether a link's file or heading is missing. Absolute URLs are not checked. */
export function isDeadLink({ folder, page }: LinkTarget, link: string): boolean {
  if (/^[a-z]+:/u.test(link)) return false;
  const [file = "", fragment] = link.split("#");
  const target = file === "" ? page : posix.join(posix.dirname(page), file);
  if (!existsSync(join(folder, target))) return true;
  return fragment !== undefined && !anchorsOf({ folder, page: target }).has(fragment);
}

/** Returns a page's dead links. */
export function deadLinks(folder: string, page: string): readonly string[] {
  const links = textOf({ folder, page }).matchAll(/\]\(([^)\s]+)\)/gu);
  return Array.from(links, ([, link = ""]) => link).filter((link) => isDeadLink({ folder, page }, link));
}
