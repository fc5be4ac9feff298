import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { toolCache } from "../../tools/harness/tool-cache.ts";
import { digest } from "../../tools/packages/formats/entry.ts";

/** Returns a recipe's directory in the tool cache, after `create` has made it. A failure caches nothing. */
export function cachedFolder(
  name: string,
  recipe: readonly string[],
  create: (target: string) => void,
): string {
  const cached = join(toolCache, `${name}-${digest("sha256", Buffer.from(recipe.join(" "))).slice(0, 8)}`);
  if (existsSync(cached)) return cached;

  mkdirSync(toolCache, { recursive: true });
  const scratch = mkdtempSync(join(toolCache, `.${name}-`));
  try {
    const target = join(scratch, "root");
    create(target);
    renameSync(target, cached);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
  return cached;
}
