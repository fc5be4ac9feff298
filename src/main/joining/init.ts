/** `cluster init`: makes the first server, also from a restored configuration directory. */
import { randomBytes, randomUUID } from "node:crypto";
import { join } from "node:path";
import type { InitOptions, SetupContext, SetupResult } from "../../cli/host.ts";
import type { Config } from "../../config/config.ts";
import { awaitsRestoreRemedies, awaitsRestoreText } from "../../domain/joining/remedies.ts";
import { assert, unreachable } from "../../lib/assert.ts";
import { hostPort } from "../../lib/net.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { markerPath } from "../../runtime/etcd/marker.ts";
import { readRestoreMarker, removeRestoreMarker } from "../../runtime/joining/restore-marker.ts";
import { readKnownVoters } from "../../runtime/raft-store/known-voters.ts";
import { requireServerSupport } from "../../runtime/windows/system.ts";
import { isUuid } from "../../server/acl/common.ts";
import { refuseClone } from "../clones/setup.ts";
import { loadBackup, type Backup } from "./backup.ts";
import { bootstrap } from "./bootstrap.ts";
import { initStep } from "./init-step.ts";
import { httpAddress, startAgent, stopAgent } from "./local-agent.ts";
import {
  asideName,
  foreignData,
  inspectLog,
  isUnreported,
  moveAsideCommand,
  unreportedLog,
  type LocalLog,
} from "./local-log.ts";
import {
  fileNames,
  inspectMachine,
  moveGeneratedAside,
  readManagementToken,
  readOptional,
  SetupError,
  writeConfigFiles,
  type Machine,
} from "./machine.ts";
import { moveReplacedAside, requireAuthorityKey, requireFreeKeyPath } from "./files/operator-files.ts";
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
  detectAddress,
  loadWrittenConfig,
  nodeSettings,
  previewConfig,
  renderNodeFile,
  renderSecurityFile,
  requireNoConflicts,
  securitySettings,
} from "./settings.ts";
import { hasLiveVoter, rememberedServers, requireNoSurvivor } from "./survivors.ts";
import { checkMembership, rejoinAdvice, unconfirmedWarning, type Membership } from "./membership.ts";
import { updateNode } from "./update-node.ts";

const caDays = 3_653;
const hourMs = 3_600_000;

/** Returns the files of a new cluster, in the order of writing. */
async function createSecrets(
  machine: Machine,
  datacenter: string | undefined,
  backup: Backup | undefined,
): Promise<Record<string, string>> {
  const { host, user, configDir } = machine;
  const nowMs = host.clock.wallMs();
  if (nowMs < Date.parse(host.build.buildDate) - 24 * hourMs) {
    throw new SetupError(
      `the clock shows ${new Date(nowMs).toISOString()}, which is before this release: set it first`,
    );
  }

  const Datacenter = (datacenter ?? user.text("datacenter") ?? (backup?.datacenter || "dc1")).toLowerCase();
  const recoveryToken = randomUUID();
  const settings = securitySettings(machine, {
    isServer: true,
    recoveryToken,
    Datacenter,
    PrimaryDatacenter: Datacenter,
    GossipKey: randomBytes(32).toString("base64"),
    ACLDefaultPolicy: "deny",
    ConnectEnabled: true,
    AgentToken: randomUUID(),
    DNSToken: randomUUID(),
  });
  requireNoConflicts(machine, settings);
  await requireFreeKeyPath(machine);
  await requireAuthorityKey(machine);

  // An existing CA is never overwritten. The key is written first, so a certificate implies its key.
  const hasAuthority = await host.files.exists(join(configDir, fileNames.ca));
  // Backdated for machines whose clocks are behind.
  const request = { commonName: "", days: caDays, nowMs: nowMs - hourMs, permittedDnsNames: [], uris: [] };
  const pair = hasAuthority ? undefined : await host.certificates.createAuthority(request);

  return {
    ...(pair && { [fileNames.caKey]: pair.key, [fileNames.ca]: pair.cert }),
    [fileNames.recoveryToken]: `${recoveryToken}\n`,
    [fileNames.security]: renderSecurityFile(settings),
  };
}

