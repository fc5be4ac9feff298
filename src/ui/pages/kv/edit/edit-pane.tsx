/** Edit pane of an existing key. The draft survives closing until it is saved or discarded. */
import type { JSX } from "preact";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { useLastKnown } from "../../../parts/hooks/use-last-known.ts";
import { lazy } from "../../../parts/lazy.ts";
import { useText } from "../../../parts/ui.ts";
import { messages } from "../../../text/language.ts";
import { Editor, useEditing } from "./editor.tsx";
import { text } from "./text.ts";
import { readTtl, TtlField } from "./ttl-field.tsx";
import { useLostTtlMs } from "./use-conflict-text.ts";

const ownText = messages({
  en: {
    deletedUnedited: "This key was deleted. Saving creates it again.",
  },
  zh: {
    deletedUnedited: "此键已被删除。保存将重新创建它。",
  },
});

const PurgeWatch = lazy(async () => (await import("./watches.ts")).PurgeWatch);

export interface EditPaneProps {
  readonly name: string;
  /** Current entry on the agent. */
  readonly pair: KvPair | undefined;
  /** Reports if there are unsaved edits, or a file is being picked. */
  readonly onEdited: (isEdited: boolean) => void;
  readonly onClose: () => void;
}

export function EditPane({ name, pair, onEdited, onClose }: EditPaneProps): JSX.Element {
  const words = useText(text);
  const { deletedUnedited } = useText(ownText);
  const editing = useEditing({ slot: name, pair });
  // The file picker of a phone hides the tab.
  const [isPicking, setPicking] = useState(false);
  useLayoutEffect(() => onEdited(isPicking || !editing.isIdle), [isPicking, editing.isIdle]);
  const { goneAtMs } = useLastKnown(name, pair);
  const [keepsExpiry, setKeepsExpiry] = useState(true);
  const [typedTtl, setTypedTtl] = useState<string>();

  // A draft that outlives the key's TTL needs a new one, or the choice to do without.
  const lostTtlMs = useLostTtlMs(editing);
  const hasLostTtl = lostTtlMs !== undefined && !editing.isIdle;
  const remaining = useMemo(
    () => (lostTtlMs !== undefined && lostTtlMs > 0 ? `${Math.ceil(lostTtlMs / 1_000)}s` : ""),
    [editing.lostExpiryMs],
  );
  const ttl = typedTtl ?? remaining;
  const wantedTtlMs = hasLostTtl ? (readTtl(ttl) ?? "bad") : "keep";
  const ttlMs = keepsExpiry ? wantedTtlMs : undefined;

  return (
    <>
      {goneAtMs !== undefined && editing.isIdle ? (
        <p class="banner" role="status">
          {deletedUnedited}
        </p>
      ) : null}
      {editing.outdatedIndex === undefined ? null : <PurgeWatch name={name} editing={editing} />}
      <Editor
        editing={editing}
        target={ttlMs === "bad" ? undefined : { key: name, ttlMs }}
        onClose={onClose}
        onPicking={setPicking}
        takesFocus
      >
        {pair?.ExpiresAt === undefined && !hasLostTtl ? null : (
          <label>
            <input
              type="checkbox"
              checked={keepsExpiry}
              onChange={(event) => setKeepsExpiry(event.currentTarget.checked)}
            />
            {hasLostTtl ? words.renewsTtl : words.keepsExpiry}
          </label>
        )}
        {hasLostTtl && keepsExpiry ? <TtlField value={ttl} isRequired onChange={setTypedTtl} /> : null}
      </Editor>
    </>
  );
}
