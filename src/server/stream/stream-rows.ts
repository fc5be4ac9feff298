/** Renders stream events in the HTTP API's format and filters them by ACLs. */
import type { Authorizer } from "../../acl/authorizer.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { TopicEvent, TopicRow } from "../../state/events/change-events.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { quoteJson } from "../../wire/schema/json-text.ts";
import { byteStr } from "../../wire/schema/scalars.ts";
import { Node, TimedCheckServiceNode, TimedHealthCheck } from "../../wire/structs/catalog.ts";
import { entryCodec } from "../../wire/structs/config/entry.ts";
import { HealthTransition } from "../../wire/structs/health-history.ts";
import { DirEntry, KeyState } from "../../wire/kv/structs.ts";
import { NodeState } from "../../wire/structs/node-state.ts";
import { ServiceState } from "../../wire/structs/service-summary.ts";
import { Session } from "../../wire/sessions/structs.ts";
import type { StreamEvent } from "../../wire/structs/stream.ts";
import { withLists, withTags } from "../../wire/summaries/lists.ts";
import { summarizeNode } from "../../wire/summaries/nodes.ts";
import { serviceState } from "../../wire/summaries/services.ts";
import { mayRead } from "../mesh/config/entry-authorization.ts";
import { AclFilter } from "../acl-filter.ts";
import { mayReadInstance, mayReadTransition, visibleNode } from "../catalog/visible-rows.ts";
import { ActivityEvent } from "../../wire/structs/activity/reads.ts";
import { mayReadActivity, withVisibleAuthor } from "../activity/visibility.ts";
import { SharedWork } from "../../lib/async/shared-work.ts";
import {
  afterWork,
  asSliced,
  isSliced,
  type MaybeSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";

interface About {
  /** The topic as its subscriber wrote it. */
  readonly text: ByteString;
  readonly isSnapshot: boolean;
}

/** A topic event that is rendered once, when the first caller may read it. */
export class SharedEvent {
  readonly #source: TopicEvent;
  readonly #about: About;
  #snapshotEvent: StreamEvent | undefined;
  /** Present while a long summary is being rendered, which concurrent callers share. */
  #rendering: SharedWork<StreamEvent> | undefined;

  constructor(source: TopicEvent, about: About) {
    this.#source = source;
    this.#about = about;
  }

  get index(): number {
    return this.#source.index;
  }

  get renderedUnits(): number {
    return this.#snapshotEvent?.Data.length ?? 0;
  }

  /** Returns the filtered event, or `undefined` if the caller may read none of it. */
  seenBy(authorizer: Authorizer): MaybeSliced<StreamEvent | undefined> {
    const { changed } = this.#source;
    // Locks have no prefix to authorize, so each key must be listable.
    if (this.#about.text === "locks" && !authorizer.may("key:list", changed.key)) return undefined;
    const visible = authorizer.isUnlimited ? changed : visibleRow(authorizer, changed);
    return isSliced(visible) ? this.#renderAfter(visible) : this.#render(visible);
  }

  *#renderAfter(visible: SlicedWork<TopicRow | undefined>): SlicedWork<StreamEvent | undefined> {
    return yield* asSliced(this.#render(yield* visible));
  }

  #render(visible: TopicRow | undefined): MaybeSliced<StreamEvent | undefined> {
    const { index, changed } = this.#source;
    if (visible === changed) return this.#snapshotEvent ?? this.#renderWhole();
    // Snapshots omit deleted rows.
    if (visible === undefined || (this.#about.isSnapshot && visible.row === undefined)) return undefined;
    return render({ index, changed: visible }, this.#about);
  }

  #renderWhole(): MaybeSliced<StreamEvent> {
    if (this.#rendering !== undefined) return this.#rendering.join();
    const rendered = afterWork(render(this.#source, this.#about), (event: StreamEvent) => {
      this.#rendering = undefined;
      this.#snapshotEvent = event;
      return event;
    });
    if (!isSliced(rendered)) return rendered;
    this.#rendering = new SharedWork(rendered);
    return this.#rendering.join();
  }

  /** Reports whether `event` is the unfiltered rendering. */
  isSnapshotEvent(event: StreamEvent | undefined): boolean {
    return event !== undefined && event === this.#snapshotEvent;
  }
}

function render(source: TopicEvent, about: About): MaybeSliced<StreamEvent> {
  return afterWork(rowJson(source.changed), (row: string | undefined) => eventOf(source, about, row));
}

function eventOf(
  { index, changed }: TopicEvent,
  { text, isSnapshot }: About,
  row: string | undefined,
): StreamEvent {
  const Op = changed.row === undefined ? "delete" : "put";
  const parts = [
    `"op":"${Op}"`,
    `"topic":${byteStr.json(text)}`,
    `"index":${index}`,
    `"snapshot":${isSnapshot}`,
    `"kind":"${changed.kind}"`,
    `"key":${isKey(changed) ? byteStr.json(changed.key as ByteString) : quoteJson(changed.key)}`,
  ];
  if ("node" in changed) parts.push(`"node":${quoteJson(changed.node)}`);
  if (row !== undefined) parts.push(`"row":${row}`);
  return { Index: index, Op, Data: `{${parts.join(",")}}` };
}

/** KV keys are byte strings; all other names are Unicode strings. */
function isKey({ kind }: TopicRow): boolean {
  return kind === "key" || kind === "key-state";
}

/** Renders the row as the HTTP API does. */
function rowJson(changed: TopicRow): MaybeSliced<string | undefined> {
  if (changed.row === undefined) return undefined;
  switch (changed.kind) {
    case "key":
      return DirEntry.json(changed.row);
    case "key-state":
      return KeyState.json(changed.row);
    case "session":
      return Session.json(changed.row);
    case "node":
      return Node.json(changed.row);
    case "service":
      return NodeService.json(changed.row);
    case "instance":
      return TimedCheckServiceNode.json(withLists(changed.row));
    case "check":
      return TimedHealthCheck.json(withTags(changed.row));
    case "transition":
      return HealthTransition.json(changed.row);
    case "activity":
      return ActivityEvent.json(changed.row);
    case "service-state":
      return afterWork(serviceState(changed.key, changed.row), (state: ServiceState) =>
        ServiceState.json(state),
      );
    case "node-state":
      return afterWork(summarizeNode(changed.row), (state: NodeState) => NodeState.json(state));
    case "config-entry": {
      const entry = changed.row.entry;
      return entry && entryCodec(entry.Kind).json(entry);
    }
  }
}

/** Filters a row by ACLs. Returns the same object, a reduced copy or `undefined`. */
function visibleRow(authorizer: Authorizer, changed: TopicRow): MaybeSliced<TopicRow | undefined> {
  switch (changed.kind) {
    case "key":
      return authorizer.may("key:read", changed.key) ? changed : undefined;
    case "key-state":
      return authorizer.may("key:read", changed.changedKey) ? changed : undefined;
    case "session":
      return authorizer.may("session:read", changed.node) ? changed : undefined;
    case "node":
      return authorizer.may("node:read", changed.node) ? changed : undefined;
    case "service":
    case "instance":
      return authorizer.may("node:read", changed.node) && authorizer.may("service:read", changed.service)
        ? changed
        : undefined;
    case "check": {
      const isOfNode = changed.service === "";
      const isReadable =
        authorizer.may("node:read", changed.node) &&
        (isOfNode || authorizer.may("service:read", changed.service));
      return isReadable ? changed : undefined;
    }
    case "transition":
      return mayReadTransition(authorizer, changed.row, changed.service) ? changed : undefined;
    case "activity":
      return visibleActivity(authorizer, changed);
    case "service-state":
      return visibleServiceState(authorizer, changed);
    case "config-entry": {
      const named = changed.named.qualified;
      return named !== undefined && mayRead(authorizer, named) ? changed : undefined;
    }
    case "node-state":
      return visibleNodeState(authorizer, changed);
  }
}

function visibleActivity(
  authorizer: Authorizer,
  changed: Extract<TopicRow, { readonly kind: "activity" }>,
): TopicRow | undefined {
  if (!mayReadActivity(authorizer, changed.row)) return undefined;
  const row = withVisibleAuthor(authorizer, changed.row);
  return row === changed.row ? changed : { ...changed, row };
}

function* visibleServiceState(
  authorizer: Authorizer,
  changed: Extract<TopicRow, { kind: "service-state" }>,
): SlicedWork<TopicRow | undefined> {
  const { row } = changed;
  if (row === undefined) return authorizer.may("service:read", changed.key) ? changed : undefined;
  const visible = yield* asSliced(aclFilterOf(authorizer).rows(row, { may: mayReadInstance }));
  if (visible === row) return changed;
  // Send a delete: the last readable instance may just have been removed.
  if (visible.length === 0) {
    return authorizer.may("service:read", changed.key) ? { ...changed, row: undefined } : undefined;
  }
  return { ...changed, row: visible };
}

function* visibleNodeState(
  authorizer: Authorizer,
  changed: Extract<TopicRow, { kind: "node-state" }>,
): SlicedWork<TopicRow | undefined> {
  if (!authorizer.may("node:read", changed.key)) return undefined;
  const visible = changed.row && (yield* visibleNode(aclFilterOf(authorizer), changed.row));
  return visible === changed.row ? changed : { ...changed, row: visible };
}

function aclFilterOf(authorizer: Authorizer): AclFilter {
  return new AclFilter({ authorizer });
}
