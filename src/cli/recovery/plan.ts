/**
 * Plans the recovery from a loss of quorum. Pure.
 *
 * With `peers.json` each server commits its own log, so survivors with different logs can end up with different states
 * at the same index. A plan therefore makes the survivor with the newest log the only voter, and moves its log to an
 * index and term beyond all others. The other survivors then match no entry of it and receive its snapshot. Autopilot
 * promotes them afterwards.
 *
 * The newest log, by last term and then by last index, has every acknowledged write that any survivor has: its last
 * entry came from a leader that had all of them (Leader Completeness; Ongaro 2014, §3.6).
 */
import { listOf, number, objectOf, text, type Read } from "../../client/json/reader.ts";
import { recoveryIndexRaise, recoveryTermRaise } from "../../domain/index-raise.ts";
import { must } from "../../lib/assert.ts";
import { Crc64 } from "../../lib/bytes/crc64.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { parseHostPort } from "../../lib/net.ts";
import { toDataReport, type DataReport, type NamedReport } from "./report.ts";
import { areOtherClusters, describeLog } from "../../domain/joining/cluster-id.ts";

export const toRecoveryPlan = objectOf({
  /** Checksum of the rest, so the same reports give the same ID on every machine. */
  ID: text,
  /** Newest log first. */
  Survivors: listOf(toDataReport),
  Lost: listOf(objectOf({ ID: text, Address: text })),
  Index: number,
  Term: number,
});
export type RecoveryPlan = Read<typeof toRecoveryPlan>;

/** A step would lose data or split the cluster. The message says what to do instead. */
export class RecoveryRefusedError extends ProconsulError {
  readonly code = "recovery-refused";
}

export interface PlanInput {
  readonly reports: readonly (DataReport & Partial<NamedReport>)[];
  /** Names, IDs or addresses of the servers whose data is gone. */
  readonly lost: readonly string[];
  /** New RPC addresses by server ID. */
  readonly addresses: Readonly<Record<string, string>>;
}

/** Throws `RecoveryRefusedError`. */
export function planRecovery({ reports, lost, addresses }: PlanInput): RecoveryPlan {
  const unknownId = Object.keys(addresses).find((id) => !reports.some(({ ID }) => ID === id));
  if (unknownId !== undefined) refuse(`-address names ${unknownId}, which is not the ID of a survivor.`);
  const Survivors = reports
    .map((report) => ({ ...report, Address: addresses[report.ID] ?? report.Address, Pending: "" }))
    .toSorted((a, b) => compareLogs(b, a) || (a.ID < b.ID ? -1 : 1));
  checkSurvivors(Survivors);
  const plan = withId({
    Survivors,
    Lost: confirmedLost(
      Survivors,
      lost,
      Survivors.toReversed().flatMap(({ Servers = [] }) => Servers),
    ),
    Index: Math.max(...Survivors.map(({ LastIndex }) => LastIndex)) + recoveryIndexRaise,
    Term: Math.max(...Survivors.map(({ Term }) => Term)) + recoveryTermRaise,
  });
  for (const report of reports) checkPending(plan, report);
  return plan;
}

/** Returns the survivor whose log is kept. */
export function sourceOf({ Survivors }: RecoveryPlan): DataReport {
  return must(Survivors[0], "a plan has a survivor");
}

/** Throws `RecoveryRefusedError` unless the plan is intact and was made from this directory as it is now. */
export function checkApplicable(plan: RecoveryPlan, local: DataReport): void {
  if (withId(plan).ID !== plan.ID) refuse("The plan was edited or damaged. Make a new one.");
  const planned = plan.Survivors.find(({ ID }) => ID === local.ID);
  if (planned === undefined) {
    const isNewer = compareLogs(local, sourceOf(plan)) > 0;
    refuse(
      `The plan leaves out this server (${local.ID})${isNewer ? ", whose log is newer than the one that it keeps" : ""}. ` +
        "Make a new plan that includes its report, before you start any server.",
    );
  }
  if (local.LastIndex >= plan.Index) refuse("This server has already been recovered.");
  if (compareLogs(local, planned) !== 0 || local.Term !== planned.Term) {
    refuse(
      `The plan's report on this server is stale: it has ${position(planned)}, but the directory has ${position(local)}. ` +
        "Make a new plan from new reports.",
    );
  }
  checkPending(plan, local);
}

/** Lists the addresses at which no server may be running. For the source, these include the other survivors. */
export function addressesToProbe(plan: RecoveryPlan, localId?: string): readonly string[] {
  const reused = new Set(plan.Survivors.map(({ Address }) => Address));
  const lost = plan.Lost.filter(({ Address }) => !reused.has(Address));
  const others = localId === sourceOf(plan).ID ? plan.Survivors.slice(1) : [];
  return [...lost, ...others].map(({ Address }) => Address);
}

