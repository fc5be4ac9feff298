/** Edit pane of an existing key. The draft survives closing until it is saved or discarded. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { useText } from "../../../parts/ui.ts";
import { Editor, useEditing } from "./editor.tsx";
import { text } from "./text.ts";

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
  const target = { key: name, ttlMs: keepsExpiry ? ("keep" as const) : undefined };

  return (
    <Editor editing={editing} target={target} onClose={onClose} takesFocus>
      {pair?.ExpiresAt === undefined ? null : (
        <label>
          <input
            type="checkbox"
            checked={keepsExpiry}
            onChange={(event) => setKeepsExpiry(event.currentTarget.checked)}
          />
          {words.keepsExpiry}
        </label>
      )}
    </Editor>
  );
}
