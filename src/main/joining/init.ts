/** `cluster init`: makes the first server, also from a restored configuration directory. */
import { randomBytes, randomUUID } from "node:crypto";
import { join } from "node:path";
import type { SetupContext } from "../../cli/host.ts";
import { isIdle, type HostNetwork } from "../../config/address/host-network.ts";
import type { Config } from "../../config/config.ts";
import { hostPort, parseHostPort } from "../../lib/net.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { requireServerSupport } from "../../runtime/windows/system.ts";
import { bootstrap } from "./bootstrap.ts";
import { httpAddress, isAgentRunning, startAgent } from "./local-agent.ts";
import {
  fileNames,
  inspectMachine,
  moveGeneratedAside,
  readOptional,
  SetupError,
  writeConfigFiles,
  type Machine,
} from "./machine.ts";
import { foreignData, requireFreePorts, requireUnusedData, warnOfReadOnlyData } from "./preflight.ts";
import { authoritiesByHash, newProgress, readProgress, saveNodeId, saveProgress } from "./progress.ts";
import {
  loadWrittenConfig,
  nodeSettings,
  previewConfig,
  renderNodeFile,
  renderSecurityFile,
  requireNoConflicts,
  securitySettings,
} from "./settings.ts";

const caDays = 3_653;
const hourMs = 3_600_000;
const probeTimeoutMs = 2_000;

/** Returns the first address on the default route's interface, or else the only address. Prefers IPv4. */
function detectAddress(network: HostNetwork): string | undefined {
  const running = network.interfaces().filter((one) => !isIdle(one) && !one.flags.includes("loopback"));
  const routed = running.filter(({ name }) => name === network.defaultInterface());
  const all = (routed.length > 0 ? routed : running)
    .flatMap(({ addresses }) => addresses.map((cidr) => cidr.replace(/\/\d+$/u, "")))
    .filter((address) => !/^(?:fe80:|169\.254\.)/u.test(address));
  const ipv4 = all.filter((address) => !address.includes(":"));
  const candidates = ipv4.length > 0 ? ipv4 : all;
  return routed.length > 0 || candidates.length === 1 ? candidates[0] : undefined;
}

