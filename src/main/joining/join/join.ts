/**
 * `cluster join`: trades an invitation for a node's configuration.
 * 1. `inspectJoin` gathers the facts, and `joinStep` chooses one step.
 * 2. `prepare` checks the machine, and stops the agent if necessary. If that outdates the facts, 1 is repeated.
 * 3. `configure` uses the invitation. Data moves and secrets change only after the servers have accepted it.
 */
import { randomBytes, randomUUID } from "node:crypto";
import { join } from "node:path";
import type { JoinOptions, SetupContext, SetupResult } from "../../../cli/host.ts";
import { apiRoute } from "../../../client/http/route.ts";
import type { Config } from "../../../config/config.ts";
import { assert, must, unreachable } from "../../../lib/assert.ts";
import { hostPort, parseHostPort } from "../../../lib/net.ts";
import { requireServerSupport } from "../../../runtime/windows/system.ts";
import { findInvitation } from "../../../domain/joining/invitation-text.ts";
import type { JoinReply } from "../../../wire/joining/structs.ts";
import { enroll, parseServerAddress, type FoundCluster } from "../enroll.ts";
import { refuseClone } from "../../clones/setup.ts";
import { inspectJoin, withAdvice, type Attempt, type Findings } from "./join-facts.ts";
import { joinStep, type EnrollStep } from "./join-step.ts";
import {
  isAgentRunning,
  resetClusterChoice,
  startAgent,
  stopAgent,
  tryLocalRequests,
} from "../local-agent.ts";
import {
  describeIdentities,
  foreignData,
  inspectLog,
  isUnreported,
  moveAsideCommand,
  setDataAside,
} from "../local-log.ts";
import {
  fileNames,
  inspectMachine,
  moveGeneratedAside,
  SetupError,
  writeConfigFiles,
  type Machine,
} from "../machine.ts";
import { moveReplacedAside, requireFreeKeyPath } from "../files/operator-files.ts";
import {
  requireEngine,
  requireFreePorts,
  requireLocalAddress,
  requireUnusedData,
  warnOfReadOnlyData,
} from "../preflight.ts";
import { newProgress, saveNodeId, saveProgress } from "../progress.ts";
import {
  detectAddress,
  loadWrittenConfig,
  nodeSettings,
  previewConfig,
  renderNodeFile,
  renderSecurityFile,
  requireNoConflicts,
  securitySettings,
  type NodePlan,
  type SecurityPlan,
} from "../settings.ts";
import { unconfirmedWarning, type Membership } from "../membership.ts";
import { dropStoredNodeTokens, staleKeyrings } from "../stored-secrets.ts";
import { needsRestart, updateNode } from "../update-node.ts";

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

/** Returns the `addresses` that neither `listed` nor `retry_join` has, with the gossip port of those. */
function newJoinAddresses(
  machine: Machine,
  addresses: readonly string[],
  listed: readonly string[],
): readonly string[] {
  const { config } = loadWrittenConfig(machine);
  const known = [...listed, ...config.join.retryLan];
  const hosts = new Set(known.map((text) => parseServerAddress(text).host));
  const port = known.flatMap((text) => parseHostPort(text)?.port ?? [])[0] ?? config.ports.serfLan;
  return addresses.flatMap((text) => {
    const { host } = parseServerAddress(text);
    if (hosts.has(host)) return [];
    return text.includes("provider=") ? [text] : [hostPort({ host, port })];
  });
}

async function conflictError(machine: Machine, reasons: readonly string[]): Promise<SetupError> {
  const { host, configDir, dataDir } = machine;
  const names = new Set<string>();
  for (const name of Object.values(fileNames)) {
    if (await host.files.exists(join(configDir, name))) names.add(name.replace(/\/.*/u, ""));
  }
  return new SetupError(
    [
      ...reasons,
      "To give that up, stop the agent, move its files aside, and repeat the command:",
      moveAsideCommand(machine, configDir, [...names]),
      ...((await host.files.exists(join(dataDir, "node-id"))) ? [moveAsideCommand(machine, dataDir)] : []),
    ].join("\n"),
  );
}

interface Enrollment extends Attempt, Findings {
  readonly step: EnrollStep;
  readonly cluster: FoundCluster;
}

interface Prepared {
  readonly plan: NodePlan;
  readonly config: Config;
  readonly recoveryToken: string;
  /** Only the tokens are known to be stale, and a running agent takes those without a restart. */
  readonly mayRun: boolean;
}

type Outcome = "changed" | "unchanged" | "inspect-again";

/** A running agent may receive a log, and then fail to report it. The third inspection finds it stopped. */
const inspectionsMax = 3;

/** A server that has lost its log must not vote under its old ID. The marker goes last, with the log. */
const quarantinedFiles = [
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
  const planned = {
    ...(CAKey === "" ? {} : { [fileNames.caKey]: CAKey }),
    [fileNames.ca]: (CAs ?? []).map((pem) => `${pem.trim()}\n`).join(""),
    ...files,
  };
  await moveGeneratedAside(machine);
  await moveReplacedAside(machine, planned);
  await writeConfigFiles(machine, planned);
}

