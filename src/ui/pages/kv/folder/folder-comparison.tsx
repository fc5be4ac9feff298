/** Compares a folder with another, such as `staging/` with `production/`. The other is in the URL, as `with`. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { exactKey, kvList, type KvPair } from "../../../../client/kv/kv.ts";
import type { Source } from "../../../data/live.ts";
import { compareFolders, type KeyDifference } from "../../../model/kv/folders.ts";
import { isSecret } from "../../../../lib/text/secret-text.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { messages, plural } from "../../../text/language.ts";
import { ValueComparison } from "../edit/comparison.tsx";
import { Masked } from "../masked.tsx";

const text = messages({
  en: {
    other: "Other folder",
    compare: "Compare",
    summary: (different: number, equal: number) =>
      `${plural(different, "key differs", "keys differ")}, ${equal} equal.`,
    only: (prefix: string) => `only in ${prefix}`,
    changed: "different",
    more: (count: number) => `Show ${count} more`,
  },
  zh: {
    other: "另一个文件夹",
    compare: "比较",
    summary: (different: number, equal: number) => `${different} 个键不同，${equal} 个相同。`,
    only: (prefix: string) => `仅在 ${prefix} 中`,
    changed: "不同",
    more: (count: number) => `再显示 ${count} 个`,
  },
});

const pageRows = 50;

function pairsBelow(prefix: string): Source<readonly KvPair[]> {
  return {
    key: `pairs:${prefix}`,
    isErasable: true,
    topics: [`kv:${prefix}`],
    pollIntervalMs: 30_000,
    read: async (agent, options) => ({ value: await kvList(agent, exactKey(prefix), options), index: "0" }),
  };
}

export function FolderComparison({ prefix }: { readonly prefix: string }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const other = router.query.value.get("with") ?? "";
  const [typed, setTyped] = useState(other);

  const submit = (event: Event): void => {
    event.preventDefault();
    router.setQuery({ with: typed.endsWith("/") ? typed : `${typed}/` });
  };

  return (
    <>
      <form class="toolbar" onSubmit={submit}>
        <input
          class="wide mono"
          required
          aria-label={words.other}
          placeholder={words.other}
          value={typed}
          spellcheck={false}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
        <button type="submit">{words.compare}</button>
      </form>
      {other === "" ? null : <Differences key={other} prefixes={[prefix, other]} />}
    </>
  );
}

function Differences({ prefixes }: { readonly prefixes: readonly [string, string] }): JSX.Element {
  const words = useText(text);
  const [one, other] = [useLive(pairsBelow(prefixes[0])), useLive(pairsBelow(prefixes[1]))];
  const [limit, setLimit] = useState(pageRows);

  return (
    <Loaded live={one.value.value === undefined ? one : other}>
      {(pairs) => {
        const { differences, equalCount } = compareFolders(
          { prefix: prefixes[0], pairs: one.value.value ?? [] },
          { prefix: prefixes[1], pairs },
        );
        return (
          <>
            <p role="status">{words.summary(differences.length, equalCount)}</p>
            <ul class="key-hits">
              {differences.slice(0, limit).map((difference) => (
                <Difference key={difference.name} {...difference} prefixes={prefixes} />
              ))}
            </ul>
            {differences.length <= limit ? null : (
              <button type="button" onClick={() => setLimit(limit + pageRows)}>
                {words.more(Math.min(pageRows, differences.length - limit))}
              </button>
            )}
          </>
        );
      }}
    </Loaded>
  );
}

function Difference({
  name,
  left,
  right,
  prefixes,
}: KeyDifference & { readonly prefixes: readonly [string, string] }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const key = (left ?? right)?.Key ?? "";
  const isInBoth = left !== undefined && right !== undefined;

  return (
    <li>
      <a class="mono" href={router.href({ page: "key", key })}>
        {name || key}
      </a>
      <span class="tag after">
        {isInBoth ? words.changed : words.only(prefixes[left === undefined ? 1 : 0])}
      </span>
      {isInBoth && left.Flags !== right.Flags ? (
        <span class="tag after">{`Flags: ${left.Flags} → ${right.Flags}`}</span>
      ) : null}
      <Masked name={right !== undefined && isSecret(right.Key) ? right.Key : key}>
        <ValueComparison titles={prefixes} left={left?.Value} right={right?.Value} />
      </Masked>
    </li>
  );
}
