/** Building blocks of the Cluster page. */
import type { ComponentChildren, JSX } from "preact";
import type { HealthStatus } from "../../model/health/health.ts";
import { StatusBadge } from "../../parts/status-badge.tsx";

/** Card with one figure and a status line. */
export function Stat({
  title,
  value,
  health,
  action,
  children,
}: {
  readonly title: string;
  readonly value: ComponentChildren;
  readonly health: HealthStatus;
  readonly action?: ComponentChildren;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div class={`card tile stat is-${health}`} role="group" aria-label={title}>
      <span class="quiet">{title}</span>
      <strong>{value}</strong>
      <span class={`state state-${health}`}>{children}</span>
      {action}
    </div>
  );
}

/** A problem and its remedy, in the agent's words. */
interface Finding {
  readonly health: HealthStatus;
  readonly label?: string | undefined;
  readonly fact: string;
  readonly remedy: string;
}

export function Findings({
  findings,
  none,
}: {
  readonly findings: readonly Finding[];
  /** Shown if there are no findings. */
  readonly none: string;
}): JSX.Element {
  return (
    <ul class="card findings">
      {findings.length > 0 ? null : (
        <li>
          <StatusBadge state="passing" label={none} />
        </li>
      )}
      {findings.map(({ health, label, fact, remedy }) => (
        <li key={fact}>
          <StatusBadge state={health} label={label} />
          <div lang="en">
            <p>{fact}</p>
            <p class="quiet">{remedy}</p>
          </div>
        </li>
      ))}
    </ul>
  );
}
