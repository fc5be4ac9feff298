/** Prints the activity timeline. */
import { readActivityPages, type ActivityEvent } from "../../client/watch/activity.ts";
import { activityKinds } from "../../domain/activity-kinds.ts";
import { tryParseGoDurationMs } from "../../lib/go/duration.ts";
import { optionHint } from "../../lib/go/flag-hints.ts";
import { listFlag, optionalUintFlag, stringFlag } from "../../lib/go/flag-table.ts";
import { parseRfc3339 } from "../../lib/text/rfc3339.ts";
import { clientFlags, serverFlags, staleOption, tenancyFlags } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../command.ts";
import { connectForList } from "../list-client.ts";
import { formatFlag, isJsonWanted, jsonTime, printJson } from "../output/format.ts";
import { outputSummary, printable } from "./health/check-output.ts";
import { diffGrants, renderGrant } from "../../domain/acl-grants.ts";

const flags = {
  ...clientFlags,
  ...tenancyFlags,
  format: formatFlag,
  ...serverFlags,
  kind: listFlag(`Show only events of this kind: ${activityKinds.join(", ")}. May be repeated.`),
  limit: optionalUintFlag("Maximum number of events. The default is 50."),
  since: stringFlag("Show only events from this time on: an age such as 15m, or an RFC 3339 time."),
  until: stringFlag("Show only events before this time, in the same forms as -since."),
};

export const activityCommand = defineCommand({
  usage: "activity [options] [WORD...]",
  writes: "nothing",
  about: `Lists what changed, newest first: health, keys, config entries, service instances, drains, weights,
maintenance, nodes, leaders and, with acl:read, ACLs.

    $ {program} activity -since=15m
    $ {program} activity -kind=key -kind=config payments
    $ {program} activity -kind=acl

Words select the events that contain all of them. Eight or more characters of an accessor ID select that token's changes, and the changes to it. The index of a key's event is a version for "kv history -version". Requires Proconsul servers.

The table hides sequence keys, such as queue items, unless a word names their prefix. It only counts logins, unless -kind=acl or a word selects them. JSON output includes both, and all grants before and after an ACL change.`,
  flags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    // Any other word with a leading minus excludes events.
    if (context.args.some((word) => optionHint(flags, word) !== undefined)) {
      throw new CommandFailure(
        "A search word is the name of an option. To exclude that word, write it in capitals.",
      );
    }

    const { kind, limit = 50n, since, until } = context.flags;
    const nowMs = context.host.clock.wallMs();
    const kinds = kind.flatMap((one) => one.split(","));
    const selector = {
      kinds,
      search: context.args.join(" "),
      hidesSequenceKeys: !isJson,
      hidesLogins: !isJson && !kinds.includes("acl"),
      sinceMs: parseTime(since, nowMs),
      untilMs: parseTime(until, nowMs),
    };

    const advice = kinds.includes("acl") ? " ACL events need acl:read." : "";
    const reading = readActivityPages(await connectForList(context, advice), selector, {
      ...staleOption(context.flags),
      limit: Number(limit),
    });
    const { events, total, hiddenCount, hiddenLoginCount, isComplete } = await orFail(
      reading,
      (reason) => `Error reading the activity: ${reason}`,
    );

    if (!isComplete) context.err("Changes may be missing until all servers run a current Proconsul.");
    if (events.some(({ Kind, ACLKind }) => Kind === "acl" && ACLKind === "")) {
      context.err("Warning: this agent omits the grants of ACL events. Ask an upgraded one with -http-addr.");
    }
    if (isJson) {
      printJson(
        context,
        events.map((one) => ({ ...one, Time: jsonTime(one.Time) })),
      );
    } else if (total > 0) {
      context.table([["Time", "Index", "Kind", "Subject", "Change", "By", "Details"], ...events.map(cells)]);
    } else if (hiddenCount + hiddenLoginCount === 0) context.err("No activity found.");

    if (total > events.length) {
      context.err(`Showing ${events.length} of ${total} events. Use -limit for more.`);
    }
    if (hiddenCount > 0) {
      context.err(
        `Hiding ${hiddenCount} ${hiddenCount === 1 ? "event" : "events"} of sequence keys, such as queue items. To see them, give their prefix as a word, or use -format=json.`,
      );
    }
    if (hiddenLoginCount > 0) {
      context.err(
        `Hiding ${hiddenLoginCount} ${hiddenLoginCount === 1 ? "login" : "logins"}. To see logins, use -kind=acl, or search for a subject or an auth method.`,
      );
    }
    return 0;
  },
});

function parseTime(text: string, nowMs: number): number | undefined {
  if (text === "") return undefined;
  const timeMs = parseRfc3339(text) ?? nowMs - Number(tryParseGoDurationMs(text));
  if (Number.isNaN(timeMs)) {
    throw new CommandFailure(
      `Invalid time ${JSON.stringify(text)}: use an age such as 15m, or 2026-01-02T03:04:05Z`,
    );
  }
  return timeMs;
}

function cells(event: ActivityEvent): readonly string[] {
  const { Time, Index, Kind, From, Operation, Author, AccessorID, Fields, Output } = event;
  const time = Time === undefined ? "-" : new Date(Time).toISOString().replace(/\.\d+/u, "");
  const change = From === "" ? Operation : `${From} -> ${Operation}`;
  const details = Kind === "acl" ? aclDetails(event) : Fields.join(", ") || outputSummary(Output);
  return [time, String(Index), Kind, subjectOf(event), change, Author || AccessorID || "-", details].map(
    printable,
  );
}

const shownGrantsMax = 6;

/** Lists the added grants with a plus, and the removed ones with a minus. */
function aclDetails({ Before, After, Fields, Cause, IsCut }: ActivityEvent): string {
  const { Added, Removed } = diffGrants(Before, After);
  const changes = [
    ...Added.map((one) => `+${renderGrant(one)}`),
    ...Removed.map((one) => `-${renderGrant(one)}`),
  ];
  const more = IsCut || changes.length > shownGrantsMax ? ["…"] : [];
  const grants = [...changes.slice(0, shownGrantsMax), ...more].join(", ");
  return [Cause || Fields.join(", "), grants].filter((part) => part !== "").join(": ");
}

function subjectOf({ Kind, Name, Node, ServiceID, CheckID, ConfigKind, ACLKind, ID }: ActivityEvent): string {
  if (Kind === "acl") {
    // Their names are not unique.
    const hasId = Name !== "" && (ACLKind === "token" || ACLKind === "binding-rule");
    return `${ACLKind} ${Name || ID}${hasId ? ` (${ID.slice(0, 8)})` : ""}`;
  }
  if (Kind === "health" || Kind === "service") return `${ServiceID || CheckID} on ${Node}`;
  return Kind === "config" ? `${ConfigKind}/${Name}` : Name;
}
