/** Saves a snapshot to a temporary file, verifies it, then renames it. */
import { sep } from "node:path";
import { agentIdentity } from "../../../client/agent/agent.ts";
import type { HttpClient, ReadOptions } from "../../../client/http/http-client.ts";
import { leaderVersion } from "../../../client/operator/operator.ts";
import { readSnapshotArchive } from "../../../client/operator/snapshot-archive.ts";
import { snapshotSave } from "../../../client/operator/snapshot.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { ignoreFileError } from "../../../lib/errors/file-error.ts";
import { optionalStringFlag } from "../../../lib/go/flag-table.ts";
import { longWork, type LongWork } from "../../output/long-work.ts";
import { removeAbandoned, unverifiedPath, type UnverifiedHost } from "./unverified.ts";

/** Inserts the `-append-filename` parts between the file's stem and extension. */
async function appendToName(client: HttpClient, file: string, parts: string): Promise<string> {
  const wanted = parts.split(",");
  let appended = "";
  if (wanted.includes("version")) {
    const version = await orFail(
      leaderVersion(client),
      (reason) => `Error fetching version of Consul agent Leader: ${reason}`,
    );
    appended += `-${version ?? ""}`;
  }
  if (wanted.includes("dc")) {
    const { datacenter } = await orFail(
      agentIdentity(client),
      (reason) => `Error connecting to Consul agent and fetching datacenter/version: ${reason}`,
    );
    appended += `-${datacenter}`;
  }
  const dot = file.lastIndexOf(".");
  const hasExtension = dot > Math.max(file.lastIndexOf("/"), file.lastIndexOf(sep));
  if (!hasExtension) return file + appended;
  return file.slice(0, dot) + appended + file.slice(dot);
}

/** Source and destination of a snapshot. */
interface Plan {
  readonly client: HttpClient;
  readonly stale: ReadOptions;
  readonly file: string;
}

/** Writes a snapshot atomically and returns its index. */
export async function saveSnapshot(
  host: UnverifiedHost,
  { client, stale, file }: Plan,
  { progress, stop }: LongWork,
): Promise<number> {
  const { files } = host;
  await removeAbandoned(host, file);

  progress.begin("Waiting for the snapshot", "time");
  const { index, archive } = await orFail(
    snapshotSave(client, { ...stale, signal: stop, onBytes: (count, total) => progress.add(count, total) }),
    (reason) => `Error saving snapshot: ${reason}`,
  );

  const unverified = unverifiedPath(host, file);
  try {
    progress.begin("Saving the snapshot", "bytes");
    await orFail(
      files.write(unverified, archive),
      (reason) => `Error writing unverified snapshot file: ${reason}`,
    );

    progress.begin("Checking the snapshot", "bytes", await files.size(unverified));
    const saved = await orFail(
      files.stream(unverified),
      (reason) => `Error opening snapshot file for verify: ${reason}`,
    );
    await orFail(
      readSnapshotArchive(progress.through(saved, stop), { onState: () => undefined }),
      (reason) => `Error verifying snapshot file: ${reason}`,
    );

    const names = `${JSON.stringify(unverified)} to ${JSON.stringify(file)}`;
    await orFail(files.rename(unverified, file), (reason) => `Error renaming ${names}: ${reason}`);
  } catch (error) {
    await files.remove(unverified).catch(ignoreFileError);
    throw error;
  }

  return index;
}

export const snapshotSaveCommand = defineCommand({
  usage: "snapshot save [options] FILE",
  writes: "files",
  about: `Saves a point-in-time snapshot of the servers' state: KV entries, catalog, prepared queries, sessions and
ACLs.

    $ {program} snapshot save backup.snap
    $ {program} snapshot save -stale backup.snap

With ACLs enabled, requires acl:write. Without a leader, -stale takes the snapshot from any server.`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    "append-filename": optionalStringFlag(
      "Adds to the file's name, before its extension: version (of the leader), dc, or both with a comma.",
    ),
  },
  run: async (context) => {
    const { flags, host } = context;
    const given = takeArgument(context.args, "one", "FILE");
    const client = await connect(context);
    const parts = flags["append-filename"] ?? "";
    const file = parts === "" ? given : await appendToName(client, given, parts);
    const plan = { client, stale: staleOption(flags), file };
    const index = await longWork(
      host,
      (work) => saveSnapshot(host, plan, work),
      () => "no snapshot was saved",
    );
    context.out(`Saved and verified snapshot to index ${index}`);
    return 0;
  },
});
