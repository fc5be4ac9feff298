/** Registration details of an instance. */
import type { JSX } from "preact";
import { otherServiceMembers, type Instance } from "../../../client/catalog/rows.ts";
import { aiSettingsOf } from "../../model/service-traits.ts";
import { Facts } from "../../parts/facts.tsx";
import { useText } from "../../parts/ui.ts";
import { text } from "./text.ts";

/** Shows the metadata first, since users come here for it. */
export function Metadata({ instance: { Service, Node } }: { readonly instance: Instance }): JSX.Element {
  const words = useText(text);
  const meta = Object.entries(Service.Meta).toSorted(([one], [other]) => (one < other ? -1 : 1));
  const addresses = Object.entries(Service.TaggedAddresses).map(([tag, { Address, Port }]) => [
    words.taggedAddress(tag),
    `${Address}:${Port}`,
  ]);
  const { Ports: _shownAbove, AI: ai, ...others } = otherServiceMembers(Service);

  return (
    <div class="sections">
      <section>
        <h2>{words.meta}</h2>
        <Facts facts={Object.fromEntries(meta)} empty={words.noMetadata} />
      </section>
      {ai === undefined ? null : (
        <section>
          <h2>{words.ai}</h2>
          <Facts facts={aiSettingsOf(Service)} />
        </section>
      )}
      <section>
        <h2>{words.facts}</h2>
        <Facts
          facts={{
            [words.weights]: words.weightsAre(Service.Weights.Passing, Service.Weights.Warning),
            [words.kind]: Service.Kind,
            ...Object.fromEntries(addresses),
            ...others,
            [words.nodeId]: Node.ID,
            [words.created]: Service.CreateIndex,
            [words.modified]: Service.ModifyIndex,
          }}
        />
      </section>
    </div>
  );
}
