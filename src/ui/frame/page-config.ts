/** Configuration that the agent embeds in `index.html`. */
import { assert } from "../../lib/assert.ts";
import type { UiPageConfig } from "../../domain/ui/page-config.ts";

/** Parses the configuration from the meta tag. */
export function readPageConfig(page: Document): UiPageConfig {
  const text = page.querySelector<HTMLMetaElement>('meta[name="proconsul-config"]')?.content;
  assert(text !== undefined, "the agent must embed its configuration in the page");
  return JSON.parse(text) as UiPageConfig;
}
