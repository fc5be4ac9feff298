/**
 * Gossip files in the data directory: `serf/local.snapshot`, `serf/local.keyring` and their `remote` (WAN) equivalents.
 *
 * Operations on a snapshot are serialized. Replacement is atomic: write a temporary file, sync, rename. Only the owner
 * can read the files.
 */
import { appendFile, mkdir, open, readFile, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { messageOf, errnoOf } from "../../lib/errors.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import type { KeyringFile, SnapshotFile } from "../../gossip/node/gossip-files.ts";
import { decodeTextFile } from "../../lib/text/text-file.ts";
import { goFileErrorMessage } from "./go-file-errors.ts";
import { readOwnFile } from "./own-file.ts";
import { syncAll, syncDirectory } from "./sync.ts";

const folderMode = 0o700;
const fileMode = 0o600;

interface SnapshotWrite {
  readonly text: string;
  /** Replaces the file if true, and appends to it otherwise. */
  readonly isWhole: boolean;
}

/**
 * Creates the directory on first write. `report` receives write failures.
 *
 * The next append repeats a failed write, because nobody sends its records again. Each replacement ends that backlog.
 */
export function openSnapshotFile(path: string, report: (failure: FileError) => void): SnapshotFile {
  let queue: Promise<void> = Promise.resolve();
  let queuedCount = 0;
  /** The last operation, if it is an append that waits for another write. Later lines join it. */
  let waiting: string[] | undefined;
  let unsaved: SnapshotWrite | undefined;

  const save = async (write: SnapshotWrite): Promise<void> => {
    const earlier = write.isWhole ? undefined : unsaved;
    const { isWhole } = earlier ?? write;
    const text = (earlier?.text ?? "") + write.text;
    unsaved = { text, isWhole };

    if (isWhole) await replaceFile(path, { aside: `${path}.compact`, text, mode: fileMode });
    // A failed append can leave half a line.
    else await appendText(path, earlier === undefined ? text : `\n${text}`);
    unsaved = undefined;
  };

  const enqueue = (work: () => Promise<void>, lines?: string[]): void => {
    waiting = queuedCount++ > 0 ? lines : undefined;
    queue = queue.then(async () => {
      if (waiting === lines) waiting = undefined;
      await work().catch((cause: unknown) => report(failureOf(`${path}: `, cause)));
      queuedCount -= 1;
    });
  };
  return {
    read: async () => (await readOwnFile(path)) ?? "",
    append: (text) => {
      const lines = waiting ?? [];
      lines.push(text);
      if (lines !== waiting) enqueue(() => save({ text: lines.join(""), isWhole: false }), lines);
    },
    replace: (text) => enqueue(() => save({ text, isWhole: true })),
    close: () => queue,
  };
}

async function appendText(path: string, text: string): Promise<void> {
  try {
    await appendFile(path, text, { mode: fileMode });
  } catch (error) {
    if (errnoOf(error) !== "ENOENT") throw error;
    await mkdir(dirname(path), { recursive: true, mode: folderMode });
    await appendFile(path, text, { mode: fileMode });
  }
}

/** Creates the directory on first write. */
export function openKeyringFile(path: string): KeyringFile {
  return {
    write: async (text) => {
      try {
        await replaceFile(path, { aside: `${path}.tmp`, text, mode: fileMode });
      } catch (cause) {
        throw failureOf(`Failed to write keyring file: ${path}: `, cause);
      }
    },
  };
}

/** Reads a file that a user may have written. Returns `undefined` if it does not exist. Rejects with `FileError`. */
export async function readTextIfExists(path: string): Promise<string | undefined> {
  try {
    return decodeTextFile(await readFile(path));
  } catch (cause) {
    if (errnoOf(cause) === "ENOENT") return undefined;
    throw new FileError(goFileErrorMessage("open", path, cause), { cause });
  }
}

interface Replacement {
  readonly aside: string;
  readonly text: string;
  readonly mode: number;
}

/** Replaces a file atomically and durably. */
export async function replaceFile(path: string, { aside, text, mode }: Replacement): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: folderMode });
  const file = await open(aside, "w", mode);
  try {
    await file.writeFile(text);
    await syncAll(file.fd);
  } finally {
    await file.close();
  }
  await rename(aside, path);
  await syncDirectory(dirname(path));
}

function failureOf(what: string, cause: unknown): FileError {
  return new FileError(`${what}${messageOf(cause)}`, { cause });
}
