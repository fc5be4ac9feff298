import type { JSX } from "preact";
import { externalSourceOf } from "../../model/external-source.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { Fact } from "../../parts/head-facts.tsx";
import { useText } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({ en: { source: "Registered via" }, zh: { source: "注册来源" } });

/** Names the external systems that registered the instances, if any. */
export function SourceFact({ rows }: { readonly rows: readonly InstanceRow[] }): JSX.Element | null {
  const words = useText(text);
  const sources = new Set(rows.flatMap(({ instance }) => externalSourceOf(instance.Service.Meta) || []));
  if (sources.size === 0) return null;

  return (
    <Fact title={words.source}>
      <span>
        {[...sources].toSorted().map((source) => (
          <span key={source} class="tag tag-kind">
            {source}
          </span>
        ))}
      </span>
    </Fact>
  );
}
