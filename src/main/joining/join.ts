/** `cluster join`: trades an invitation for a node's configuration. All local checks precede that. */
import { randomBytes, randomUUID } from "node:crypto";
import { join } from "node:path";
import type { JoinOptions, SetupContext } from "../../cli/host.ts";
import { hostPort, parseHostPort } from "../../lib/net.ts";
import { requireServerSupport } from "../../runtime/windows/system.ts";
import { parseInvitation, type InvitationText } from "../../wire/joining/invitation-text.ts";
import type { JoinReply } from "../../wire/joining/structs.ts";
import { enroll, findCluster, parseServerAddress } from "./enroll.ts";
import { isAgentRunning, startAgent } from "./local-agent.ts";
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
import { authoritiesByHash, newProgress, readProgress, saveNodeId, saveProgress } from "./progress.ts";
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
): Promise<void> {
  const { configDir, previous } = machine;
  const authorities = await readOptional(machine, join(configDir, fileNames.ca));
  const remedy = `To give that up, stop the agent, empty its data directory, and remove cluster-*.hcl, *.token and tls from ${configDir}`;
  if (
    (authorities !== undefined && !authoritiesByHash(authorities).has(caHash)) ||
    (previous.text("datacenter") ?? datacenter) !== datacenter
  )
    throw new SetupError(`this machine has another cluster's configuration. ${remedy}`);
  if (previous.bool("server") === (role !== "server"))
    throw new SetupError(`this machine has joined in another role. ${remedy}`);
}

async function configure(
  machine: Machine,
  invitation: InvitationText,
  { addresses, isServer }: JoinOptions,
): Promise<void> {
  const { caHash, datacenter: Datacenter, domain: Domain, id: ID, secret: Secret, role: Role } = invitation;
  const cluster = await findCluster(addresses, invitation);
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
    [fileNames.node]: renderNodeFile(machine, plan),
    [fileNames.security]: renderSecurityFile(expected),
  });
  let progress = await readProgress(machine);
  if (progress?.caHash !== caHash || machine.securityText === undefined)
    await requireUnusedData(machine, config);
  else if (isAgentRunning(machine))
    throw new SetupError("this machine has already joined. To use a new invitation, stop its agent first");
  await requireFreePorts(config);

  if (progress?.caHash !== caHash) progress = newProgress(caHash);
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
  await moveGeneratedAside(machine);
  await writeConfigFiles(machine, {
    ...(isServer ? { [fileNames.caKey]: reply.CAKey } : {}),
    [fileNames.ca]: (reply.CAs ?? []).map((pem) => `${pem.trim()}\n`).join(""),
    [fileNames.recoveryToken]: `${recoveryToken}\n`,
    [fileNames.node]: renderNodeFile(machine, { ...plan, retryJoin: retryJoinOf(addresses, reply) }),
    [fileNames.security]: renderSecurityFile(settings),
  });
  await saveProgress(machine, { ...progress, completedBy: ID });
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
  await requireSameCluster(machine, invitation);
  if (machine.securityText !== undefined && (await readProgress(machine))?.completedBy === invitation.id)
    machine.out("This machine has already joined. No file has changed.");
  else await configure(machine, invitation, options);
  await startAgent(machine);
}
