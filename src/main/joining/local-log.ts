/** The Raft log in this machine's data directory, as `cluster init` and `cluster join` find it. */
import { basename, join } from "node:path";
import { apiRoute } from "../../client/http/route.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { isDamage } from "../../lib/errors/storage-error.ts";
import type { NetAddress } from "../../lib/net.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { storedLogOf } from "../../raft/node/stored-log.ts";
import { checkDataFormat } from "../../runtime/data/data-format.ts";
import { syncDirectory } from "../../runtime/data/sync.ts";
import { markerPath } from "../../runtime/etcd/marker.ts";
import { createDirectory } from "../../runtime/joining/files.ts";
import { readRestoreMarker } from "../../runtime/joining/restore-marker.ts";
import { refuseForeignLog } from "../../runtime/raft-store/foreign-log.ts";
import type { ClusterDescription } from "../../wire/joining/structs.ts";
import { awaitsRepair } from "../server/raft-stores.ts";
import { withCopiedStores, withFileErrors } from "../server/stopped-server.ts";
import { isAgentRunning, openLocalApi } from "./local-agent.ts";
import { SetupError, type Machine } from "./machine.ts";
import { readProgress } from "./progress.ts";
import { loadWrittenConfig } from "./settings.ts";
import { callOnce } from "../../rpc/single-call.ts";
import { openJoinChannel } from "../../runtime/joining/channel.ts";
import { clusterDescribe } from "../../wire/joining/methods.ts";

const statusTimeoutMs = 30_000;

export type LogIdentity = Pick<ClusterDescription, "ClusterID" | "LastIndex">;

export interface LocalLog {
  readonly kind: "none" | "awaits-restore" | "damaged" | "usable";
  /** Known for the usable log of a server that is stopped, or responds on its RPC port. */
  readonly identity?: LogIdentity;
}

async function describeRunning({ host }: Machine, at: NetAddress): Promise<LocalLog> {
  const call = {
    method: clusterDescribe,
    request: {},
    timeoutMs: statusTimeoutMs,
    signal: new AbortController().signal,
  };
  const identity = await callOnce(await openJoinChannel(at, "unverified"), host.clock, call);
  return identity.LastIndex === 0 ? { kind: "none" } : { kind: "usable", identity };
}

/** An agent that does not respond counts as having a log. */
async function inspectRunning(machine: Machine): Promise<LocalLog> {
  try {
    const { addresses } = loadWrittenConfig(machine).config;
    const [listener] = addresses.http;
    if (listener === undefined) return await describeRunning(machine, addresses.rpcBind);
    using api = await openLocalApi(machine, listener, "");
    const peers = await api.client.json({
      ...apiRoute("GET /v1/status/peers"),
      signal: AbortSignal.timeout(statusTimeoutMs),
    });
    return Array.isArray(peers) && peers.length === 0
      ? { kind: "none" }
      : await describeRunning(machine, addresses.rpcBind);
  } catch (error) {
    if (error instanceof ProconsulError) return { kind: "usable" };
    throw error;
  }
}

/** Changes nothing. Rejects for a log of Consul, of a later release, or in etcd without a completed setup. */
export async function inspectLog(machine: Machine): Promise<LocalLog> {
  const { host, dataDir } = machine;
  const raft = join(dataDir, "raft");
  checkDataFormat(dataDir);
  if (await host.files.exists(markerPath(dataDir))) {
    if ((await readProgress(machine))?.completedBy) {
      return { kind: "usable", identity: { ClusterID: "", LastIndex: 0 } };
    }
    throw new SetupError(
      `${markerPath(dataDir)} shows that this server keeps its log in etcd, and this command sets up only Raft. Edit the files in ${machine.configDir} instead, and restart the agent`,
    );
  }

  if (!(await host.files.exists(raft))) return { kind: "none" };
  if ((await readRestoreMarker(dataDir)) !== undefined) return { kind: "awaits-restore" };
  if (isAgentRunning(machine)) return inspectRunning(machine);
  refuseForeignLog(raft);

  try {
    return await withFileErrors(() =>
      withCopiedStores(dataDir, async (stores): Promise<LocalLog> => {
        const { lastIndex: LastIndex } = await storedLogOf(stores);
        if (LastIndex > 0) {
          return {
            kind: "usable",
            identity: { ClusterID: stores.store.hardState.clusterId ?? "", LastIndex },
          };
        }
        const wasDamaged = awaitsRepair(stores) && (await host.files.exists(join(raft, "damaged")));
        return { kind: wasDamaged ? "damaged" : "none" };
      }),
    );
  } catch (error) {
    if (isDamage(error)) return { kind: "damaged" };
    throw error;
  }
}

export function asideName({ host }: Machine): string {
  return `aside-${new Date(host.clock.wallMs()).toISOString().replaceAll(/[-:.]/gu, "")}`;
}

/** Moves entries of the data directory, in order, into a new directory within it. */
export async function setDataAside(machine: Machine, names: readonly string[]): Promise<void> {
  const { host, out, dataDir, account: owner } = machine;
  const present: string[] = [];
  for (const name of names) if (await host.files.exists(join(dataDir, name))) present.push(name);
  if (present.length === 0) return;
  const target = join(dataDir, asideName(machine));
  await createDirectory(target, { mode: 0o700, owner });
  for (const name of present) await host.files.rename(join(dataDir, name), join(target, basename(name)));
  for (const folder of [target, dataDir]) await syncDirectory(folder);
  out(`Moved ${present.join(", ")} to ${target}.`);
}

/** Returns an indented shell command. It leaves `directory` itself, which may be a mount point. */
export function moveAsideCommand(machine: Machine, directory: string, patterns = ["*"]): string {
  const target = shellWord(`${directory}.${asideName(machine)}`);
  const sources = patterns.map((pattern) => `${shellWord(directory)}/${pattern}`).join(" ");
  const command = `mkdir -m 700 ${target} && mv ${sources} ${target}`;
  return `  ${machine.account === undefined ? command : `sudo sh -c ${shellWord(command)}`}`;
}

/** Returns one indented line for each known identity. */
export function describeIdentities(local?: LogIdentity, inviting?: LogIdentity): readonly string[] {
  return Object.entries({ "This machine": local, "The inviting server": inviting }).flatMap(([name, one]) =>
    one === undefined
      ? []
      : [`  ${name}: cluster ID ${one.ClusterID || "unknown"}, last index ${one.LastIndex || "unknown"}`],
  );
}

/** Tests whether the log only counts as usable, because its running agent has not described it. */
export function isUnreported({ kind, identity }: LocalLog): boolean {
  return kind === "usable" && identity === undefined;
}

export function unreportedLog({ dataDir, hasUnit }: Machine): SetupError {
  return new SetupError(
    `an agent is running on ${dataDir}, but does not report whether it has a log. It may still be starting. ` +
      `Repeat the command once it responds, or stop it first${hasUnit ? ' with "sudo systemctl stop proconsul"' : ""}`,
  );
}

export function foreignData(machine: Machine, log: LocalLog, inviting?: LogIdentity): SetupError {
  if (isUnreported(log)) return unreportedLog(machine);

  return new SetupError(
    [
      `${machine.dataDir} holds another cluster's data, which may be its only copy.`,
      ...describeIdentities(log.identity, inviting),
      "To leave that cluster, stop the agent, move the data aside, and repeat the command:",
      moveAsideCommand(machine, machine.dataDir),
    ].join("\n"),
  );
}
