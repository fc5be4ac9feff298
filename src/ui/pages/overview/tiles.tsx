/** Totals of services, instances, nodes and servers, each with a bar of its statuses. */
import type { ComponentChildren, JSX } from "preact";
import type { ClusterState } from "../../../client/operator/servers.ts";
import type { Route } from "../../model/address.ts";
import { serverRows } from "../../model/servers.ts";
import { statusFiltersOf } from "../../model/health/status-filter.ts";
import { tallyOf, type Tally, type Totals } from "../../model/health/totals.ts";
import { Icon, type IconName } from "../../parts/icon.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { renderCount } from "../../text/language.ts";
import { text } from "./text.ts";

/** `cluster` is undefined while it loads, or if the token may not read it. */
export function Tiles({
  totals,
  cluster,
}: {
  readonly totals: Totals;
  readonly cluster: ClusterState | undefined;
}): JSX.Element | null {
  const words = useText(text);
  // A cluster always has a server, so zeros would only mean that ACLs hide everything.
  if (totals.services.total + totals.nodes.total === 0) return null;
  return (
    <ul class="tiles" aria-label={words.totals}>
      <Tile title={words.servicesTitle} icon="services" tally={totals.services} list={{ page: "services" }} />
      <Tile title={words.instancesTitle} icon="overview" tally={totals.instances} />
      <Tile title={words.nodesTitle} icon="nodes" tally={totals.nodes} list={{ page: "nodes" }} />
      {cluster === undefined ? null : (
        <Tile
          title={words.servers}
          icon="datacenter"
          tally={tallyOf(serverRows(cluster).map(({ health }) => [statusFiltersOf({ health, peer: "" }), 1]))}
        />
      )}
    </ul>
  );
}

const problems = ["critical", "down", "warning", "maintenance"] as const;
const segments = ["critical", "warning", "maintenance", "passing", "unknown"] as const;

function Tile({
  title,
  icon,
  tally,
  list,
}: {
  readonly title: string;
  readonly icon: IconName;
  readonly tally: Tally;
  /** List that the total and the counts link to. */
  readonly list?: Route;
}): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const found = problems.filter((status) => tally[status] !== undefined);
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
        {found.map((status) => (
          <MaybeLink
            key={status}
            class={`state state-${status === "down" ? "critical" : status}`}
            href={hrefOf(status)}
          >
            {renderCount(tally[status] ?? 0, language.value)} {words[status]}
          </MaybeLink>
        ))}
        {found.length === 0 && tally.total > 0 ? (
          <span class="state state-passing">{words.noneFailing}</span>
        ) : null}
      </p>
      <div class="tile-bar" aria-hidden="true">
        {segments.map((status) =>
          tally[status] === undefined ? null : (
            <i key={status} class={`is-${status}`} style={{ flexGrow: tally[status] }} />
          ),
        )}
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
