/** Connection details of a peering. */
import type { JSX } from "preact";
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { Age } from "../../parts/age.tsx";
import { Facts } from "../../parts/facts.tsx";
import { useText } from "../../parts/ui.ts";
import { peeringText } from "./peering-text.ts";

export function Connection({ peering }: { readonly peering: PeeringRow }): JSX.Element {
  const words = useText(peeringText);
  const { LastHeartbeat, LastReceive, LastSend } = peering.StreamStatus;
  const ageOf = (at: number | undefined): JSX.Element | undefined =>
    at === undefined ? undefined : <Age at={at} />;
  return (
    <Facts
      facts={{
        [words.addresses]: peering.PeerServerAddresses.join(", "),
        [words.serverName]: peering.PeerServerName,
        [words.lastContact]: ageOf(LastHeartbeat),
        [words.received]: ageOf(LastReceive),
        [words.sent]: ageOf(LastSend),
        [words.id]: peering.ID,
        ...peering.Meta,
      }}
    />
  );
}
