/**
 * The temporary files of `snapshot save`: `FILE.HOST-PID-RANDOM.unverified`. Each save has its own, so that overlapping
 * ones cannot mix their bytes. The name tells a later save whether the writer still runs.
 */
import { basename } from "node:path";
import { crc32 } from "../../../lib/bytes/crc32.ts";
import { ignoreFileError } from "../../../lib/errors/file-error.ts";
import type { CliHost } from "../../host.ts";

export type UnverifiedHost = Pick<CliHost, "files" | "clock" | "processes" | "randomBytes">;

const namePattern = /^(.*)\.([\da-f]{8})-([1-9]\d{0,8})-[\da-f]{8}\.unverified$/su;
/** Leaves room for the suffix in a name of 255 bytes. */
const stemBytesMax = 200;
/** No running save leaves its file unchanged for this long. */
const abandonedMs = 3_600_000;
/** Bounds the files that other hosts leave for one name, such as containers that are killed again and again. */
const foreignFilesMax = 3;

const encoder = new TextEncoder();

function splitPath(file: string): { readonly folder: string; readonly stem: string } {
  const name = basename(file);
  // `dirname` and `join` would remove `link/..` from the path.
  const folder = file.slice(0, file.lastIndexOf(name));
  return { folder, stem: encoder.encode(name).length > stemBytesMax ? "snapshot" : name };
}

function hostTag({ processes }: UnverifiedHost): string {
  return crc32(encoder.encode(processes.pidScope())).toString(16).padStart(8, "0");
}

export function unverifiedPath(host: UnverifiedHost, file: string): string {
  const { folder, stem } = splitPath(file);
  return `${folder}${stem}.${hostTag(host)}-${host.processes.ownPid}-${host.randomBytes(4).toHex()}.unverified`;
}

/**
 * Removes the files of killed saves from the directory of `file`. Call it before this process creates its own. An
 * unreadable directory, another user's file or a concurrent cleanup does not fail it.
 */
export async function removeAbandoned(host: UnverifiedHost, file: string): Promise<void> {
  const { files, clock, processes } = host;
  const { folder, stem } = splitPath(file);
  const remove = (path: string): Promise<void> => files.remove(path).catch(ignoreFileError);
  const foreign: { readonly path: string; readonly modifiedMs: number }[] = [];

  for (const name of (await files.listDirectory(folder || "./").catch(ignoreFileError)) ?? []) {
    const [, writtenStem, tag, pid] = namePattern.exec(name) ?? [];
    // Consul writes `FILE.unverified`.
    if (tag === undefined && name !== `${stem}.unverified`) continue;
    const path = folder + name;
    const modifiedMs = await files.modifiedMs(path).catch(ignoreFileError);
    if (modifiedMs === undefined) continue;

    const isLocal = tag === hostTag(host);
    // A restarted container may get the namespace and the PID of its predecessor.
    const hasEnded =
      isLocal && (Number(pid) === processes.ownPid || !(await processes.isRunning(Number(pid))));
    if (hasEnded || clock.wallMs() - modifiedMs > abandonedMs) await remove(path);
    else if (!isLocal && writtenStem === stem) foreign.push({ path, modifiedMs });
  }

  const newestFirst = foreign.toSorted((a, b) => b.modifiedMs - a.modifiedMs);
  for (const { path } of newestFirst.slice(foreignFilesMax)) await remove(path);
}
