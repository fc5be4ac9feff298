/**
 * Plans the catalog write that syncs one local row, and records its result in the local state. Does no I/O.
 *
 * Source of the rules: Consul's agent/local.
 */
import { localCheckId, localServiceId } from "../domain/local-ids.ts";
import { InstanceGrowth, noStoredRows } from "../wire/definitions/instance-growth.ts";
import type { Clearance } from "./new-instances.ts";
import type { Denial } from "./sync-attempts.ts";
import type { CheckRow, LocalState, ServiceRow } from "./registry/local-state.ts";
import { checkTokens, registrationToken, type OwnTokens } from "./registry/registration-token.ts";

/** A row as it was when its write was planned. A change replaces the row, so that the answer cannot mark it. */
export type Entry = ServiceEntry | CheckEntry;

interface ServiceEntry {
  readonly kind: "service";
  readonly id: string;
  readonly row: ServiceRow;
}

interface CheckEntry {
  readonly kind: "check";
  readonly id: string;
  readonly row: CheckRow;
}

/** Registers a service, and with it some of its checks. */
export interface ServiceWrite {
  readonly form: "service";
  readonly entry: ServiceEntry;
  readonly token: string;
  readonly checks: readonly CheckEntry[];
  /** The checks that have a token of their own to try if this write is denied. */
  readonly foreign: ReadonlySet<CheckRow>;
}

/** Registers a check, and with it its service. */
export interface CheckWrite {
  readonly form: "check";
  readonly entry: CheckEntry;
  /** "" for a node check. */
  readonly serviceId: string;
  /** Sends the service only if the catalog has lost it, since that would reset overridden tags, or be refused. */
  readonly withholdsService: boolean;
  /** Set if the write must not create the service (A16). */
  readonly denial?: Denial;
}

export type CatalogWrite = ServiceWrite | CheckWrite | { readonly form: "removal"; readonly entry: Entry };

interface Sources {
  readonly state: LocalState;
  readonly tokens: OwnTokens;
}

/** `inFlight` has the IDs of the checks that unanswered service writes carry. */
export function planWrite(
  sources: Sources & { readonly clearance?: Clearance | undefined },
  target: Entry,
  inFlight: ReadonlySet<string>,
): CatalogWrite {
  const { state, tokens, clearance } = sources;
  const entry = target.row.deleted ? findSuccessor(state, target) : target;
  if (entry === undefined) return { form: "removal", entry: target };
  if (entry.kind === "check") {
    const serviceId = state.ownerOf(entry.id);
    if (clearance?.kind === "withheld") {
      return { form: "check", entry, serviceId, withholdsService: true, denial: clearance.denial };
    }
    return { form: "check", entry, serviceId, withholdsService: state.catalogOwnsTags(serviceId) };
  }

  const token = registrationToken(entry.row, tokens);
  const checks: CheckEntry[] = [];
  const foreign = new Set<CheckRow>();
  for (const [id, row] of state.checkRowsOf(entry.id)) {
    // A check that just moved here waits for its former service's write, which could overwrite this one.
    if (row.deleted || inFlight.has(id)) continue;
    const isForeign = checkTokens(sources, id, row).first !== token;
    const isCleared = clearance?.kind === "cleared" && clearance.checks.has(id);
    // A new instance takes all its checks along, also those that were denied earlier.
    if (!isCleared && (row.inSync || isForeign)) continue;
    checks.push({ kind: "check", id, row });
    if (isForeign) foreign.add(row);
  }
  return { form: "service", entry, token, checks, foreign };
}

/**
 * Returns the smaller writes to try in turn after a size limit has refused `write`, so that a refused row blocks no
 * other. A new service keeps as many checks as may fit, since it would look healthy without them.
 */
export function planSmallerWrites(write: CatalogWrite, node: string): readonly CatalogWrite[] {
  if (write.form === "removal") return [];
  if (write.form === "check") {
    return write.serviceId === "" || write.withholdsService ? [] : [{ ...write, withholdsService: true }];
  }

  const growth = new InstanceGrowth(node, noStoredRows);
  if (write.entry.row.value !== undefined) growth.addService(write.entry.row.value);
  const fitting = write.checks.filter(({ row }) => row.value && growth.addCheck(row.value) === undefined);
  const choices = fitting.length > 0 ? [fitting, []] : [[]];
  return choices.filter(({ length }) => length < write.checks.length).map((checks) => ({ ...write, checks }));
}

/** Finds a live row whose ID differs only in case. Both share one catalog row, so it overwrites the deleted one. */
function findSuccessor(state: LocalState, { kind, id: deletedId }: Entry): Entry | undefined {
  if (kind === "service") {
    const [id] = state.servicesLike(deletedId).map(localServiceId);
    const row = id === undefined ? undefined : state.services.get(id);
    return id === undefined || row === undefined ? undefined : { kind, id, row };
  }
  const [id] = state.checksLike(deletedId).map(localCheckId);
  const row = id === undefined ? undefined : state.checks.get(id);
  return id === undefined || row === undefined ? undefined : { kind, id, row };
}

interface Answer {
  readonly target: Entry;
  readonly write: CatalogWrite;
  readonly denial: Denial;
}

/** Records that the servers have applied or denied the write that was planned for `target`. */
export function recordAnswer(state: LocalState, { target, write, denial }: Answer): void {
  if (write.form !== "removal") markSynced(state, write.entry, denial);
  if (write.form === "service") {
    for (const check of write.checks) {
      if (denial === undefined || !write.foreign.has(check.row)) markSynced(state, check, denial);
    }
  }

  if (!target.row.deleted) target.row.syncError = denial?.message;
  else if (isCurrent(state, target)) drop(state, target);

  if (write.form !== "removal" || target.kind !== "service") return;
  // The servers removed the checks with their service.
  for (const [id, row] of state.checkRowsOf(target.id)) {
    if (row.deleted && !row.hasMoved) state.dropCheckRow(id);
  }
}

function isCurrent(state: LocalState, { kind, id, row }: Entry): boolean {
  return (kind === "service" ? state.services : state.checks).get(id) === row;
}

function drop(state: LocalState, { kind, id }: Entry): void {
  if (kind === "service") state.services.delete(id);
  else state.dropCheckRow(id);
}

function markSynced(state: LocalState, entry: Entry, denial: Denial): void {
  if (!isCurrent(state, entry)) return;
  entry.row.inSync = true;
  if (entry.kind === "service") return;

  const { row } = entry;
  row.syncError = denial?.message;
  row.isReported = false;
  row.hasMoved = false;
  row.deferred?.[Symbol.dispose]();
  row.deferred = undefined;
}
