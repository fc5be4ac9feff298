/** Delete button of a peering. The confirmation counts the affected services. */
import type { JSX } from "preact";
import { deletePeering } from "../../../client/peering/peering-writes.ts";
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { DeleteButton } from "../../parts/rows/delete-button.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { renderCount } from "../../text/language.ts";
import { peeringText } from "./peering-text.ts";
import { peeringWrite } from "./permissions.ts";

export function DeletePeering({
  peering: { Name, StreamStatus },
}: {
  readonly peering: PeeringRow;
}): JSX.Element {
  const words = useText(peeringText);
  const { live, language } = useUi();
  const [imported, exported] = [StreamStatus.ImportedServices, StreamStatus.ExportedServices].map((names) =>
    renderCount(names.length, language.value),
  ) as [string, string];
  return (
    <DeleteButton
      name={Name}
      permission={peeringWrite}
      remove={() => deletePeering(live.agent, Name)}
      next={{ page: "peers" }}
    >
      {words.deleteWhy(imported, exported)}
    </DeleteButton>
  );
}
