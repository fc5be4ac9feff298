import type { JSX } from "preact";
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { peeringStateOf, healthOfPeering } from "../../model/mesh/peers.ts";
import { Changing } from "../../parts/changing.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText } from "../../parts/ui.ts";
import { text } from "./text.ts";

/** Status badge of a peering. */
export function PeeringBadge({ peering }: { readonly peering: PeeringRow }): JSX.Element {
  const words = useText(text);
  return (
    <Changing value={peering.State}>
      <StatusBadge state={healthOfPeering(peering)} label={words[peeringStateOf(peering)]} />
    </Changing>
  );
}
