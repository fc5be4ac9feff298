/** Lists the drains and weights of a service, an instance or a node, even if it is not registered. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Instance } from "../../../client/catalog/rows.ts";
import type { Override } from "../../../client/overrides/overrides.ts";
import type { Live } from "../../data/live.ts";
import { overridesOf } from "../../data/sources/overrides.ts";
import type { Route } from "../../model/address.ts";
import {
  entriesOf,
  nodeSubject,
  proxiedBy,
  recordsOf,
  subjectKey,
  subjectOf,
  type Entry,
  type Subject,
} from "../../model/overrides.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { usePageStyle } from "../../parts/page-style.ts";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/overrides.css" with { type: "text" };
import { ActionButton } from "./buttons.tsx";
import { Terms, useSubjectName } from "./terms.tsx";
import { text } from "./text.ts";

const entryCounts = { first: 3, more: 50 } as const;

export function NodeOverrides({ node }: { readonly node: string }): JSX.Element {
  const live = useLive(overridesOf({ node }));
  return <OverrideList live={live} records={live.value.value ?? []} />;
}

/** Includes those of its node and, for a sidecar, of its instance. */
export function InstanceOverrides({
  subject,
  instance,
}: {
  readonly subject: Subject;
  readonly instance: Instance | undefined;
}): JSX.Element {
  const live = useLive(overridesOf({ node: subject.Node }));
  const subjects = instance === undefined ? [subject] : [subjectOf(instance), proxiedBy(instance)];
  const records = recordsOf(live.value.value ?? [], [...subjects, nodeSubject(subject.Node)]);
  return <OverrideList live={live} records={records} />;
}

/** Includes those that sidecars inherit from their instances. */
export function ServiceOverrides({
  service,
  instances = [],
}: {
  readonly service: string;
  readonly instances: readonly Instance[] | undefined;
}): JSX.Element {
  const proxied = instances.flatMap((instance) => proxiedBy(instance) ?? []);
  const live = useLive(overridesOf({ service }));
  const destination = useLive(overridesOf({ service: proxied[0]?.ServiceName ?? service }));
  const inherited = recordsOf(destination.value.value ?? [], proxied);
  return <OverrideList live={live} records={[...new Set([...(live.value.value ?? []), ...inherited])]} />;
}

function OverrideList({
  live,
  records,
}: {
  readonly live: Live<unknown>;
  readonly records: readonly Override[];
}): JSX.Element | null {
  usePageStyle(style);
  const words = useText(text);
  const [limit, setLimit] = useState<number>(entryCounts.first);
  const entries = entriesOf(records);
  if (entries.length === 0) return null;

  return (
    <section class="card overrides" aria-label={words.title}>
      <h2>{words.title}</h2>
      {live.freshness.value.problem === undefined ? null : <p class="quiet">{words.stale}</p>}
      <ul>
        {entries.slice(0, limit).map((entry) => (
          <Row key={entry.kind + subjectKey(entry.record)} entry={entry} />
        ))}
      </ul>
      {entries.length > limit ? (
        <button type="button" class="quiet-button" onClick={() => setLimit(limit + entryCounts.more)}>
          {words.more(entries.length - limit)}
        </button>
      ) : null}
    </section>
  );
}

/** The next poll removes the button that has the focus. */
function focusTitle(): void {
  document.querySelector<HTMLElement>("main h1")?.focus({ preventScroll: true });
}

function routeOf({ Node: node, ServiceID: id, ServiceName: service }: Subject): Route {
  return id === "" ? { page: "node", node } : { page: "instance", service, node, id };
}

function Row({ entry }: { readonly entry: Entry }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { record, kind, setting } = entry;
  const name = useSubjectName(record);
  return (
    <li>
      <strong>{kind === "Drain" ? words.drained : words.weighted(setting.Value)}</strong>
      <div>
        <a href={router.href(routeOf(record))}>{name}</a>
        <Terms entry={entry} />
      </div>
      <ActionButton action={{ verb: "end", kind, subject: record, seen: [record] }} onEnded={focusTitle} />
    </li>
  );
}