/** A secret that the snapshot lacks may have been revoked, so it is replaced instead of created again. */
async function chooseManagementToken(machine: Machine, backup: Backup | undefined): Promise<string> {
  const { host, out, configDir } = machine;
  const stored = await readManagementToken(machine);
  if (stored === undefined) return randomUUID();
  // The bootstrap takes only a UUID. `moveReplacedAside` keeps the operator's file.
  if (machine.securityText === undefined && backup === undefined && !isUuid(stored)) return randomUUID();
  if (backup?.hasManagementToken !== false) return stored;

  const target = join(configDir, "setup", `${fileNames.managementToken}.${asideName(machine)}`);
  await host.files.rename(join(configDir, fileNames.managementToken), target);
  out(`The snapshot lacks this machine's management token. Moved it to ${target}, and made a new one.`);
  return randomUUID();
}

async function createCluster(
  machine: Machine,
  options: InitOptions,
  { log, isRebuild }: { readonly log: LocalLog; readonly isRebuild: boolean },
): Promise<boolean> {
  const { host, configDir, dataDir, securityText, previous } = machine;
  const { datacenter, restore, isEmpty } = options;
  const read = (name: string): Promise<string | undefined> => readOptional(machine, join(configDir, name));
  const backup = restore === undefined ? undefined : await loadBackup(machine, restore);
  const awaitsRestore = isRebuild && backup === undefined && !isEmpty;

  const plan = { isServer: true, detectedAddress: detectAddress(host.network), retryJoin: [] };
  requireNoConflicts(machine, nodeSettings(machine, plan));
  const secrets: Record<string, string> =
    securityText === undefined
      ? await createSecrets(machine, datacenter, backup)
      : { [fileNames.security]: renewUnknownSecrets(securityText, backup) };
  const nodeFile = { [fileNames.node]: await renderNodeFile(machine, plan) };
  const { config } = previewConfig(machine, {
    ...nodeFile,
    [fileNames.security]: secrets[fileNames.security] ?? "",
  });

  const remembered = await rememberedServers(machine);
  const retryJoin = [...previous.strings("retry_join"), ...config.join.retryLan];
  await requireNoSurvivor(machine, config, {
    retry_join: retryJoin,
    "the data directory": isRebuild && !awaitsRestore ? remembered : [],
    "the snapshot": backup?.servers ?? [],
  });
  await (securityText === undefined ? requireUnusedData(machine, log) : stopAgent(machine));
  // The agent may have received a log or a snapshot before it stopped.
  if ((await inspectLog(machine)).kind !== log.kind) return converge(machine, options);
  assert(!isRebuild || log.kind !== "usable", "a rebuild replaces no usable log");
  await requireFreePorts(config);
  warnOfOtherDatacenter(machine, config, backup);

  // The record precedes the configuration, which alone would look like that of a lost cluster.
  const caHash = firstCaHash(secrets[fileNames.ca] ?? (await read(fileNames.ca)));
  const started = newProgress(caHash, isRebuild ? "rebuild" : "init");
  await saveProgress(machine, started);
  await saveNodeId(machine, config, await read(fileNames.nodeId));
  await moveGeneratedAside(machine);
  const managementToken = await chooseManagementToken(machine, backup);
  const files = { ...nodeFile, [fileNames.managementToken]: `${managementToken}\n`, ...secrets };
  await moveReplacedAside(machine, files);
  await writeConfigFiles(machine, files);

  const formerServers = [...new Set([...remembered, ...retryJoin])];
  await bootstrap(machine, { managementToken, backup, formerServers: isRebuild ? formerServers : undefined });
  if (isRebuild && !awaitsRestore) await removeRestoreMarker(dataDir);
  await saveProgress(machine, { ...started, completedBy: "init" });

  if (!awaitsRestore) reportCreation(machine, config, { backup, isRebuild });
  return true;
}

function renewUnknownSecrets(securityText: string, backup: Backup | undefined): string {
  const renewSecret = (text: string, secret: string): string => text.replaceAll(secret, randomUUID());
  return (backup?.unknownSecrets ?? []).reduce(renewSecret, securityText);
}

function firstCaHash(pem = ""): string {
  const [hash = ""] = authoritiesByHash(pem).keys();
  return hash;
}

