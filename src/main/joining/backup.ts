/** The snapshot of `cluster init -restore`. */
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { settingAt, type SettingTree } from "../../config/settings.ts";
import { parseSource } from "../../config/sources.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { bootstrapIndex, findTokenBySecret } from "../../state/acl/tables.ts";
import { StateStore } from "../../state/store/store.ts";
import { SnapshotMeta, unpackedBytesMax, unpackState } from "../../wire/snapshot/archive.ts";
import { fileNames, readManagementToken, SetupError, type Machine } from "./machine.ts";
import { isPermanentManagement } from "../../server/joining/tokens.ts";
import { archiveBytesMax } from "../../ports/snapshots.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import type { Clock } from "../../lib/clock.ts";
import { readUserState } from "../../ports/user-state.ts";
import { MemoryLimitError } from "../../lib/scheduling/memory-guard.ts";
import { openTwice } from "../../cli/commands/snapshot/two-passes.ts";
import { getService, nodes } from "../../state/catalog/tables.ts";

export interface Backup {
  /** May be read once. */
  readonly archive: ByteSource;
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
    const { files, clock } = machine.host;
    const [first, archive] = await openTwice(files, path);
    if (((await files.size(path)) ?? 0) > archiveBytesMax) {
      throw new SetupError(`it is larger than ${archiveBytesMax} bytes`);
    }
    const { meta, store } = await decodeArchive(clock, first);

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
      datacenter: datacenterOf(store),
      servers: (meta.Configuration.Servers ?? []).map(({ Address }) => Address),
      aclResetIndex: store.maxIndex(bootstrapIndex),
      hasManagementToken: token !== undefined && isPermanentManagement(token),
      unknownSecrets: unknownIn(tree),
    };
  } catch (cause) {
    if (!(cause instanceof ProconsulError)) throw cause;
    const remedy = cause instanceof MemoryLimitError ? ". Use a machine with more memory" : "";
    throw new SetupError(`cannot restore ${path}: ${cause.message}${remedy}. No file has changed`, { cause });
  }
}

async function decodeArchive(
  clock: Clock,
  archive: ByteSource,
): Promise<{ readonly meta: SnapshotMeta; readonly store: StateStore }> {
  let meta = SnapshotMeta.zero;
  async function* state(): AsyncGenerator<Uint8Array> {
    meta = yield* unpackState(archiveTools, archive, { bytesMax: unpackedBytesMax });
  }

  const store = new StateStore();
  const complete = await readUserState({ clock, machine: stateMachine(store) }, state());
  (await complete()).install();
  return { meta, store };
}

/** Other nodes may come from the snapshot of another datacenter. Servers renew their own entries. */
function datacenterOf(store: StateStore): string {
  const server = nodes
    .all(store)
    .find(({ Node, Datacenter }) => Datacenter !== "" && getService(store, Node, "consul") !== undefined);
  return server?.Datacenter ?? "";
}
