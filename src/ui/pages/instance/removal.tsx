/** Confirmation dialog for deregistering instances. Explains if they would reappear, and what else they affect. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { countValues } from "../../model/count-values.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { managedMetaOf, needsAgent } from "../../model/health/removal.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";
import { LastInstanceWarning } from "../../parts/health/last-instance.tsx";
import { usePlan } from "../../parts/hooks/use-plan.ts";
import { useIsOwnDatacenter } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { abbreviate } from "../../text/abbreviate.ts";
import { instanceRemoval } from "../../writers/instances.ts";
import { WriteDialog } from "../../writes/write-dialog.tsx";
import { planRemoval } from "./removal-plan.ts";
import { text } from "./removal-text.ts";

export function Removal({
  rows,
  service,
}: {
  readonly rows: readonly InstanceRow[];
  readonly service: string;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const isOwnDatacenter = useIsOwnDatacenter();
  const [withSidecars, setWithSidecars] = useState(true);

  const instances = rows.map(({ instance }) => instance);
  const targets = usePlan((agent, signal) =>
    planRemoval(agent, { service, instances, isOwnDatacenter }, signal),
  );
  const sidecars = targets?.flatMap((target) => target.sidecars) ?? [];
  const kinds = countValues(targets?.map(({ reregistration }) => reregistration) ?? []);
  const subjectOf = (count: number): string =>
    rows.length === 1 ? (rows[0]?.id ?? "") : words.instances(count);

  return (
    <WriteDialog
      writer={instanceRemoval}
      targets={targets}
      input={{ withSidecars }}
      title={words.removeTitle(subjectOf(rows.length))}
      act={words.removeNow}
      isDangerous
      isPossible={!kinds.has("server")}
      success={({ length }) => words.removed(subjectOf(length))}
      onDone={() => router.go({ page: "service", service })}
    >
      {rows.length === 1 ? null : <p class="banner mono">{abbreviate(rows.map(({ id }) => id))}</p>}
      {targets === undefined ? <p>{words.checking}</p> : null}
      {[...kinds].map(([back, count]) => (
        <p key={back}>
          {rows.length === 1 ? null : <strong>{words.each(count)} </strong>}
          {words[back]}
        </p>
      ))}
      {targets?.some(({ isLocal, reregistration }) => !isLocal && needsAgent(reregistration)) ? (
        <p>{words.remote}</p>
      ) : null}
      {sidecars.length === 0 ? null : (
        <label class="choice">
          <input
            type="checkbox"
            checked={withSidecars}
            onChange={({ currentTarget }) => setWithSidecars(currentTarget.checked)}
          />
          {words.sidecars(abbreviate(sidecars.map(({ instance }) => instance.Service.ID)))}
        </label>
      )}
      {withSidecars ? null : (
        <p class="page-alert">
          {words.sidecarsStay} {[...kinds.keys()].some(needsAgent) ? words.nestedSidecars : null}
        </p>
      )}
      <LastInstanceWarning service={service} leaving={rows} />
      <ManagedWarning meta={managedMetaOf(rows)} />
    </WriteDialog>
  );
}