/** Returns the files of a new cluster, in the order of writing. */
async function createSecrets(
  machine: Machine,
  datacenter: string | undefined,
): Promise<Record<string, string>> {
  const { host, user, configDir } = machine;
  const nowMs = host.clock.wallMs();
  if (nowMs < Date.parse(host.build.buildDate) - 24 * hourMs)
    throw new SetupError(
      `the clock shows ${new Date(nowMs).toISOString()}, which is before this release: set it first`,
    );
  const Datacenter = (datacenter ?? user.text("datacenter") ?? "dc1").toLowerCase();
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

/** Refuses to start a second cluster beside servers that the configuration names. */
async function requireNoSurvivor({ host, previous }: Machine, config: Config): Promise<void> {
  for (const address of [...previous.strings("retry_join"), ...config.join.retryLan]) {
    if (address.includes("provider=")) continue;
    const to = parseHostPort(address) ?? { host: address, port: config.ports.serfLan };
    if (await host.canConnect(to, probeTimeoutMs))
      throw new SetupError(
        `the agent at ${hostPort(to)}, from retry_join, is running. To add this machine to its cluster, use "cluster join"`,
      );
  }
}

/** The first server has no `retry_join`, so it cannot tell its own loss from the cluster's. */
function announceRebuild({ host, out, dataDir }: Machine, { datacenter, nodeName }: Config): void {
  out(
    `Warning: creating ${datacenter} again, empty, with its old keys. That is right only if every server is lost.`,
  );
  out(`If another server survives, interrupt this command, stop this machine's agent, and empty ${dataDir}.`);
  out(
    `Then join with an invitation from that server:\n  ${host.programName} cluster invite -server -node=${nodeName}`,
  );
}

async function createCluster(machine: Machine, datacenter: string | undefined): Promise<void> {
  const { host, out, configDir, securityText } = machine;
  const read = (name: string): Promise<string | undefined> => readOptional(machine, join(configDir, name));
  const plan = { isServer: true, detectedAddress: detectAddress(host.network), retryJoin: [] };
  requireNoConflicts(machine, nodeSettings(machine, plan));
  const secrets =
    securityText === undefined
      ? await createSecrets(machine, datacenter)
      : { [fileNames.security]: securityText };
  const nodeFile = { [fileNames.node]: renderNodeFile(machine, plan) };
  const { config } = previewConfig(machine, {
    ...nodeFile,
    [fileNames.security]: secrets[fileNames.security] ?? "",
  });
  const progress = await readProgress(machine);
  const isResumed =
    progress?.completedBy === "" && authoritiesByHash((await read(fileNames.ca)) ?? "").has(progress.caHash);
  if (!isResumed) await requireUnusedData(machine, config);
  else if (isAgentRunning(machine))
    throw new SetupError(
      `an agent is running on ${machine.dataDir}. A killed "cluster init" leaves one with the flag -bootstrap: stop it, and repeat the command`,
    );
  await requireFreePorts(config);
  await requireNoSurvivor(machine, config);
  const isRestored = securityText !== undefined && !isResumed;
  if (isRestored) announceRebuild(machine, config);

  await moveGeneratedAside(machine);
  const managementToken = (await read(fileNames.managementToken))?.trim() || randomUUID();
  await writeConfigFiles(machine, {
    ...nodeFile,
    [fileNames.managementToken]: `${managementToken}\n`,
    ...secrets,
  });
  const [caHash = ""] = authoritiesByHash((await read(fileNames.ca)) ?? "").keys();
  const started = newProgress(caHash);
  await saveProgress(machine, started);
  await saveNodeId(machine, config, await read(fileNames.nodeId));
  await bootstrap(machine, managementToken);
  await saveProgress(machine, { ...started, completedBy: "init" });
  out(
    `Created the datacenter ${config.datacenter}, with ${config.nodeName} at ${config.addresses.advertiseLan}.`,
  );
  if (isRestored)
    out("Kept the CA, the gossip key and the tokens. Restore your snapshot before you invite servers.");
}

function printNextCommand(machine: Machine): void {
  const { host, out, account, configDir } = machine;
  const [address] = loadWrittenConfig(machine).config.addresses.http.map(httpAddress);
  const words = [
    ...(account === undefined ? [] : ["sudo"]),
    `${host.programName} cluster invite -server -uses=2`,
    ...(account === undefined ? [`-config-dir=${shellWord(configDir)}`] : []),
    ...(address === undefined || address === "127.0.0.1:8500" ? [] : [`-http-addr=${shellWord(address)}`]),
  ];
  out(`The management token is in ${join(configDir, fileNames.managementToken)}.`);
  out(`Next, invite two more servers:\n  ${words.join(" ")}`);
}

export async function initCluster(context: SetupContext, datacenter: string | undefined): Promise<void> {
  requireServerSupport();
  const machine = await inspectMachine(context);
  warnOfReadOnlyData(machine);
  const { previous, configDir, securityText, flags, out } = machine;
  if (securityText !== undefined) {
    if (previous.bool("server") === false)
      throw new SetupError(`${configDir} configures a client of an existing cluster`);
    for (const [key, given] of [
      ["datacenter", datacenter?.toLowerCase()],
      ["node_name", flags.node],
    ] as const) {
      const stored = previous.text(key) ?? given;
      if (given !== undefined && given !== stored)
        throw new SetupError(
          `${configDir} belongs to an existing cluster, with ${key} = "${stored}", which cannot change`,
        );
    }
  }
  const completedBy = (await readProgress(machine))?.completedBy ?? "";
  if (completedBy === "") await createCluster(machine, datacenter);
  else if (completedBy !== "init" || securityText === undefined) throw foreignData(machine);
  else out("The cluster already exists. No file has changed.");
  await startAgent(machine);
  printNextCommand(machine);
}
