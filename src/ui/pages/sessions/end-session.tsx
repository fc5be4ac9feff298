import type { JSX } from "preact";
import type { Session } from "../../../client/sessions/session-list.ts";
import { useText } from "../../parts/ui.ts";
import { sessionEnd } from "../../writers/sessions.ts";
import { WriteDialog } from "../../writes/write-dialog.tsx";
import { text } from "./text.ts";

export function EndSession({
  session,
  keyCount,
}: {
  readonly session: Session;
  readonly keyCount: number;
}): JSX.Element {
  const words = useText(text);
  const extent = session.Behavior === "delete" ? words.endDelete(keyCount) : words.endRelease(keyCount);

  return (
    <WriteDialog
      writer={sessionEnd}
      targets={[session]}
      input={undefined}
      title={words.endTitle}
      act={words.endAct}
      isDangerous
      success={() => words.ended}
    >
      <p>
        <code>{session.Name || session.ID}</code>
      </p>
      <p>{keyCount === 0 ? words.endNone : extent}</p>
    </WriteDialog>
  );
}
