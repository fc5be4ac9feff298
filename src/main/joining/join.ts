/** `cluster join`: trades an invitation for a node's configuration. All local checks precede that. */
import { randomBytes, randomUUID } from "node:crypto";
import { join } from "node:path";
import type { JoinOptions, SetupContext, SetupResult } from "../../cli/host.ts";
import { apiRoute } from "../../client/http/route.ts";
import type { Config } from "../../config/config.ts";
import { assert } from "../../lib/assert.ts";
import { hostPort, parseHostPort } from "../../lib/net.ts";
import { requireServerSupport } from "../../runtime/windows/system.ts";
import { findInvitation, type InvitationText } from "../../domain/joining/invitation-text.ts";
import type { JoinReply } from "../../wire/joining/structs.ts";
import { enroll, findCluster, parseServerAddress, type FoundCluster } from "./enroll.ts";
import { isAgentRunning, startAgent, stopAgent, tryLocalRequests } from "./local-agent.ts";
import {
  describeIdentities,
  foreignData,
  inspectLog,
  moveAsideCommand,
  setDataAside,
  type LocalLog,
  type LogIdentity,
} from "./local-log.ts";
import {
  fileNames,
  inspectMachine,
  moveGeneratedAside,
  readOptional,
  SetupError,
  writeConfigFiles,
  type Machine,
} from "./machine.ts";
import {
  requireEngine,
  requireFreePorts,
  requireLocalAddress,
  requireUnusedData,
  warnOfReadOnlyData,
} from "./preflight.ts";
import {
  authoritiesByHash,
  newProgress,
  ownsData,
  readProgress,
  saveNodeId,
  saveProgress,
} from "./progress.ts";
import {
  detectAddress,
  loadWrittenConfig,
  nodeName,
  nodeSettings,
  previewConfig,
  renderNodeFile,
  renderSecurityFile,
  requireNoConflicts,
  securitySettings,
  type NodePlan,
  type SecurityPlan,
} from "./settings.ts";
import { checkMembership, rejoinAdvice, unconfirmedWarning, type Membership } from "./membership.ts";
import { dropStoredNodeTokens, staleKeyrings } from "./stored-secrets.ts";
import { needsRestart, updateNode } from "./update-node.ts";

/** Keeps DNS names and cloud auto-join beside the servers' addresses, since they outlast the servers. */
function retryJoinOf(addresses: readonly string[], { RetryJoin }: JoinReply): readonly string[] {
  const servers = RetryJoin ?? [];
  const port = parseHostPort(servers[0] ?? "")?.port;
  const lasting = addresses.flatMap((text) => {
    if (text.includes("provider=")) return [text];
    const { host } = parseServerAddress(text);
    return port === undefined || /^[\d.]+$|:/u.test(host) ? [] : [hostPort({ host, port })];
  });
  return [...new Set([...lasting, ...servers])];
}

/** Rejects if the directory has the files of another cluster or role. */
async function requireSameCluster(
  machine: Machine,
  { caHash, datacenter, role }: InvitationText,
  { local, inviting }: { readonly local: LogIdentity; readonly inviting: LogIdentity },
): Promise<void> {
  const { configDir, dataDir, previous } = machine;
  const authorities = await readOptional(machine, join(configDir, fileNames.ca));
  // The ID identifies the cluster to a machine that has missed the replacement of the CA.
  const hasSameId = local.ClusterID !== "" && local.ClusterID === inviting.ClusterID;
  const isForeign =
    (authorities !== undefined && !authoritiesByHash(authorities).has(caHash) && !hasSameId) ||
    (previous.text("datacenter") ?? datacenter) !== datacenter;
  if (!isForeign && previous.bool("server") !== (role !== "server")) return;
  const names = new Set<string>();
  for (const name of Object.values(fileNames))
    if (await machine.host.files.exists(join(configDir, name))) names.add(name.replace(/\/.*/u, ""));
  throw new SetupError(
    [
      ...(isForeign
        ? ["this machine has another cluster's configuration.", ...describeIdentities(local, inviting)]
        : [
            `this machine has joined in another role. To keep it, invite it ${role === "server" ? "without" : "with"} -server.`,
          ]),
      "To give that up, stop the agent, move its files aside, and repeat the command:",
      moveAsideCommand(machine, configDir, [...names]),
      ...((await machine.host.files.exists(join(dataDir, "node-id")))
        ? [moveAsideCommand(machine, dataDir)]
        : []),
    ].join("\n"),
  );
}

/**
 * Rejects unless the data may enter the inviting cluster. Returns whether it is a member's; otherwise stops the agent.
 */
