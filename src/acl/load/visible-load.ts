/** Builds one agent's load report, without the names that its reader may not see. */
import type { CallerSource } from "../../domain/caller-name.ts";
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { LoadMonitor } from "../../lib/load/load-monitor.ts";
import { parseOrigin } from "../../lib/load/origin.ts";
import type { SlowEntry } from "../../lib/load/slow-log.ts";
import { sharedAddress } from "../../lib/scheduling/callers.ts";
import type { Member } from "../../ports/members.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { rankCallers } from "../../wire/load/ranking.ts";
import { CallerLoad, SlowRequest, type LoadReport } from "../../wire/load/structs.ts";
import type { Access } from "../access.ts";
import type { Authorizer } from "../authorizer.ts";

const callersMax = 500;

interface ReportOptions {
  readonly table: "clients" | "calls";
  readonly by: readonly string[];
  readonly authorizer: Authorizer;
  readonly access: Pick<Access, "settings"> | undefined;
  readonly settings: { readonly nodeName: string; readonly datacenter: string };
  readonly members: readonly Pick<Member, "name" | "address">[];
  /** Returns a token's description, or "" if the reader may not see it. */
  readonly describe?: (accessor: string) => string;
}

export function visibleLoad(load: LoadMonitor, options: ReportOptions): LoadReport {
  const { by, authorizer, describe } = options;
  const { nodeName } = options.settings;
  const locate = callerLocator(options);
  const visible = (node: string): string => (node !== "" && authorizer.may("node:read", node) ? node : "");
  const withNames = <Row extends CallerLoad | SlowRequest>(row: Row): Row => ({
    ...row,
    Node: visible(row.Node),
    ViaNode: visible(row.ViaNode),
    Description: describe?.(row.AccessorID) ?? "",
  });

  // This also moves the window, so it precedes the totals.
  const Busy = Math.round(load.busyShare() * 100) / 100;
  const callers = load[options.table].totals().map((row) =>
    CallerLoad.make({
      AccessorID: row.accessor,
      ...locate(row.address),
      Operation: row.operation,
      Requests: row.requests,
      Errors: row.errors,
      Bytes: row.bytes,
      ThreadMs: row.threadMs,
      Watches: row.watches,
    }),
  );

  return {
    Agents: [{ Name: nodeName, Error: "", Busy, SlowThresholdMs: Math.ceil(load.slow.thresholdMs) }],
    Callers: rankCallers(callers, { by, top: callersMax }).map(withNames),
    Slow: load.slow.entries.map((entry) =>
      withNames({ ...slowRequest(entry, options), ...locate(entry.address) }),
    ),
  };
}

/** Resolves a job's address, without redaction. */
function callerLocator({ table, members, settings }: ReportOptions): (origin: string) => CallerSource {
  const addresses = new Map(members.map(({ name, address }) => [name, address]));
  const ownAddress = addresses.get(settings.nodeName) ?? "";
  // An address of several members names none of them.
  const nodes = new Map<string, string>();
  for (const { name, address } of members) nodes.set(address, nodes.has(address) ? "" : name);
  return (origin) => {
    const { address, node = table === "calls" ? settings.nodeName : "" } = parseOrigin(origin);
    const Address = address === "" || address === sharedAddress ? ownAddress : address;
    const Node = nodes.get(Address) ?? "";
    const ViaNode = node === Node ? "" : node;
    return { Node, Address, ViaNode, ViaAddress: addresses.get(ViaNode) ?? "" };
  };
}

function slowRequest(entry: SlowEntry, options: ReportOptions): SlowRequest {
  const { phases } = entry;
  return SlowRequest.make({
    ...visibleSubject(entry, options),
    TimeMs: Math.round(entry.timeMs),
    Agent: options.settings.nodeName,
    AccessorID: entry.accessor,
    Operation: entry.operation,
    Failed: entry.hasFailed,
    DurationMs: Math.round(entry.durationMs),
    Phase: entry.longestPhase,
    Phases: {
      LeaderMs: Math.round(phases.leader),
      RoomMs: Math.round(phases.room),
      DiskMs: Math.round(phases.disk),
      QuorumMs: Math.round(phases.quorum),
      ApplyingMs: Math.round(phases.applying),
      SendingMs: Math.round(phases.sending),
      ThreadMs: Math.round(phases.thread),
      ForwardedMs: Math.round(phases.forwarded),
      OtherMs: Math.round(phases.other),
    },
    TraceID: entry.traceId,
  });
}

/** The reader's permissions in another datacenter are unknown. */
function visibleSubject(
  { subject }: SlowEntry,
  { access, authorizer, settings }: ReportOptions,
): Partial<SlowRequest> {
  if (subject === undefined || !["", settings.datacenter].includes(subject.datacenter)) return {};
  const { kind, name, namespace } = subject;
  const may = (permission: Permission): boolean =>
    namespace === undefined
      ? authorizer.mayEverywhere(permission)
      : authorizer.in(namespace).may(permission, name);
  if (!may(kind === "key" ? "key:read" : "service:read")) return {};
  if (kind === "key" && access?.settings.keyListPolicy === true && !may("key:list")) return {};
  return {
    Namespace: namespace ?? "",
    ...(kind === "key" ? { Key: displayText(name as ByteString) } : { Service: name }),
  };
}
