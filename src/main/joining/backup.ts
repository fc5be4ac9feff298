/** The snapshot of `cluster init -restore`. */
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { settingAt, type SettingTree } from "../../config/settings.ts";
import { parseSource } from "../../config/sources.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { bootstrapIndex, findTokenBySecret } from "../../state/acl/tables.ts";
import { StateStore } from "../../state/store/store.ts";
import { readFullArchive } from "../../wire/snapshot/archive.ts";
import { fileNames, readManagementToken, SetupError, type Machine } from "./machine.ts";
import { memoryLimitBytes } from "../../runtime/host/memory-limit.ts";
import { unpackedBytesMax } from "../rpc-settings.ts";
import { originOf } from "../../client/snapshot/origin.ts";
import { isPermanentManagement } from "../../server/joining/tokens.ts";
import { archiveBytesMax } from "../../ports/snapshots.ts";

export interface Backup {
  readonly archive: Uint8Array;
  /** "" if its catalog has no server. */
  readonly datacenter: string;
  /** RPC addresses in its Raft configuration. */
  readonly servers: readonly string[];
  readonly aclResetIndex: number;
  /** The snapshot has this machine's `management.token`, with all permissions and no expiry. */
  readonly hasManagementToken: boolean;
  /** Secrets of this machine's agent and DNS tokens that the snapshot lacks. */
  readonly unknownSecrets: readonly string[];
}

/** Verifies the checksums, and decodes the whole state as a server would. */
export async function loadBackup(machine: Machine, path: string): Promise<Backup> {
  const managementToken = await readManagementToken(machine);
  const { tree } = parseSource({ name: fileNames.security, format: "hcl", text: machine.securityText ?? "" });

  try {
    const archive = await machine.host.files.read(path);
    if (archive.length > archiveBytesMax) throw new SetupError(`it is larger than ${archiveBytesMax} bytes`);
    const { meta, state } = await readFullArchive(
      archiveTools,
      archive,
      unpackedBytesMax(memoryLimitBytes()),
    );
    const store = new StateStore();
    stateMachine(store).restore(state);

    const unknownIn = (settings: SettingTree): string[] =>
      ["acl.tokens.agent", "acl.tokens.dns"]
        .map((key) => settingAt(settings, key))
        .flatMap((secret) =>
          typeof secret === "string" && secret !== "" && findTokenBySecret(store, secret) === undefined
            ? [secret]
            : [],
        );
    const stale = machine.userFiles.find((file) => unknownIn(file.tree).length > 0);
    if (stale !== undefined) {
      throw new SetupError(
        `it lacks the agent or DNS token in ${stale.name}, which may have been revoked. Remove that setting`,
      );
    }

    const token = managementToken === undefined ? undefined : findTokenBySecret(store, managementToken);
    return {
      archive,
      datacenter: originOf({ index: meta.Index, state }).datacenter,
      servers: (meta.Configuration.Servers ?? []).map(({ Address }) => Address),
      aclResetIndex: store.maxIndex(bootstrapIndex),
      hasManagementToken: token !== undefined && isPermanentManagement(token),
      unknownSecrets: unknownIn(tree),
    };
  } catch (cause) {
    if (!(cause instanceof ProconsulError)) throw cause;
    throw new SetupError(`cannot restore ${path}: ${cause.message}. No file has changed`, { cause });
  }
}
