/** The commands that list what the Activity page shows. */
import type { JSX } from "preact";
import { apiHref } from "../../../client/http/route.ts";
import type { ActivitySelector } from "../../../client/watch/activity.ts";
import { cliCommand, curlCommand } from "../../model/commands.ts";
import { CopyCommands } from "../../parts/copy.tsx";
import { useTarget } from "../../parts/hooks/use-target.ts";

export function ActivityCommands({
  selector,
}: {
  readonly selector: ActivitySelector & { readonly sinceMs: number };
}): JSX.Element {
  const target = useTarget();
  const { kinds = [], search = "", hidesSequenceKeys, hidesLogins, sinceMs, untilMs } = selector;
  const selectors = [...kinds.map((kind) => ["kind", kind]), ["since", new Date(sinceMs).toISOString()]];
  if (untilMs !== undefined) selectors.push(["until", new Date(untilMs).toISOString()]);

  const flags = selectors.map((pair) => `-${pair.join("=")}` as const);
  const query = new URLSearchParams(search === "" ? selectors : [...selectors, ["search", search]]);
  if (hidesSequenceKeys === true) query.set("hide-sequence-keys", "");
  if (hidesLogins === true) query.set("hide-logins", "");

  const commands = {
    curl: curlCommand(target, `${apiHref("GET /v1/activity")}?${query.toString()}`),
    CLI: cliCommand(target, "activity", search === "" ? flags : { flags, names: [search] }),
  };
  return <CopyCommands commands={commands} />;
}
