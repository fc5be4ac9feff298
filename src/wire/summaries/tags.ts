import type { NodeService } from "../definitions/service.ts";

/** Returns a test for instances that have all the tags, ignoring case. Its cost grows only with an instance's tags. */
export function tagMatcher(tags: readonly string[]): (row: NodeService) => boolean {
  const wanted = new Set(tags.map((tag) => tag.toLowerCase()));
  return ({ Tags }) => {
    const found = (Tags ?? []).map((tag) => tag.toLowerCase()).filter((tag) => wanted.has(tag));
    return found.length >= wanted.size && (wanted.size <= 1 || new Set(found).size === wanted.size);
  };
}
