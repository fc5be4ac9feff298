/** Not-found pane for a key, with links to create it or open the nearest folder. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { kvChildren } from "../../../../client/kv/pages.ts";
import { problemOf } from "../../../../client/http/problem.ts";
import type { AgentApi } from "../../../data/live.ts";
import { foldersTo } from "../../../model/kv/paths.ts";
import { DeletedBanner } from "../../../parts/deleted-banner.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderMoment } from "../../../text/age.ts";
import { useWithdrawn } from "../use-withdrawn.ts";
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

/** Shows `children`, the last state of a key that was deleted while open, only as long as a rule keeps its value. */
export function DeletedKey({
  pair,
  atMs,
  children,
}: {
  readonly pair: KvPair;
  readonly atMs: number;
  readonly children: ComponentChildren;
}): JSX.Element | null {
  const words = useText(text);
  const { nowMs, language } = useUi();
  const isWithdrawn = useWithdrawn(pair);
  if (isWithdrawn === undefined) return null;

  return isWithdrawn ? (
    <>
      <p class="banner" role="status">
        {words.removedAt(renderMoment(atMs, { nowMs: nowMs.value, language: language.value }))}
      </p>
      <MissingKey name={pair.Key} />
    </>
  ) : (
    <>
      <DeletedBanner atMs={atMs} />
      {children}
    </>
  );
}

/** Returns the deepest non-empty ancestor folder of a key. */
async function nearestFolder(agent: AgentApi, key: string): Promise<string> {
  for (const prefix of foldersTo(key).toReversed()) {
    const { value } = await kvChildren(agent, prefix, { limit: 1 });
    if (value.length > 0) return prefix;
  }
  return "";
}
