/** One event: time, change, subject, details and author. */
import type { ComponentChildren, JSX } from "preact";
import type { ActivityEvent } from "../../../client/watch/activity.ts";
import { categoryOf, idOf } from "../../model/activity/events.ts";
import type { Route } from "../../model/address.ts";
import { Icon } from "../../parts/icon.tsx";
import { lazy } from "../../parts/lazy.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { looks } from "./looks.ts";
import { eventText, text } from "./text.ts";

const EventEnd = lazy(async () => (await import("../overrides/terms.tsx")).EventEnd);
const Grants = lazy(async () => (await import("./grants.tsx")).Grants);
const KeyDifference = lazy(async () => (await import("./key-difference.tsx")).KeyDifference);

/** The open difference is in the URL, as `open`. */
export function EventRow({
  event,
  clock,
  children,
}: {
  readonly event: ActivityEvent;
  readonly clock: Intl.DateTimeFormat;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const names: Readonly<Record<string, string>> = useText(eventText);
  const { router } = useUi();

  const { Time = 0, Kind, Name, Operation, Output, Author, AccessorID, ACLKind } = event;
  const category = categoryOf(event);
  const name = `${ACLKind || Kind} ${Kind === "health" ? category : Operation}`;
  const isOpen = Kind === "key" && router.query.value.get("open") === idOf(event);
  const exactTime = new Date(Time).toISOString();

  return (
    <li class={`event event-${category} hue-${looks[category].hue}`}>
      <time class="quiet" dateTime={exactTime} title={exactTime}>
        {clock.format(Time)}
      </time>
      <span class="event-name">
        <Icon name={looks[category].icon} />
        {names[name] ?? names[Operation] ?? name}
      </span>
      <Subject event={event} />
      {Output === "" || category === "passing" ? null : (
        <p class="event-output" title={`${Name}: ${Output}`}>
          {Output}
        </p>
      )}
      {Kind === "acl" ? <Grants event={event} /> : null}
      <div class="event-tools">
        {children}
        {Kind === "key" ? (
          <button
            type="button"
            class="quiet-button"
            aria-expanded={isOpen}
            onClick={() => router.setQuery({ open: isOpen ? "" : idOf(event) })}
          >
            {words.difference}
          </button>
        ) : null}
        {category === "critical" ? (
          <a class="quiet-button" href={router.href({ page: "activity" }, { to: String(Time + 1) })}>
            {words.before}
          </a>
        ) : null}
        {AccessorID === "" && Author === "" ? null : (
          <span class="event-author" title={`${Author} ${AccessorID}`}>
            {words.by(Author || AccessorID.slice(0, 8))}
          </span>
        )}
      </div>
      {isOpen ? <KeyDifference event={event} /> : null}
    </li>
  );
}

function Subject({ event }: { readonly event: ActivityEvent }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { Kind, Operation, Name, Node, ServiceName, ServiceID, ConfigKind, ACLKind, ID, Fields } = event;
  // Tokens may share a name, and a deleted one has no page.
  const accessor = ACLKind === "token" && Name !== "" ? ID : "";
  const detail =
    ServiceID === "" ? (Kind === "health" ? Name : ConfigKind || accessor) : words.on(ServiceID, Node);
  return (
    <div class="event-subject">
      <a class="row-link" href={router.href(routeOf(event))}>
        {ServiceName || Node || Name || ID}
      </a>{" "}
      <span class="quiet">{detail}</span>{" "}
      {Operation === "drain" || Operation === "weight" ? <EventEnd event={event} /> : null}
      {Fields.map((field) => (
        <span key={field} class="tag">
          {field}
        </span>
      ))}
    </div>
  );
}

const aclTabs: Readonly<Record<string, string>> = { token: "tokens", policy: "policies", role: "roles" };

function routeOf({ Kind, Name, Node, ServiceName, ConfigKind, ACLKind, ID }: ActivityEvent): Route {
  if (ACLKind === "namespace") return { page: "namespaces" };
  if (Kind === "acl") {
    // A binding rule is shown with its auth method, whose name it has.
    const tab = aclTabs[ACLKind];
    return tab === undefined
      ? { page: "accessItem", tab: "auth-methods", id: Name }
      : { page: "accessItem", tab, id: ID };
  }
  if (Kind === "key") return { page: "key", key: Name };
  if (Kind === "config") return { page: "configEntry", kind: ConfigKind, name: Name };
  if (Kind === "leader") return { page: "cluster" };
  return ServiceName === "" ? { page: "node", node: Node } : { page: "service", service: ServiceName };
}
