/** Explains why a peering is not active, and what to do. */
import type { JSX } from "preact";
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { peeringStateOf } from "../../model/mesh/peers.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { peeringText } from "./peering-text.ts";

/** Renders nothing for an active peering. */
export function Reason({ peering }: { readonly peering: PeeringRow }): JSX.Element | null {
  const words = useText(peeringText);
  const { router } = useUi();
  const state = peeringStateOf(peering);
  if (state === "ACTIVE" || state === "UNDEFINED") return null;
  const isTried = state === "FAILING" || state === "ESTABLISHING";
  // The dialing side needs a new token from the peer; the accepting side generates one.
  const hasUsed = peering.PeerServerAddresses.length > 0;
  return (
    <div class="reasons">
      <p>{words[`why${state}`]}</p>
      {peering.StreamStatus.LastError === "" ? null : (
        <code class="output">{peering.StreamStatus.LastError}</code>
      )}
      {isTried ? <Unreachable addresses={peering.PeerServerAddresses} /> : null}
      {isTried || state === "DELETING" ? null : (
        <a
          href={router.href(
            { page: "peers" },
            { add: hasUsed ? "link" : "token", name: peering.Name, renew: peering.ID },
          )}
        >
          {hasUsed ? words.useNew : words.makeNew}
        </a>
      )}
    </div>
  );
}

/** Connectivity advice. Only the dialing side has addresses. */
function Unreachable({ addresses }: { readonly addresses: readonly string[] }): JSX.Element {
  const words = useText(peeringText);
  if (addresses.length === 0) return <p class="advice">{words.checkThere}</p>;
  return (
    <>
      <p class="advice">{words.checkHere}</p>
      <p>
        {addresses.map((address) => (
          <code key={address} class="tag">
            {address}
          </code>
        ))}
      </p>
    </>
  );
}
