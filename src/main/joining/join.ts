/** `cluster join`: trades an invitation for a node's configuration. All local checks precede that. */
import { randomBytes, randomUUID } from "node:crypto";
import { join } from "node:path";
import type { JoinOptions, SetupContext } from "../../cli/host.ts";
import { hostPort, parseHostPort } from "../../lib/net.ts";
import { requireServerSupport } from "../../runtime/windows/system.ts";
import { parseInvitation, type InvitationText } from "../../wire/joining/invitation-text.ts";
import type { JoinReply } from "../../wire/joining/structs.ts";
import { enroll, findCluster, parseServerAddress } from "./enroll.ts";
import { isAgentRunning, startAgent, stopAgent } from "./local-agent.ts";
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
import { requireFreePorts, requireUnusedData, warnOfReadOnlyData } from "./preflight.ts";
import {
  authoritiesByHash,
  newProgress,
  ownsData,
  readProgress,
  saveNodeId,
  saveProgress,
} from "./progress.ts";
import {
  nodeSettings,
  previewConfig,
  renderNodeFile,
  renderSecurityFile,
  requireNoConflicts,
  securitySettings,
} from "./settings.ts";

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

/** Rejects unless the data may enter the inviting cluster, and no agent uses it. */
async function requireJoinableData(machine: Machine, log: LocalLog, inviting: LogIdentity): Promise<void> {
  if (log.kind === "awaits-restore") return stopAgent(machine);
  if (!(await ownsData(machine, await readProgress(machine)))) {
    // The agent has started on an empty disk, with this cluster's configuration.
    const hasLostData = log.kind === "none" && machine.previous.bool("server") === true;
    return hasLostData ? stopAgent(machine) : requireUnusedData(machine, log, inviting);
  }
  if (isAgentRunning(machine))
    throw new SetupError("this machine has already joined. To use a new invitation, stop its agent first");
  const ids = [log.identity?.ClusterID ?? "", inviting.ClusterID];
  if (!ids.includes("") && ids[0] !== ids[1]) throw foreignData(machine, log.identity, inviting);
}

async function configure(
  machine: Machine,
  invitation: InvitationText,
  { addresses, isServer }: Omit<JoinOptions, "invitation">,
): Promise<void> {
  const { caHash, datacenter: Datacenter, domain: Domain, id: ID, secret: Secret, role: Role } = invitation;
  const cluster = await findCluster(addresses, invitation);
  const [log, stored, inviting] = [await inspectLog(machine), await readProgress(machine), cluster.identity];
  const local = log.identity ?? { ClusterID: stored?.clusterId ?? "", LastIndex: 0 };
  await requireSameCluster(machine, invitation, { local, inviting });
  const plan = { isServer, detectedAddress: cluster.sourceAddress, retryJoin: [] };
  const recoveryToken = randomUUID();
  // Random values stand in for the secrets, so that a file that sets one conflicts before the invitation is used.
  const unknown = {
    GossipKey: randomBytes(32).toString("base64"),
    AgentToken: randomUUID(),
    DNSToken: randomUUID(),
  };
  const expected = securitySettings(machine, { isServer, recoveryToken, Datacenter, Domain, ...unknown });
  requireNoConflicts(machine, { ...nodeSettings(machine, plan), ...expected });
  const { config } = previewConfig(machine, {
    [fileNames.node]: await renderNodeFile(machine, plan),
    [fileNames.security]: renderSecurityFile(expected),
  });
  await requireJoinableData(machine, log, inviting);
  // The agent may have received a log or a snapshot before it stopped.
  if ((await inspectLog(machine)).kind !== log.kind)
    return configure(machine, invitation, { addresses, isServer });
  await requireFreePorts(config);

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
    // A server that has lost its log must not vote under its old ID. The marker goes last, with the log.
    await setDataAside(machine, [
      "node-id",
      "node-id.copy",
      "serf",
      "acl-tokens.json",
      "server_metadata.json",
      "acl-bootstrap-reset",
      "raft",
    ]);
    await saveNodeId(machine, config);
  }
  await moveGeneratedAside(machine);
  await writeConfigFiles(machine, {
    ...(isServer ? { [fileNames.caKey]: reply.CAKey } : {}),
    [fileNames.ca]: (reply.CAs ?? []).map((pem) => `${pem.trim()}\n`).join(""),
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
}

export async function joinCluster(context: SetupContext, options: JoinOptions): Promise<void> {
  // A file may hold the whole output of `cluster invite`.
  const invitation = options.invitation
    .split(/\s+/u)
    .map((word) => parseInvitation(word))
    .findLast((one) => one !== undefined);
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
  if (machine.securityText !== undefined && (await readProgress(machine))?.completedBy === invitation.id)
    machine.out("This machine has already joined. No file has changed.");
  else await configure(machine, invitation, options);
  await startAgent(machine);
}
