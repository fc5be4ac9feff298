/** Totals of services, instances, nodes and servers, each with a bar of its statuses. */
import type { ComponentChildren, JSX } from "preact";
import type { Route } from "../../model/address.ts";
import type { Tally, Totals } from "../../model/health/totals.ts";
import { Icon, type IconName } from "../../parts/icon.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { renderCount } from "../../text/language.ts";
import { text } from "./text.ts";
import { badgeOf, isSplit, type StatusFilter } from "../../model/health/status-filter.ts";

/** `children` are further tiles. */
export function Tiles({
  totals,
  isOld,
  children,
}: {
  readonly totals: Totals;
  /** True if the totals are only the last known ones. */
  readonly isOld: boolean;
  readonly children: ComponentChildren;
}): JSX.Element | null {
  const words = useText(text);
  // A cluster always has a server, so zeros would only mean that ACLs hide everything.
  if (totals.services.total + totals.nodes.total === 0) return null;
  return (
    <ul class="tiles" aria-label={words.totals}>
      <Tile
        isOld={isOld}
        title={words.servicesTitle}
        icon="services"
        tally={totals.services}
        list={{ page: "services" }}
      />
      <Tile isOld={isOld} title={words.instancesTitle} icon="overview" tally={totals.instances} />
      <Tile
        isOld={isOld}
        title={words.nodesTitle}
        icon="nodes"
        tally={totals.nodes}
        list={{ page: "nodes" }}
      />
      {children}
    </ul>
  );
}

const problems = ["down", "degraded", "critical", "warning", "maintenance", "drained"] as const;
const segments = [...problems, "passing", "unknown"] as const;

function Tile({
  title,
  icon,
  tally,
  isOld,
  list,
}: {
  readonly title: string;
  readonly icon: IconName;
  readonly tally: Tally;
  readonly isOld: boolean;
  /** List that the total and the counts link to. */
  readonly list?: Route;
}): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const present = (status: StatusFilter): boolean =>
    tally[status] !== undefined && !isSplit(status, (one) => one in tally);
  const found = problems.filter(present);
  const hrefOf = (status?: string): string | undefined => list && router.href(list, { status });

  return (
    <li class="card tile">
      <MaybeLink class="tile-total" href={hrefOf()}>
        <span>
          <Icon name={icon} /> {title}
        </span>{" "}
        <strong>{renderCount(tally.total, language.value)}</strong>
      </MaybeLink>
      <p>
        {isOld ? words.lastKnown : null}
        {found.map((status) => (
          <MaybeLink key={status} class={`state state-${badgeOf(status)}`} href={hrefOf(status)}>
            {renderCount(tally[status] ?? 0, language.value)} {words[status]}
          </MaybeLink>
        ))}
        {found.length === 0 && tally.total > 0 ? (
          <span class="state state-passing">{words.noneFailing}</span>
        ) : null}
      </p>
      <div class="tile-bar" aria-hidden="true">
        {segments.filter(present).map((status) => (
          <i key={status} class={`is-${badgeOf(status)}`} style={{ flexGrow: tally[status] }} />
        ))}
      </div>
    </li>
  );
}

function MaybeLink({
  href,
  ...rest
}: {
  readonly href: string | undefined;
  readonly class: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return href === undefined ? <span {...rest} /> : <a href={href} {...rest} />;
}