async function requireJoinableData(machine: Machine, log: LocalLog, inviting: LogIdentity): Promise<boolean> {
  const [id, progress] = [log.identity?.ClusterID ?? "", await readProgress(machine)];
  const isConfigured = machine.securityText !== undefined;
  const hasSameId = id !== "" && id === inviting.ClusterID;
  if (log.kind !== "awaits-restore" && ((isConfigured && hasSameId) || (await ownsData(machine, progress)))) {
    if (id !== "" && inviting.ClusterID !== "" && !hasSameId) throw foreignData(machine, log, inviting);
    return true;
  }
  // The agent has started on an empty disk, with this cluster's configuration.
  const hasLostData =
    log.kind === "none" &&
    (machine.previous.bool("server") === true || (isConfigured && progress === undefined));
  await (hasLostData || log.kind === "awaits-restore"
    ? stopAgent(machine)
    : requireUnusedData(machine, log, inviting));
  return false;
}

interface Attempt extends Omit<JoinOptions, "invitation"> {
  readonly invitation: InvitationText;
}

interface Findings {
  readonly cluster: FoundCluster;
  readonly log: LocalLog;
  /** Only the tokens are known to be stale, and a running agent takes those without a restart. */
  readonly lacksTokens: boolean;
}

/** A server that has lost its log must not vote under its old ID. The marker goes last, with the log. */
const isolatedFiles = [
  "node-id",
  "node-id.copy",
  "serf",
  "acl-tokens.json",
  "server_metadata.json",
  "acl-bootstrap-reset",
  "raft",
];

/** Ends the use of the old secrets. Leaves the agent running only if `mayRun` and its gossip key is current. */
async function replaceStoredSecrets(machine: Machine, reply: JoinReply, mayRun: boolean): Promise<void> {
  const keyrings = await staleKeyrings(machine, reply.GossipKey);
  const requests = Object.entries({ agent: reply.AgentToken, dns: reply.DNSToken }).map(([kind, Token]) => ({
    ...apiRoute("PUT /v1/agent/token/{kind}", { kind }),
    json: { Token },
  }));
  if (mayRun && keyrings.length === 0 && (await tryLocalRequests(machine, requests))) return;
  await stopAgent(machine);
  await setDataAside(machine, keyrings);
  await dropStoredNodeTokens(machine);
}

/** Random values stand in for the secrets, so that a file that sets one conflicts before the invitation is used. */
async function previewJoin(machine: Machine, plan: NodePlan, known: SecurityPlan): Promise<Config> {
  const expected = securitySettings(machine, {
    ...known,
    GossipKey: randomBytes(32).toString("base64"),
    AgentToken: randomUUID(),
    DNSToken: randomUUID(),
  });
  requireNoConflicts(machine, { ...nodeSettings(machine, plan), ...expected });
  const { config } = previewConfig(machine, {
    [fileNames.node]: await renderNodeFile(machine, plan),
    [fileNames.security]: renderSecurityFile(expected),
  });
  await requireLocalAddress(config);
  return config;
}

async function writeReply(
  machine: Machine,
  { CAKey, CAs }: JoinReply,
  files: Record<string, string>,
): Promise<void> {
  await moveGeneratedAside(machine);
  await writeConfigFiles(machine, {
    ...(CAKey === "" ? {} : { [fileNames.caKey]: CAKey }),
    [fileNames.ca]: (CAs ?? []).map((pem) => `${pem.trim()}\n`).join(""),
    ...files,
  });
}

async function configure(
  machine: Machine,
  attempt: Attempt,
  { cluster, log, lacksTokens }: Findings,
): Promise<boolean> {
  const { invitation, addresses, isServer } = attempt;
  const { caHash, datacenter: Datacenter, domain: Domain, id: ID, secret: Secret, role: Role } = invitation;
  const [stored, inviting] = [await readProgress(machine), cluster.identity];
  const plan = {
    isServer,
    detectedAddress: cluster.sourceAddress,
    retryJoin: [],
    isSameMachine: stored !== undefined,
  };
  // A running agent knows only its present one.
  const recoveryToken =
    (isAgentRunning(machine) && machine.securityText && loadWrittenConfig(machine).tokens.agent_recovery) ||
    randomUUID();
  const config = await previewJoin(machine, plan, { isServer, recoveryToken, Datacenter, Domain });
  const isMember = await requireJoinableData(machine, log, inviting);
  const mayRun = isMember && lacksTokens && !needsRestart(machine, config);
  // A member's unit runs until the invitation is accepted: the quorum may need it, and a refusal must not stop it.
  const keepsRunning =
    machine.hasUnit || (mayRun && (await tryLocalRequests(machine, [apiRoute("GET /v1/agent/self")])));
  const isUnidentified = log.kind === "usable" && log.identity === undefined;
  if (isUnidentified || !keepsRunning) await stopAgent(machine);
  // The agent may have received a log or a snapshot before it stopped.
  if (isUnidentified || (await inspectLog(machine)).kind !== log.kind) return converge(machine, attempt);
  await requireFreePorts(config, isAgentRunning(machine) ? loadWrittenConfig(machine).config : undefined);

  assert(isMember || log.kind === "none" || log.kind === "awaits-restore", "only a member brings a log");
  const progress = { ...(stored ?? newProgress(caHash, "join")), caHash, startedBy: "join" };
  await saveProgress(machine, progress);
  const NodeID = await saveNodeId(machine, config);
  const reply = await enroll(cluster, {
    Datacenter,
    ID,
    Secret,
    Role,
    Node: config.nodeName,
    NodeID,
    MachineKey: progress.machineKey,
  });
  const settings = securitySettings(machine, { ...reply, isServer, recoveryToken });
  requireNoConflicts(machine, settings);
  if (log.kind === "awaits-restore") {
    await setDataAside(machine, isolatedFiles);
    await saveNodeId(machine, config);
  }
  await replaceStoredSecrets(machine, reply, mayRun);
  await writeReply(machine, reply, {
    [fileNames.recoveryToken]: `${recoveryToken}\n`,
    [fileNames.node]: await renderNodeFile(machine, {
      ...plan,
      retryJoin: retryJoinOf(addresses, reply),
      raftMultiplier: reply.RaftMultiplier,
    }),
    [fileNames.security]: renderSecurityFile(settings),
  });
  await saveProgress(machine, { ...progress, completedBy: ID, clusterId: inviting.ClusterID });
  machine.out(
    `Configured ${config.nodeName} at ${config.addresses.advertiseLan} as a ${Role} of ${Datacenter}.`,
  );
  if (isServer) await requireEngine(machine, reply.ExternalLog);
  return true;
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
  )
    return undefined;
  const progress = await readProgress(machine);
  // An agent can also return by itself from an empty disk.
  const isMember =
    (progress?.completedBy !== "" && (await ownsData(machine, progress))) ||
    (await tryLocalRequests(machine, [apiRoute("GET /v1/agent/ready")]));
  return isMember ? checkMembership(machine, log, addresses) : undefined;
}

