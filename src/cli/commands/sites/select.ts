import type { SiteDefinition } from "../../../client/sites/sites-file.ts";
import { ownValue } from "../../../lib/own-value.ts";
import { suggestWord } from "../../../lib/text/near-word.ts";
import { CommandFailure } from "../../command.ts";
import type { SitesFlagValues } from "./flags.ts";

/**
 * Applies `-site` and `-label`. Throws `CommandFailure` for a name or label that no site has, since a typing error
 * would silently leave sites out.
 */
export function selectSites(
  sites: readonly SiteDefinition[],
  flags: Pick<SitesFlagValues, "site" | "label">,
): readonly SiteDefinition[] {
  const names = flags.site.flatMap((list) => list.split(",")).map((name) => name.trim());
  const knownNames = sites.map(({ name }) => name);
  for (const name of names) assertKnown(name, knownNames, "No site has the name");

  const knownLabels = sites.flatMap(({ labels }) => Object.entries(labels).map((pair) => pair.join("=")));
  const keys = flags.label.map((label) => {
    if (!label.includes("=")) {
      throw new CommandFailure(`Invalid -label ${JSON.stringify(label)}: use KEY=VALUE`);
    }
    assertKnown(label, knownLabels, "No site has the label");
    return label.slice(0, label.indexOf("="));
  });

  const selected = sites.filter(({ name, labels }) => {
    const matches = (key: string): boolean => {
      const value = ownValue(labels, key);
      return value !== undefined && flags.label.includes(`${key}=${value}`);
    };
    return (names.length === 0 || names.includes(name)) && keys.every(matches);
  });
  if (selected.length === 0) throw new CommandFailure("No site matches all of -site and -label");
  return selected;
}

function assertKnown(given: string, known: readonly string[], problem: string): void {
  if (known.includes(given)) return;
  const meant = suggestWord(given, new Set(known));
  const advice = meant === undefined ? "" : `; did you mean ${JSON.stringify(meant)}?`;
  throw new CommandFailure(`${problem} ${JSON.stringify(given)}${advice}`);
}
