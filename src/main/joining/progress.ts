/** The record in the data directory that ties it to one cluster, and lets an interrupted command resume. */
import { createHash, randomBytes, randomUUID } from "node:crypto";
import { join } from "node:path";
import type { Config } from "../../config/config.ts";
import { nodeIdProblem } from "../../config/node-id.ts";
import { pemSections, renderPem } from "../../lib/tls/pem.ts";
import { createDirectory, readOwned, writeOwned } from "../../runtime/joining/files.ts";
import { fileNames, readOptional, writeConfigFiles, type Machine } from "./machine.ts";
import { setupRecordName } from "../../runtime/joining/setup-record.ts";

/** Stored as one line for each field. */
export interface Progress {
  readonly caHash: string;
  readonly machineKey: string;
  /** "init" or the invitation's ID, once only the agent's start remains. */
  readonly completedBy: string;
  /** "init" for a cluster's first `init`, "join" or "rebuild"; "" if the file lacks it. */
  readonly startedBy: string;
  /** The inviting cluster's ID at the last join; "" if unknown. */
  readonly clusterId: string;
}

/** Returns the certificates of a PEM text by their SHA-256. Each value holds only the bytes that were hashed. */
export function authoritiesByHash(text: string): ReadonlyMap<string, string> {
  return new Map(
    pemSections(text)
      .flatMap(({ label, bytes }) => (label === "CERTIFICATE" && bytes !== undefined ? [bytes] : []))
      .map((bytes) => [createHash("sha256").update(bytes).digest("hex"), renderPem("CERTIFICATE", bytes)]),
  );
}

export async function readProgress(machine: Machine): Promise<Progress | undefined> {
  const text = await readOwned(join(machine.dataDir, setupRecordName));
  if (text === undefined) return undefined;
  const [caHash = "", machineKey = "", completedBy = "", startedBy = "", clusterId = ""] = text.split("\n");
  return { caHash, machineKey, completedBy, startedBy, clusterId };
}

export function newProgress(caHash: string, startedBy: "init" | "join" | "rebuild"): Progress {
  return { caHash, machineKey: randomBytes(32).toString("hex"), completedBy: "", startedBy, clusterId: "" };
}

/** Reports whether the data directory belongs to the configuration. The node ID ties them after the CA was replaced. */
export async function ownsData(machine: Machine, progress: Progress | undefined): Promise<boolean> {
  const { configDir, dataDir, securityText } = machine;
  if (progress === undefined || securityText === undefined) return false;
  const authorities = await readOptional(machine, join(configDir, fileNames.ca));
  if (authoritiesByHash(authorities ?? "").has(progress.caHash)) return true;
  const id = await readOptional(machine, join(configDir, fileNames.nodeId));
  return id !== undefined && id.trim() === (await readOwned(join(dataDir, "node-id")))?.trim();
}

export async function writeDataFile(
  { dataDir, account: owner }: Machine,
  name: string,
  text: string,
): Promise<void> {
  await createDirectory(dataDir, { mode: 0o700, owner });
  await writeOwned(join(dataDir, name), text, { mode: 0o600, owner });
}

export function saveProgress(machine: Machine, progress: Progress): Promise<void> {
  return writeDataFile(
    machine,
    setupRecordName,
    `${progress.caHash}\n${progress.machineKey}\n${progress.completedBy}\n${progress.startedBy}\n${progress.clusterId}\n`,
  );
}

/**
 * Stores the node ID, with a copy in the configuration directory: a snapshot reserves the node's name for that ID.
 * It is no setting, because a server that has lost its disk must not vote under its old ID.
 */
export async function saveNodeId(machine: Machine, config: Config, restoredId?: string): Promise<string> {
  const stored = await readOwned(join(machine.dataDir, "node-id"));
  const candidates = [config.nodeId, restoredId, stored].map((text) => text?.trim().toLowerCase() ?? "");
  const id = candidates.find((text) => nodeIdProblem(text) === undefined) ?? randomUUID();
  for (const name of ["node-id", "node-id.copy"]) await writeDataFile(machine, name, id);
  await writeConfigFiles(machine, { [fileNames.nodeId]: `${id}\n` });
  return id;
}