async function keepMember(machine: Machine, attempt: Attempt, membership: Membership): Promise<boolean> {
  const reply = membership.kind === "valid" ? membership.reply : undefined;
  const detectedAddress = reply?.sourceAddress ?? detectAddress(machine.host.network);
  const plan = { isServer: attempt.isServer, detectedAddress };
  const hasChanged = await updateNode(machine, plan, reply?.RetryJoin ?? []);
  if (attempt.isServer) await requireEngine(machine, reply?.ExternalLog);
  if (!hasChanged) machine.out("This machine has already joined. No file has changed.");
  if (membership.kind === "unknown") machine.out(unconfirmedWarning);
  return hasChanged;
}

/** Returns whether it changed a file. Uses the invitation only if the machine cannot work without it. */
async function converge(machine: Machine, attempt: Attempt): Promise<boolean> {
  const { invitation, addresses } = attempt;
  const [log, stored] = [await inspectLog(machine), await readProgress(machine)];
  const findOwnCluster = async (): Promise<FoundCluster> => {
    const found = await findCluster(addresses, invitation);
    const local = log.identity ?? { ClusterID: stored?.clusterId ?? "", LastIndex: 0 };
    await requireSameCluster(machine, invitation, { local, inviting: found.identity });
    return found;
  };
  // The servers and the CA of a repeated invitation may be gone.
  const isRepeated = stored?.completedBy === invitation.id;
  const found = isRepeated ? undefined : await findOwnCluster();
  const membership = await inspectMember(machine, log, addresses);
  if (
    membership?.kind === "valid" ||
    (membership?.kind === "unknown" && (isRepeated || isAgentRunning(machine)))
  )
    return keepMember(machine, attempt, membership);
  const stale = membership?.kind === "stale" ? membership : undefined;
  try {
    const cluster = found ?? (await findOwnCluster());
    return await configure(machine, attempt, { cluster, log, lacksTokens: stale?.lacksTokens === true });
  } catch (cause) {
    if (!(cause instanceof SetupError)) throw cause;
    const name = machine.previous.text("node_name") ?? nodeName(machine);
    const advice =
      stored === undefined || name === nodeName(machine)
        ? stale && rejoinAdvice(machine, stale.cause)
        : `This machine has joined as "${name}". To rename it, stop the agent, move its data aside, and join with a new invitation:\n${moveAsideCommand(machine, machine.dataDir)}`;
    throw advice === undefined ? cause : new SetupError(`${cause.message}\n${advice}`, { cause });
  }
}

export async function joinCluster(context: SetupContext, options: JoinOptions): Promise<SetupResult> {
  const invitation = findInvitation(options.invitation);
  if (invitation === undefined)
    throw new SetupError(
      'the invitation is incomplete, or from a newer release: it is the last word of the command that "cluster invite" prints',
    );
  if (options.isServer !== (invitation.role === "server"))
    throw new SetupError(
      `this invitation is for a ${invitation.role}: ${options.isServer ? "remove" : "add"} -server, or make another`,
    );
  if (options.addresses.length === 0) throw new SetupError("give a server's address with -address");
  if (options.isServer) requireServerSupport();
  const machine = await inspectMachine(context);
  warnOfReadOnlyData(machine);
  return startAgent(machine, { hasChanged: await converge(machine, { ...options, invitation }) });
}
