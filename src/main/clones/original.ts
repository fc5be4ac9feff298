/** Refuses to replace a detected address while the machine that this one was cloned from has it. */
import { join } from "node:path";
import { interfaceOf, type DetectedAddress } from "../../config/address/detected-address.ts";
import type { HostNetwork } from "../../config/address/host-network.ts";
import type { Config } from "../../config/config.ts";
import { lastAddressOf } from "../../gossip/core/serf/snapshot.ts";
import { hasNodeId } from "../../gossip/node/identity-probe.ts";
import { StreamClient } from "../../gossip/node/stream-client.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { DecodeError, ProconsulError } from "../../lib/errors.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { hostPort, parseHostPort, type NetAddress } from "../../lib/net.ts";
import { systemAead, systemNonces } from "../../runtime/aead.ts";
import { systemClock } from "../../runtime/clock.ts";
import { isLink, readOwned, removeOwned, writeOwned, type Account } from "../../runtime/joining/files.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { Keyring, parseKeyringFile } from "../../wire/gossip/keyring.ts";

/** Allows for one lost SYN. A machine that has moved waits this long, once, if its last address is silent. */
const timeoutMs = 2_000;
/** Holds the node ID and the original's gossip address. */
const refusalFile = "clone-of";

class CloneError extends ProconsulError {
  readonly code = "clone";
}

export interface CloneCheck {
  readonly config: Config;
  readonly dataDir: string;
  readonly detected: DetectedAddress;
  readonly network: HostNetwork;
  readonly hasBindFlag: boolean;
  /** This machine's own agent could answer the probe. It has made the check at its start. */
  readonly isAgentRunning?: boolean;
  /** The agent's user, if the Linux package is being set up. */
  readonly owner?: Account | undefined;
}

/** Follows no link of the agent's user on behalf of root. */
async function readSerfFile({ dataDir, owner }: CloneCheck, name: string): Promise<string | undefined> {
  const folder = join(dataDir, "serf");
  return owner !== undefined && (await isLink(folder)) ? undefined : readOwned(join(folder, name));
}

/** Reads the address that the gossip snapshot has for this node, since every release keeps that current. */
async function readLastAddress(check: CloneCheck): Promise<NetAddress> {
  const { config, detected } = check;
  const { serfLanBind, serfLanAdvertise } = config.addresses;
  const recorded = { host: detected.recorded, port: serfLanBind.port };
  // The snapshot has the advertised address. A given one does not show a move.
  if (serfLanAdvertise.host !== detected.current) return recorded;
  const snapshot = (await readSerfFile(check, "local.snapshot")) ?? "";
  return parseHostPort(lastAddressOf(snapshot, config.nodeName) ?? "") ?? recorded;
}

/** Chooses the keys as `openKeyring` does, but writes no file. */
async function readKeyring(check: CloneCheck): Promise<Keyring | undefined> {
  const { gossip } = check.config;
  const stored = gossip.keyringFile ? await readSerfFile(check, "local.keyring") : undefined;
  try {
    if (stored !== undefined) return parseKeyringFile(stored);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  const key = gossip.encryptKey === undefined ? undefined : fromBase64(gossip.encryptKey);
  return key && Keyring.of([key]);
}

async function openClient(check: CloneCheck): Promise<StreamClient> {
  const { verifyIncoming, verifyOutgoing } = check.config.gossip;
  const keyring = await readKeyring(check);
  const encryption = keyring && { keyring, aead: systemAead, nonces: systemNonces };
  return new StreamClient({
    net: systemNet,
    clock: systemClock,
    metrics: noMetrics,
    security: () => ({ encryption, verifyIncoming, verifyOutgoing, label: "", compression: true }),
    localHost: undefined,
  });
}

/** Rejects if another process has this node's ID at its last address, or had it at an earlier attempt. */
export async function requireNoOriginal(check: CloneCheck): Promise<void> {
  const { config, dataDir, detected, network, owner } = check;
  const nodeId = config.nodeId ?? (await readOwned(join(dataDir, "node-id")))?.trim().toLowerCase();
  if (nodeId === undefined) return;
  const path = join(dataDir, refusalFile);
  const [refusedId, refusedAt = ""] = (await readOwned(path))?.split("\n") ?? [];
  const refused = refusedId === nodeId ? parseHostPort(refusedAt) : undefined;
  const to = refused ?? (await readLastAddress(check));
  const { serfLanBind, serfLanAdvertise } = config.addresses;
  const isGiven = check.hasBindFlag || ![serfLanBind.host, serfLanAdvertise.host].includes(detected.current);
  if (isGiven || interfaceOf(network, to.host) !== undefined) return removeOwned(path);
  if (refused === undefined) {
    if (check.isAgentRunning === true) return;
    if (!(await hasNodeId(await openClient(check), { to, timeoutMs }, nodeId))) return;
    await writeOwned(path, `${nodeId}\n${hostPort(to)}\n`, { mode: 0o600, owner });
  }
  const { cloneRemedies } = await import("./remedies.ts");
  const verb = refused === undefined ? "has" : "had, at an earlier attempt,";
  const fact = `this machine is a clone of ${config.nodeName}: the agent at ${hostPort(to)} ${verb} the same node ID.`;
  const remedies = await cloneRemedies({ dataDir, detected, network, isServer: config.server });
  throw new CloneError([fact, ...remedies].join("\n"));
}
