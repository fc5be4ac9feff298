/** Gathers the facts for `joinStep` from the machine and the servers. Changes nothing. */
import { join } from "node:path";
import type { JoinOptions } from "../../../cli/host.ts";
import { apiRoute } from "../../../client/http/route.ts";
import type { InvitationText } from "../../../domain/joining/invitation-text.ts";
import { findCluster, type FoundCluster } from "../enroll.ts";
import { keepsCredentials, type JoinFacts } from "./join-step.ts";
import { isAgentRunning, tryLocalRequests } from "../local-agent.ts";
import { inspectLog, moveAsideCommand, type LocalLog, type LogIdentity } from "../local-log.ts";
import { fileNames, readOptional, SetupError, type Machine } from "../machine.ts";
import { checkMembership, rejoinAdvice, type Membership } from "../membership.ts";
import { authoritiesByHash, ownsData, readProgress, type Progress } from "../progress.ts";
import { nodeName } from "../settings.ts";

export interface Attempt extends Omit<JoinOptions, "invitation"> {
  readonly invitation: InvitationText;
}

export interface Findings {
  readonly facts: JoinFacts;
  readonly log: LocalLog;
  readonly stored: Progress | undefined;
  /** From the log, or else from the last join. */
  readonly identity: LogIdentity;
  readonly membership: Membership | undefined;
  /** Absent if a member repeats its invitation, and does not need it. */
  readonly cluster: FoundCluster | undefined;
}

/** Adds to a failure of `work` why a joined machine needs an invitation. */
export async function withAdvice<T>(
  machine: Machine,
  { stored, membership }: Pick<Findings, "stored" | "membership">,
  work: Promise<T>,
): Promise<T> {
  try {
    return await work;
  } catch (cause) {
    if (!(cause instanceof SetupError)) throw cause;
    const name = machine.previous.text("node_name") ?? nodeName(machine);
    if (stored !== undefined && name !== nodeName(machine)) {
      throw new SetupError(
        `${cause.message}\nThis machine has joined as "${name}". To rename it, stop the agent, move its data aside, and join with a new invitation:\n${moveAsideCommand(machine, machine.dataDir)}`,
        { cause },
      );
    }
    if (membership?.kind !== "stale") throw cause;
    throw new SetupError(`${cause.message}\n${rejoinAdvice(machine, membership.cause)}`, { cause });
  }
}

function compareClusters(local?: LogIdentity, inviting?: LogIdentity): JoinFacts["logCluster"] {
  if (!local?.ClusterID || !inviting?.ClusterID) return "unknown";
  return local.ClusterID === inviting.ClusterID ? "same" : "other";
}

async function findConflict(
  machine: Machine,
  { caHash, datacenter, role }: InvitationText,
  hasSameId: boolean,
): Promise<JoinFacts["conflict"]> {
  const { configDir, previous } = machine;
  const authorities = await readOptional(machine, join(configDir, fileNames.ca));
  // The ID identifies the cluster to a machine that has missed the replacement of the CA.
  if (authorities !== undefined && !authoritiesByHash(authorities).has(caHash) && !hasSameId) {
    return "cluster";
  }
  if ((previous.text("datacenter") ?? datacenter) !== datacenter) return "cluster";
  const isServer = role === "server";
  return (previous.bool("server") ?? isServer) === isServer ? "none" : "role";
}

/** Returns `undefined` for a machine that has not completed a join under this name, with this data. */
async function inspectMember(
  machine: Machine,
  log: LocalLog,
  addresses: readonly string[],
): Promise<Membership | undefined> {
  const { securityText, previous } = machine;
  if (
    securityText === undefined ||
    log.kind === "awaits-restore" ||
    previous.text("node_name") !== nodeName(machine)
  ) {
    return undefined;
  }
  const progress = await readProgress(machine);
  // An agent can also return by itself from an empty disk.
  const isMember =
    (progress?.completedBy !== "" && (await ownsData(machine, progress))) ||
    (await tryLocalRequests(machine, [apiRoute("GET /v1/agent/ready")]));
  return isMember ? checkMembership(machine, log, addresses) : undefined;
}

export async function inspectJoin(machine: Machine, { invitation, addresses }: Attempt): Promise<Findings> {
  const log = await inspectLog(machine);
  const stored = await readProgress(machine);
  const identity = log.identity ?? { ClusterID: stored?.clusterId ?? "", LastIndex: 0 };

  const inspectCluster = async () => {
    const cluster = await findCluster(addresses, invitation);
    const hasSameId = compareClusters(identity, cluster.identity) === "same";
    return { cluster, conflict: await findConflict(machine, invitation, hasSameId) };
  };
  // The servers and the CA of a repeated invitation may be gone, so it is checked only if it is needed.
  const isRepeated = stored?.completedBy === invitation.id;
  let found = isRepeated ? undefined : await inspectCluster();

  const hasConflict = found !== undefined && found.conflict !== "none";
  const membership = hasConflict ? undefined : await inspectMember(machine, log, addresses);
  const member = {
    membership: membership?.kind ?? "none",
    isRepeated,
    isRunning: isAgentRunning(machine),
  } as const;
  if (!keepsCredentials(member)) {
    found ??= await withAdvice(machine, { stored, membership }, inspectCluster());
  }

  const owner = (await ownsData(machine, stored)) ? "own" : "other";
  const facts: JoinFacts = {
    ...member,
    conflict: found?.conflict ?? "none",
    log: log.kind,
    logCluster: compareClusters(log.identity, found?.cluster.identity),
    isConfigured: machine.securityText !== undefined,
    wasServer: machine.previous.bool("server") === true,
    record: stored === undefined ? "none" : owner,
  };
  return { facts, log, stored, identity, membership, cluster: found?.cluster };
}