function warnOfOtherDatacenter({ out }: Machine, config: Config, backup: Backup | undefined): void {
  if (backup !== undefined && backup.datacenter !== config.datacenter) {
    out(
      `Warning: restoring a snapshot of ${backup.datacenter || "an unknown datacenter"} as ${config.datacenter}. Node identities are valid only in the datacenter that they name.`,
    );
  }
}

function reportCreation(
  machine: Machine,
  config: Config,
  { backup, isRebuild }: { readonly backup: Backup | undefined; readonly isRebuild: boolean },
): void {
  const { out, configDir } = machine;
  const verb = backup === undefined ? "Created" : "Restored";
  out(
    `${verb} the datacenter ${config.datacenter}, with ${config.nodeName} at ${config.addresses.advertiseLan}.`,
  );
  if (isRebuild) out("Keep any other old server stopped until you have moved its data aside.");

  const address = hostPort({ host: config.addresses.advertiseLan, port: config.ports.server });
  if (isRebuild && backup?.servers.includes(address) === false) {
    out(
      `The clients do not know this address. Once the agent runs, join one running client:\n  ${programOf(machine)} join -token-file=${shellWord(join(configDir, fileNames.managementToken))}${httpFlag(machine)} CLIENT_ADDRESS`,
    );
  }
}

/** `membership` is absent for a server that awaits its restore. */
async function keepCluster(
  machine: Machine,
  membership: Membership | undefined,
  hasOtherVoters: boolean,
): Promise<boolean> {
  if (membership?.kind === "stale") {
    throw new SetupError(`the cluster already exists. ${rejoinAdvice(machine, membership.cause)}`);
  }
  if (membership !== undefined) machine.out("The cluster already exists.");
  const hasChanged = await updateNode(
    machine,
    { isServer: true, detectedAddress: detectAddress(machine.host.network) },
    [],
  );
  if (!hasChanged) machine.out("No file has changed.");
  if (membership?.kind === "unknown" && hasOtherVoters) machine.out(unconfirmedWarning);
  return hasChanged;
}

/** Handles a log that no setup record ties to the configuration, as after a return from an empty disk. */
async function keepUnrecorded(machine: Machine, log: LocalLog, hasOtherVoters: boolean): Promise<boolean> {
  if (!log.identity?.ClusterID) throw foreignData(machine, log);
  const membership = await checkMembership(machine, log, []);
  if (membership.kind !== "valid" && (await readProgress(machine)) !== undefined) {
    throw foreignData(machine, log);
  }
  // Other voters refuse a foreign log, but a sole voter would serve it.
  if (membership.kind === "unknown" && !hasOtherVoters) {
    throw new SetupError(
      `cannot tell whether the log in ${machine.dataDir} belongs to this configuration. If it does, start the agent, and repeat the command`,
    );
  }
  return keepCluster(machine, membership, hasOtherVoters);
}

/** Returns the flag that names this machine's configuration, after a space; "" with the package. */
function directoryFlag({ account, configDir }: Machine): string {
  return account === undefined ? ` -config-dir=${shellWord(configDir)}` : "";
}

function httpFlag(machine: Machine): string {
  const [address = "127.0.0.1:8500"] = loadWrittenConfig(machine).config.addresses.http.map(httpAddress);
  return address === "127.0.0.1:8500" ? "" : ` -http-addr=${shellWord(address)}`;
}

function programOf({ account, host }: Machine): string {
  return `${account === undefined ? "" : "sudo "}${host.programName}`;
}

async function printNextCommands(
  machine: Machine,
  awaitsRestore: boolean,
  { restore }: InitOptions,
): Promise<void> {
  const { host, out, configDir } = machine;
  const { nodeName } = loadWrittenConfig(machine).config;
  const addressFlag = httpFlag(machine);
  const flags = directoryFlag(machine);
  const tokenPath = join(configDir, fileNames.managementToken);

  if (awaitsRestore) {
    out(
      `Warning: ${awaitsRestoreText}. Until then it talks to no other agent, and refuses reads and writes.`,
    );
    const restoreFlags = ` -token-file=${shellWord(tokenPath)}${addressFlag}`;
    for (const remedy of awaitsRestoreRemedies(nodeName, { flags, restoreFlags })) out(`- ${remedy}`);
    out("Kept the CA, the gossip key and the tokens. After a restore, only the snapshot's tokens work.");
  } else if (await host.files.exists(tokenPath)) {
    out(`The management token is in ${tokenPath}.`);
    const program = programOf(machine);
    out(`Next, invite two more servers:\n  ${program} cluster invite -server -uses=2${flags}${addressFlag}`);
    if (restore !== undefined) {
      out("For a server that keeps its former name, replace -uses=2 with -node=NAME.");
    }
  }
}

