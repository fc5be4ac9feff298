/** Not-found pane for a key, with links to create it or open the nearest folder. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { kvChildren } from "../../../../client/kv/pages.ts";
import { problemOf } from "../../../../client/http/problem.ts";
import type { AgentApi } from "../../../data/live.ts";
import { versionsOf } from "../../../data/sources/key-history.ts";
import { foldersTo } from "../../../model/kv/paths.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { text } from "./text.ts";

export function MissingKey({ name }: { readonly name: string }): JSX.Element {
  const words = useText(text);
  const { live, router } = useUi();
  const [folder, setFolder] = useState("");

  useEffect(() => {
    let isWanted = true;
    const find = async (): Promise<void> => {
      const found = await nearestFolder(live.agent, name);
      if (isWanted) setFolder(found);
    };
    find().catch((error: unknown) => {
      // On a request error, the link falls back to the root.
      if (problemOf(error) === undefined) throw error;
    });
    return () => void (isWanted = false);
  }, [live, name]);

  return (
    <div class="panel">
      <p>
        {words.noKey} <code>{name}</code>
      </p>
      <p>
        <a href={router.href({ page: "newKey", prefix: name.startsWith("/") ? "/" : "" }, { key: name })}>
          {words.createKey}
        </a>
        {" · "}
        <a href={router.href({ page: "folder", prefix: folder })}>
          {words.goTo(folder === "" ? words.keys : folder)}
        </a>
      </p>
    </div>
  );
}

/** Calls `onPurged` once the history has no trace of a deleted key. */
export function PurgeWatch({
  name,
  onPurged,
}: {
  readonly name: string;
  readonly onPurged: () => void;
}): null {
  const history = useLive(versionsOf(name)).value.value;
  const isPurged = history?.found.length === 0 && history.recording !== "unsupported";
  useEffect(() => {
    if (isPurged) onPurged();
  }, [isPurged]);
  return null;
}

/** Returns the deepest non-empty ancestor folder of a key. */
async function nearestFolder(agent: AgentApi, key: string): Promise<string> {
  for (const prefix of foldersTo(key).toReversed()) {
    const { value } = await kvChildren(agent, prefix, { limit: 1 });
    if (value.length > 0) return prefix;
  }
  return "";
}
