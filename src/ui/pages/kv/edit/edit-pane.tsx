/** Edit pane of an existing key. The draft survives closing until it is saved or discarded. */
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { useText } from "../../../parts/ui.ts";
import { Editor, useEditing } from "./editor.tsx";
import { text } from "./text.ts";
import { readTtl, TtlField } from "./ttl-field.tsx";
import { useLostTtlMs } from "./use-conflict-text.ts";

export interface EditPaneProps {
  readonly name: string;
  /** Current entry on the agent. */
  readonly pair: KvPair | undefined;
  readonly onClose: () => void;
}

export function EditPane({ name, pair, onClose }: EditPaneProps): JSX.Element {
  const words = useText(text);
  const editing = useEditing(name, pair);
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
    <Editor
      editing={editing}
      target={ttlMs === "bad" ? undefined : { key: name, ttlMs }}
      onClose={onClose}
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
  );
}
