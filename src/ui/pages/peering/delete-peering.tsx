/** Delete button of a peering. The confirmation counts the affected services. */
import type { JSX } from "preact";
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderCount } from "../../text/language.ts";
import { peeringDeletion } from "../../writers/peerings.ts";
import { DeleteButton } from "../../writes/delete-button.tsx";
import { peeringText } from "./peering-text.ts";
import { peeringWrite } from "./permissions.ts";

export function DeletePeering({
  peering: { ID, Name, StreamStatus },
}: {
  readonly peering: PeeringRow;
}): JSX.Element {
  const words = useText(peeringText);
  const { language } = useUi();
  const [imported, exported] = [StreamStatus.ImportedServices, StreamStatus.ExportedServices].map((names) =>
    renderCount(names.length, language.value),
  ) as [string, string];
  return (
    <DeleteButton
      writer={peeringDeletion}
      target={{ ID, Name }}
      permission={peeringWrite}
      next={{ page: "peers" }}
    >
      {words.deleteWhy(imported, exported)}
    </DeleteButton>
  );
}
