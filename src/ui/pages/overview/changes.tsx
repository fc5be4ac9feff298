/** Recent status changes of services and nodes, and changes of keys. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { keyChanges } from "../../data/sources/key-changes.ts";
import type { Route } from "../../model/address.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import {
  latestChanges,
  withKeyChanges,
  type KeyChange,
  type StateChange,
} from "../../model/health/changes.ts";
import type { HealthIssue, Facts } from "../../model/health/health-issues.ts";
import { Age } from "../../parts/age.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { keyText, text } from "./changes-text.ts";

const shownMax = 8;

export function Changes({
  facts,
  issues,
}: {
  readonly facts: Facts;
  readonly issues: readonly HealthIssue[];
}): JSX.Element | null {
  const words = useText(text);
  const keyWords: Readonly<Record<string, string>> = useText(keyText);
  const { router } = useUi();
  const events = useLive(keyChanges).value.value ?? [];
  const changes = withKeyChanges(latestChanges(facts, issues, shownMax), events, shownMax);
  const lastVisitMs = useLastVisit();
  if (facts.services.length === 0 && changes.length === 0) return null;

  return (
    <section class="changes">
      <h2>{words.changes}</h2>
      {changes.length === 0 ? <p class="quiet">{words.noChanges}</p> : null}
      {lastVisitMs === undefined || changes.length === 0 ? null : (
        <p class="quiet">
          {(changes[0]?.atMs ?? 0) > lastVisitMs ? words.searched : words.unchanged} <Age at={lastVisitMs} />
        </p>
      )}
      <ol class="card" hidden={changes.length === 0}>
        {changes.map((change) => (
          <li
            key={`${change.kind} ${change.name}`}
            class={change.atMs > (lastVisitMs ?? Infinity) ? "is-new" : ""}
          >
            <span class="quiet">
              <Age at={change.atMs} />
            </span>
            {change.kind === "key" ? (
              <span>{keyWords[change.operation] ?? keyWords["update"]}</span>
            ) : (
              <StatusBadge state={change.health} />
            )}
            <a href={router.href(routeOf(change))}>{change.name}</a>
          </li>
        ))}
      </ol>
      <a href={router.href({ page: "activity" })}>{words.all}</a>
    </section>
  );
}

function routeOf({ kind, name }: StateChange | KeyChange): Route {
  if (kind === "key") return { page: "key", key: name };
  return kind === "node" ? { page: "node", node: name } : { page: "service", service: name };
}

const lastVisitKey = "proconsul-looked";
/** Shorter absences count as the same visit. */
const absenceMinMs = 60_000;

/** Returns the end of the previous visit; undefined on the first visit or after a short absence. */
function useLastVisit(): number | undefined {
  const [before] = useState(() => Number(localStorage.getItem(lastVisitKey) ?? Number.NaN));
  const [openedMs] = useState(() => Date.now());
  useEffect(() => {
    const note = (): void => {
      if (document.visibilityState === "visible") localStorage.setItem(lastVisitKey, String(Date.now()));
    };
    const timer = setInterval(note, absenceMinMs / 4);
    return () => {
      clearInterval(timer);
      note();
    };
  }, []);
  return openedMs - before > absenceMinMs ? before : undefined;
}