/** Returns `undefined` if the log must be inspected again. */
async function prepare(machine: Machine, enrollment: Enrollment): Promise<Prepared | undefined> {
  const { step, invitation, isServer, cluster, log, stored, membership } = enrollment;
  const { datacenter: Datacenter, domain: Domain } = invitation;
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
  if (isServer) await requireFreeKeyPath(machine);
  if (step === "enroll-unused") await requireUnusedData(machine, log, cluster.identity);

  const isMember = step === "enroll-member";
  const lacksTokens = membership?.kind === "stale" && membership.lacksTokens === true;
  const mayRun = isMember && lacksTokens && !needsRestart(machine, config);
  // A member's unit runs until the invitation is accepted: the quorum may need it, and a refusal must not stop it.
  const keepsRunning =
    (isMember && machine.hasUnit) ||
    (mayRun && (await tryLocalRequests(machine, [apiRoute("GET /v1/agent/self")])));

  const isUnidentified = isUnreported(log);
  if (isUnidentified || !keepsRunning) await stopAgent(machine);
  // The agent may have received a log or a snapshot before it stopped.
  if (isUnidentified || (await inspectLog(machine)).kind !== log.kind) return undefined;

  await requireFreePorts(config, isAgentRunning(machine) ? loadWrittenConfig(machine).config : undefined);
  return { plan, config, recoveryToken, mayRun };
}

async function configure(machine: Machine, enrollment: Enrollment): Promise<Outcome> {
  const { step, invitation, addresses, isServer, cluster, log, stored } = enrollment;
  const { caHash, datacenter: Datacenter, id: ID, secret: Secret, role: Role } = invitation;
  assert(
    step === "enroll-member" || log.kind === "none" || log.kind === "awaits-restore",
    "only a member brings a log",
  );
  assert(
    (step === "enroll-quarantined") === (log.kind === "awaits-restore"),
    "only a quarantined log is set aside",
  );

  const prepared = await prepare(machine, enrollment);
  if (prepared === undefined) return "inspect-again";
  const { plan, config, recoveryToken, mayRun } = prepared;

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
  if (step === "enroll-quarantined") {
    await setDataAside(machine, quarantinedFiles);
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
  await saveProgress(machine, { ...progress, completedBy: ID, clusterId: cluster.identity.ClusterID });
  machine.out(
    `Configured ${config.nodeName} at ${config.addresses.advertiseLan} as a ${Role} of ${Datacenter}.`,
  );

  if (isServer) await requireEngine(machine, reply.ExternalLog);
  else {
    await resetClusterChoice(
      machine,
      must(cluster.servers[0], "a server has responded"),
      cluster.identity.ClusterID,
    );
  }
  return "changed";
}

async function keepMember(machine: Machine, attempt: Attempt, membership: Membership): Promise<Outcome> {
  const reply = membership.kind === "valid" ? membership.reply : undefined;
  const detectedAddress = reply?.sourceAddress ?? detectAddress(machine.host.network);
  const plan = { isServer: attempt.isServer, detectedAddress };
  const listed = reply?.RetryJoin ?? [];
  // Servers that have all moved elect no leader until they find each other, and may verify nothing without one.
  const given = reply?.HasLeader === true ? [] : newJoinAddresses(machine, attempt.addresses, listed);
  const hasChanged = await updateNode(machine, plan, [...listed, ...given]);
  if (attempt.isServer) await requireEngine(machine, reply?.ExternalLog);
  else if (reply !== undefined) await resetClusterChoice(machine, reply.server, reply.ClusterID);
  if (!hasChanged) machine.out("This machine has already joined. No file has changed.");
  if (membership.kind === "unknown") machine.out(unconfirmedWarning);
  return hasChanged ? "changed" : "unchanged";
}

async function runStep(machine: Machine, attempt: Attempt, findings: Findings): Promise<Outcome> {
  const { facts, log, identity, membership, cluster } = findings;
  const step = joinStep(facts);

  switch (step) {
    case "refuse-cluster":
      throw await conflictError(machine, [
        "this machine has another cluster's configuration.",
        ...describeIdentities(identity, cluster?.identity),
      ]);
    case "refuse-role":
      throw await conflictError(machine, [
        `this machine has joined in another role. To keep it, invite it ${attempt.isServer ? "without" : "with"} -server.`,
      ]);
    case "refuse-log":
      // Only rejects: the log of a running agent is uncertain.
      if (!machine.hasUnit && facts.record !== "own") await stopAgent(machine);
      throw foreignData(machine, log, cluster?.identity);
    case "keep":
      assert(membership !== undefined, "only a member is kept");
      return keepMember(machine, attempt, membership);
    case "enroll-member":
    case "enroll-emptied":
    case "enroll-quarantined":
    case "enroll-unused":
      assert(cluster !== undefined, "only a verified server receives the invitation");
      return withAdvice(machine, findings, configure(machine, { ...attempt, ...findings, cluster, step }));
    default:
      return unreachable(step);
  }
}

export async function joinCluster(context: SetupContext, options: JoinOptions): Promise<SetupResult> {
  const invitation = findInvitation(options.invitation);
  if (invitation === undefined) {
    throw new SetupError(
      'the invitation is incomplete, or from a newer release: it is the last word of the command that "cluster invite" prints',
    );
  }
  if (options.isServer !== (invitation.role === "server")) {
    throw new SetupError(
      `this invitation is for a ${invitation.role}: ${options.isServer ? "remove" : "add"} -server, or make another`,
    );
  }
  if (options.addresses.length === 0) throw new SetupError("give a server's address with -address");
  if (options.isServer) requireServerSupport();

  const machine = await inspectMachine(context);
  warnOfReadOnlyData(machine);
  await refuseClone(machine);

  const attempt = { ...options, invitation };
  for (let count = 0; count < inspectionsMax; count++) {
    const outcome = await runStep(machine, attempt, await inspectJoin(machine, attempt));
    if (outcome !== "inspect-again") return startAgent(machine, { hasChanged: outcome === "changed" });
  }
  throw new SetupError(
    `the log in ${machine.dataDir} keeps changing: stop the agent, and repeat the command`,
  );
}