/** Renders `peers.json` and the recovery mark, which are the same on all survivors. */
export function recoveryFiles(plan: RecoveryPlan): { readonly peers: string; readonly marker: string } {
  const source = sourceOf(plan);
  const peers = plan.Survivors.map((one) => ({
    id: one.ID,
    address: one.Address,
    non_voter: one !== source,
  }));
  const marker = {
    Plan: plan.ID,
    Source: source.ID,
    KeptIndex: source.LastIndex,
    Index: plan.Index,
    Term: plan.Term,
    Lost: plan.Lost.map(({ ID }) => ID),
  };
  return { peers: `${JSON.stringify(peers, null, 2)}\n`, marker: `${JSON.stringify(marker, null, 2)}\n` };
}

function checkSurvivors(survivors: PlanInput["reports"]): void {
  const [source] = survivors;
  if (source === undefined) refuse("A plan needs the data directory or report of at least one server.");

  const idsOf = ({ ID, Configuration }: DataReport): string[] => [ID, ...Configuration.map((one) => one.ID)];
  for (const one of survivors) {
    if (one.LastIndex === 0 || one.Configuration.length === 0) {
      refuse(`The server ${one.ID} has no Raft data. Leave it out, and start it after the recovery.`);
    }
    if (survivors.some((other) => other !== one && other.ID === one.ID)) {
      refuse(`The server ${one.ID} is given twice.`);
    }

    if (/[^!-~]/u.test(one.Address) || parseHostPort(one.Address) === undefined) {
      refuse(`The server ${one.ID} needs a valid RPC address: add -address=${one.ID}=HOST:PORT.`);
    }
    if (survivors.some((other) => other !== one && other.Address === one.Address)) {
      refuse(`Two survivors have the address ${one.Address}. Correct one with -address=ID=HOST:PORT.`);
    }

    const foreign = survivors.find((other) => areOtherClusters(other.ClusterID, one.ClusterID));
    if (foreign !== undefined) {
      refuse(
        `The servers belong to different clusters: ${[one, foreign].map(({ ID, ClusterID, LastIndex }) => `${ID} has ${describeLog(ClusterID, LastIndex)}`).join("; ")}. ` +
          "Give only the reports of the cluster to keep, and move the other raft directories aside.",
      );
    }
    if (!idsOf(one).some((id) => idsOf(source).includes(id))) {
      refuse(
        `The servers ${source.ID} and ${one.ID} belong to different clusters: they have no member in common.`,
      );
    }
  }
}

/**
 * Requires the operator to name each absent member: it may have a newer log, even without a vote, or be recovered
 * separately. A server that autopilot has removed may be named too.
 */
function confirmedLost(
  survivors: readonly DataReport[],
  named: readonly string[],
  catalog: NamedReport["Servers"],
): RecoveryPlan["Lost"] {
  // The newest configuration comes last, so its address wins.
  const members = survivors.toReversed().flatMap(({ Configuration }) => Configuration);
  const absent = [...new Map([...catalog, ...members].map((one) => [one.ID, one])).values()].filter(
    ({ ID }) => !survivors.some((one) => one.ID === ID),
  );
  const isMember = ({ ID }: { readonly ID: string }): boolean => members.some((one) => one.ID === ID);
  const isCalled = ({ ID, Address }: RecoveryPlan["Lost"][number], name: string): boolean =>
    [ID, Address, ...catalog.flatMap((one) => (one.ID === ID ? [one.Name, one.Address] : []))].includes(name);

  const outsider = named.find((name) => !absent.some((one) => isCalled(one, name)));
  if (outsider !== undefined) {
    refuse(`-lost names ${outsider}, which is not an absent member of this cluster.`);
  }

  const lost = absent.filter((one) => named.some((name) => isCalled(one, name)));
  const forgotten = absent.filter((one) => isMember(one) && !lost.includes(one));
  if (forgotten.length > 0) {
    refuse(
      `No report covers these servers, which may have a newer log:\n${forgotten.map(({ ID, Address }) => `  ${ID} at ${Address}\n`).join("")}` +
        `Add their reports. If their data is gone, confirm it with ${forgotten.map(({ Address }) => `-lost=${Address}`).join(" ")}`,
    );
  }

  return lost.map(({ ID, Address }) => ({ ID, Address })).toSorted((a, b) => (a.ID < b.ID ? -1 : 1));
}

function checkPending(plan: RecoveryPlan, { ID, Pending }: DataReport): void {
  if (Pending === "" || Pending === plan.ID) return;
  refuse(
    `The server ${ID} is prepared for another recovery (${Pending}), and two recoveries would split the cluster. ` +
      "If no server has been started with that one, delete raft/peers.json and raft/recovery.json on all that have it.",
  );
}

function withId({ Survivors, Lost, Index, Term }: Omit<RecoveryPlan, "ID">): RecoveryPlan {
  const content = { Survivors: Survivors.map((one) => toDataReport(one)), Lost, Index, Term };
  const sum = new Crc64();
  sum.update(new TextEncoder().encode(JSON.stringify(content)));
  return { ID: sum.digest().toHex(), ...content };
}

function compareLogs(a: DataReport, b: DataReport): number {
  return a.LastTerm - b.LastTerm || a.LastIndex - b.LastIndex;
}

function position({ Term, LastTerm, LastIndex }: DataReport): string {
  return `term ${Term} and last entry ${LastIndex} of term ${LastTerm}`;
}

function refuse(message: string): never {
  throw new RecoveryRefusedError(message);
}
