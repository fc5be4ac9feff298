/** The output directory of `debug`, and its archive. */
import { basename, dirname, parse, sep } from "node:path";
import { tarGz } from "../../client/operator/archive-tools.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import { FileError, ignoreFileError } from "../../lib/errors/file-error.ts";
import type { CliFiles } from "../host.ts";

/** Tracks the files of this run, so that it neither archives nor removes others. Methods reject with `FileError`. */
export class DebugDirectory {
  readonly path: string;
  readonly archivePath: string;
  readonly #files: CliFiles;
  readonly #given: string;
  readonly #names = new Set<string>();

  constructor(files: CliFiles, given: string) {
    this.#files = files;
    this.#given = given;
    // After a final slash, the archive would lie inside the directory.
    this.path = given.replaceAll(sep, "/").replace(/(?:\/\.?)+$/u, "") || "/";
    this.archivePath = `${this.path}.tar.gz`;
  }

  /** Rejects if the directory exists. */
  async create(): Promise<void> {
    // Creates the parents first: `new/../old` exists only once `new` does.
    const { dir, root } = parse(this.path);
    if (dir !== root) await this.#files.makeDirectory(dir);
    if (await this.#files.exists(this.path)) {
      throw new FileError(`output directory already exists: ${this.#given}`);
    }
    await this.#files.makeDirectory(this.path);
  }

  /** Writes each chunk as it arrives. A partial file stays. */
  async write(name: string, chunks: ByteSource): Promise<void> {
    const path = `${this.path}/${name}`;
    if (name.includes("/")) await this.#files.makeDirectory(dirname(path));
    await this.#files.write(
      path,
      afterOpen(chunks, () => this.#names.add(name)),
    );
  }

  /** Replaces the written files with an archive, which appears atomically. */
  async archive(nowMs: number): Promise<void> {
    const files = this.#files;
    const members = [];
    for (const name of [...this.#names].toSorted()) {
      members.push({
        name: `${basename(this.path)}/${name}`,
        bytes: await files.read(`${this.path}/${name}`),
      });
    }

    const temporary = `${this.archivePath}.tmp`;
    try {
      await files.write(temporary, afterOpen([await tarGz(members, Math.floor(nowMs / 1_000))]));
      await files.rename(temporary, this.archivePath);
    } catch (error) {
      await files.remove(temporary).catch(ignoreFileError);
      throw error;
    }

    for (const name of this.#names) await files.remove(`${this.path}/${name}`);
    if ((await files.listTree(this.path)).length === 0) await files.removeTree(this.path);
  }
}

/** Calls `onOpen` when the writer asks for the first chunk, by which time it has created the file. */
async function* afterOpen(chunks: ByteSource, onOpen?: () => void): AsyncGenerator<Uint8Array> {
  onOpen?.();
  yield* chunks;
}
