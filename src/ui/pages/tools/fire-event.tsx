import type { JSX } from "preact";
import { TextField } from "../../parts/rows/text-field.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { userEvent, type EventFields } from "../../writers/events.ts";
import { useDraft } from "../../writes/use-draft.ts";
import { WriteDialog } from "../../writes/write-dialog.tsx";
import { text } from "./events-text.ts";

export function FireDialog(): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const draft = useDraft<EventFields>("event", { name: "", payload: "", nodeFilter: "", serviceFilter: "" });
  const event = draft.value;

  const field = (name: keyof EventFields, label: string): JSX.Element => (
    <TextField label={label} value={event[name]} onChange={(value) => draft.change({ [name]: value })} />
  );

  return (
    <WriteDialog
      writer={userEvent}
      targets={[router.address.value.datacenter]}
      input={event}
      title={words.fireTitle}
      act={words.fireAct}
      isPossible={event.name !== ""}
      success={() => words.fired(event.name)}
      draft={draft}
    >
      <p>{words.fireWhy}</p>
      {field("name", words.name)}
      {field("payload", words.payload)}
      {field("nodeFilter", words.node)}
      {field("serviceFilter", words.service)}
    </WriteDialog>
  );
}
