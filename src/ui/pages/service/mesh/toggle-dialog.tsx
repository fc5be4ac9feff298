/** Confirms the opposite of a connection's action at the click. */
import type { JSX } from "preact";
import type { Neighbour } from "../../../../client/mesh/rows.ts";
import { toRawIntention } from "../../../data/sources/intention.ts";
import { intentionKeyOf } from "../../../model/mesh/intention-key.ts";
import { intentionId, renderEndpoints, type Endpoints } from "../../../model/mesh/intentions.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { connectionAction } from "../../../writers/intentions.ts";
import { WriteDialog } from "../../../writes/write-dialog.tsx";
import { DestinationWarning } from "../../intentions/destination-warning.tsx";
import { text } from "./topology-text.ts";

export function ToggleDialog({
  ends,
  seen,
}: {
  readonly ends: Endpoints;
  readonly seen: Neighbour["Intention"];
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const action = seen.Allowed ? "deny" : "allow";
  const wanted = toRawIntention(
    { ...intentionKeyOf(ends, router.namespace), Action: action },
    router.namespace,
  );

  return (
    <WriteDialog
      writer={connectionAction}
      targets={[{ wanted, hadIntention: seen.HasExact }]}
      input={undefined}
      title={words[`${action}Title`](ends.source, ends.destination)}
      act={words[`${action}Act`]}
      isDangerous={action === "deny"}
      success={() => words.written(renderEndpoints(ends))}
    >
      <DestinationWarning destination={ends.destination} />
      <p>{words[`${action}Why`]}</p>
      {seen.HasExact ? (
        <p>
          <a href={router.href({ page: "intention", id: intentionId(ends) })}>{words.change}</a>
        </p>
      ) : null}
    </WriteDialog>
  );
}
