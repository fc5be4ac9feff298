/** Dialog that copies, moves, renames or duplicates keys and folders. */
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { kvGetMany } from "../../../../client/kv/changes.ts";
import { duplicateOf, parentOf, pathOf, routeOf, typedPath } from "../../../model/kv/paths.ts";
import { outermost, cursorOf, planTransfer, type PlannedStep } from "../../../model/kv/plans.ts";
import { useProblemText } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { renderCount } from "../../../text/language.ts";
import { usePlan } from "../use-plan.ts";
import { Batch } from "./batch.tsx";
import { Checkbox } from "./checkbox.tsx";
import { Extent, gather } from "./gather.tsx";
import { text } from "./text.ts";

/** Rename is a move, and duplicate a copy, that starts from the item's own name. */
export type TransferAction = "copy" | "move" | "rename" | "duplicate";

/** Skips existing keys unless the user chooses to overwrite them. */
export function TransferDialog({
  paths,
  act,
}: {
  readonly paths: readonly string[];
  readonly act: TransferAction;
}): JSX.Element {
  const words = useText(text);
  const { notices, language, router } = useUi();
  const gathered = usePlan(paths, gather);
  const { found, filtered = [] } = gathered.value ?? {};
  const isMove = act === "move" || act === "rename";
  const [first = "", ...others] = outermost(paths);
  const isAlone = others.length === 0;
  const [typed, setTyped] = useState(
    act === "duplicate" ? duplicateOf(first) : isAlone ? first : parentOf(first),
  );
  const [replaces, setReplaces] = useState(false);

  const transfers = useMemo(
    () =>
      found
        ?.map(({ pair, chosen: from }) => ({
          pair,
          to: cursorOf(typedPath(typed, first), { chosen: from, key: pair.Key, isAlone }),
        }))
        .filter(({ pair, to }) => pair.Key !== to && to !== ""),
    [found, typed],
  );
  const present = usePresent(transfers?.map(({ to }) => to));
  const plan = (overwrites: boolean): readonly PlannedStep[] | undefined =>
    transfers && present && planTransfer(transfers, { isMove, present, replaces: overwrites });
  const steps = plan(replaces);
  const takenCount = plan(true)?.filter(([{ expects }]) => expects !== 0).length ?? 0;

  return (
    <Batch
      title={words[`${act}Title`]}
      act={words[act]}
      batches={steps && [{ steps }]}
      needsReview={takenCount > 0 || filtered.length > 0}
      onDone={(done) => {
        if (done.length === 0) return;
        const count = renderCount(done.length, language.value);
        notices.notify(isMove ? words.manyMoved(count, done.length) : words.manyCopied(count, done.length));
        // Follows the open key or folder to its new place.
        if (isAlone && act !== "copy" && pathOf(router.address.peek().route) === first) {
          router.go(routeOf(cursorOf(typedPath(typed, first), { chosen: first, key: first, isAlone })));
        }
      }}
    >
      <Destination
        label={act === "copy" || act === "move" ? words.to : words.newName}
        value={typed}
        onChange={setTyped}
      />
      <p class="quiet destination">
        {transfers?.length === 0 ? words.sameTarget : `→ ${transfers?.[0]?.to ?? ""}`}
      </p>
      <Extent {...gathered} />
      {takenCount === 0 ? null : (
        <Checkbox label={words.replace(takenCount)} checked={replaces} onChange={setReplaces} />
      )}
    </Batch>
  );
}

/** Path field. It opens with the name selected, without its folder and extension. */
function Destination({
  label,
  value,
  onChange,
}: {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
}): JSX.Element {
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    field.current?.setSelectionRange(parentOf(value).length, value.search(/(?<=[^/])\.\w+$|\/$|$/u));
  }, []);

  return (
    <label class="new-name">
      {label}
      <input
        ref={field}
        class="mono"
        value={value}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    </label>
  );
}

/** Debounce delay. */
const debounceMs = 300;

/** Loads the existing keys at the destinations; `undefined` while loading. */
function usePresent(keys: readonly string[] | undefined): ReadonlyMap<string, KvPair> | undefined {
  const { live, notices } = useUi();
  const problemText = useProblemText();
  const [present, setPresent] = useState<{
    readonly names: string | undefined;
    readonly found: ReadonlyMap<string, KvPair>;
  }>();
  const names = keys?.join("\u0000");

  useEffect(() => {
    if (keys === undefined) return;
    let isWanted = true;
    const timer = setTimeout(() => {
      kvGetMany(live.agent, keys).then(
        (found) => {
          if (isWanted) setPresent({ names, found });
        },
        (error: unknown) => notices.fail(problemText(error)),
      );
    }, debounceMs);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [names]);

  return present?.names === names ? present?.found : undefined;
}
