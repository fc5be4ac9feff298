/** One row per health issue: subject, reason, advice and duration. */
import { Fragment, type ComponentChildren, type JSX } from "preact";
import { mergeFaults } from "../../model/health/faults.ts";
import { groupIssues, isDown, type HealthIssue } from "../../model/health/health-issues.ts";
import { Since } from "../../parts/age.tsx";
import { FaultList } from "../../parts/faults.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { renderShare } from "../../text/counts.ts";
import { text } from "./text.ts";
import { useStrips } from "../../parts/hooks/use-strips.ts";

/** In a large outage, the virtualized service list is the better view. */
const rowsMax = 50;
const namesMax = 12;

/** Renders nothing if there are no issues. */
export function IssueList({ issues }: { readonly issues: readonly HealthIssue[] }): JSX.Element | null {
  const words = useText(text);
  const { router } = useUi();
  if (issues.length === 0) return null;

  const entries = groupIssues(issues);
  const hiddenCount = entries.slice(rowsMax).reduce((sum, members) => sum + members.length, 0);
  return (
    <section class="issue-list" aria-labelledby="issues">
      <h2 id="issues">{words.issues}</h2>
      <ul class="card">
        {entries
          .slice(0, rowsMax)
          .map(([issue, ...others]) =>
            others.length === 0 ? (
              <Row key={`${issue.kind} ${issue.name}`} issue={issue} />
            ) : (
              <Shared key={`shared ${issue.faults[0]?.key}`} issues={[issue, ...others]} />
            ),
          )}
      </ul>
      {hiddenCount > 0 ? (
        <p>
          <a href={router.href({ page: "services" })}>{words.more(hiddenCount)}</a>
        </p>
      ) : null}
    </section>
  );
}

/** Row for services that share a failure reason. */
function Shared({ issues }: { readonly issues: readonly HealthIssue[] }): JSX.Element {
  const words = useText(text);
  const health = issues[0]?.health ?? "unknown";
  const faults = mergeFaults(issues.flatMap((issue) => issue.faults));
  // Search terms cannot contain quotes, so only the text before the first one is used.
  const [excerpt = ""] = (faults[0]?.gist ?? "").split('"');

  return (
    <li class={`issue issue-${health}`}>
      <div class="issue-subject">
        <strong>{words.services(issues.length)}</strong>
        <StatusBadge state={health} />
      </div>
      <div class="issue-reason">
        <FaultList faults={faults} limit={1} />
        <p class="issue-names">
          <Names
            names={issues.map(({ name }) => name)}
            search={excerpt === "" ? "" : `output:"${excerpt.trim()}"`}
          />
        </p>
      </div>
      <Onset sinceMs={faults[0]?.sinceMs} />
    </li>
  );
}

/** Links to the first few services. */
function Names({
  names,
  search,
}: {
  readonly names: readonly string[];
  /** Search that matches all of them in the service list. */
  readonly search: string;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();

  return (
    <>
      {names.slice(0, namesMax).map((service, index) => (
        <Fragment key={service}>
          {index === 0 ? "" : ", "}
          <a href={router.href({ page: "service", service })}>{service}</a>
        </Fragment>
      ))}
      {names.length > namesMax ? (
        <>
          {" "}
          <a href={router.href({ page: "services" }, { q: search })}>
            {words.others(names.length - namesMax)}
          </a>
        </>
      ) : null}
    </>
  );
}

function Row({ issue }: { readonly issue: HealthIssue }): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const { kind, name, health, count, total, faults, sinceMs, lost, affected, isServer } = issue;
  const isNode = kind === "node";
  const strips = useStrips(isNode ? "nodes" : "services");

  const isDegraded = !isNode && health === "critical";
  const stripe =
    isDown(issue) || (isServer && health === "unreachable") ? "critical" : isDegraded ? "warning" : health;
  const kindName = isServer ? words.server : words.node;

  return (
    <li class={`issue issue-${stripe}`}>
      <div class="issue-subject">
        <a
          class="row-link"
          href={router.href(isNode ? { page: "node", node: name } : { page: "service", service: name })}
        >
          {name}
        </a>
        <StatusBadge
          state={health}
          {...(isNode ? {} : { label: renderShare({ count, total, health }, language.value) })}
        />
        {isNode ? (
          <span class="quiet">
            {kindName}
            {total === 0 ? "" : ` · ${words.instancesOn(total)}`}
          </span>
        ) : null}
      </div>
      <div class="issue-reason">
        <FaultList faults={faults} limit={2} />
        {strips?.flapping(name)}
        {lost.length === 0 ? null : (
          <p class="lost">
            {words.lost} <Names names={lost} search={`node:${name}`} />
          </p>
        )}
        {affected.length === 0 ? null : (
          <p class="issue-names quiet">
            {words.affected} <Names names={affected} search={`node:${name}`} />
          </p>
        )}
      </div>
      <Onset sinceMs={sinceMs}>{strips?.strip(name)}</Onset>
    </li>
  );
}

/** Shows the duration of an issue, and links to the changes that preceded it. */
function Onset({
  sinceMs,
  children,
}: {
  readonly sinceMs: number | undefined;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  return (
    <div class="issue-since">
      {children} <Since at={sinceMs} />
      {sinceMs === undefined ? null : (
        <a href={router.href({ page: "activity" }, { to: String(sinceMs + 1000) })}>{words.cause}</a>
      )}
    </div>
  );
}