/** Returns whether it changed a file. */
async function converge(machine: Machine, options: InitOptions): Promise<boolean> {
  const { host, dataDir, securityText, previous } = machine;
  const log = await inspectLog(machine);
  const progress = await readProgress(machine);
  const isOwn = await ownsData(machine, progress);
  const isInterrupted =
    isOwn &&
    progress?.completedBy === "" &&
    // A record without `startedBy` may also be that of a rebuild or a join, so it justifies no new log.
    (progress.startedBy === "init" || (progress.startedBy === "" && log.kind === "usable")) &&
    previous.strings("retry_join").length === 0;

  const flag = options.restore === undefined ? (options.isEmpty ? "empty" : undefined) : "restore";
  const hasOtherVoters = (readKnownVoters(dataDir) ?? []).length > 0;
  const step = initStep({
    log: log.kind,
    configuration: securityText === undefined ? "new" : isInterrupted ? "interrupted" : "used",
    ownsData: isOwn,
    isComplete: (progress?.completedBy ?? "") !== "",
    hasOtherVoters,
    hasLiveVoter: log.kind === "none" && (await hasLiveVoter(machine, readKnownVoters(dataDir) ?? [])),
    flag,
  });

  switch (step) {
    case "create":
    case "rebuild":
      return createCluster(machine, options, { log, isRebuild: step === "rebuild" });
    case "keep":
      return keepCluster(
        machine,
        log.kind === "awaits-restore" ? undefined : await checkMembership(machine, log, []),
        hasOtherVoters,
      );
    case "verify-log":
      return keepUnrecorded(machine, log, hasOtherVoters);
    case "refuse-usable":
      if (isUnreported(log)) throw unreportedLog(machine);
      if (await host.files.exists(markerPath(dataDir))) {
        throw new SetupError(
          `this server keeps its log in etcd, and -${flag} rebuilds only a Raft log. A running cluster takes a backup with "${host.programName} snapshot restore FILE"`,
        );
      }
      throw new SetupError(
        `${dataDir} holds a usable log, which -${flag} never replaces. To start this server, repeat the command without -${flag}. A running cluster takes a backup with "${host.programName} snapshot restore FILE".\n` +
          `To rebuild it instead, stop every server, move the log aside, and repeat the command:\n${moveAsideCommand(machine, dataDir, ["raft"])}`,
      );
    case "refuse-damaged":
      throw new SetupError(
        `the log in ${dataDir} is damaged. To restore a backup, run "${host.programName} cluster init -restore=FILE${directoryFlag(machine)}". ` +
          `To keep what precedes the damage, run "${host.programName} operator recover salvage ${shellWord(dataDir)}"`,
      );
    default:
      return unreachable(step);
  }
}

export async function initCluster(context: SetupContext, options: InitOptions): Promise<SetupResult> {
  requireServerSupport();
  const machine = await inspectMachine(context);
  warnOfReadOnlyData(machine);
  await refuseClone(machine);

  const { previous, configDir, securityText, flags } = machine;
  if (securityText !== undefined) {
    if (previous.bool("server") === false) {
      throw new SetupError(`${configDir} configures a client of an existing cluster`);
    }
    for (const [key, given] of [
      ["datacenter", options.datacenter?.toLowerCase()],
      ["node_name", flags.node ?? machine.user.text("node_name")],
    ] as const) {
      const stored = previous.text(key) ?? given;
      if (given !== undefined && given !== stored) {
        throw new SetupError(
          `${configDir} belongs to an existing cluster, with ${key} = "${stored}", which cannot change`,
        );
      }
    }
  }

  const hasChanged = await converge(machine, options);
  const awaitsRestore = (await readRestoreMarker(machine.dataDir)) !== undefined;
  const result = await startAgent(machine, { hasChanged, awaitsRestore });
  await printNextCommands(machine, awaitsRestore, options);
  return result;
}
