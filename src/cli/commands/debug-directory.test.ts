import { expect, test } from "bun:test";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import type { CliFiles } from "../host.ts";
import { DebugDirectory } from "./debug-directory.ts";

/** Returns a directory with one file, on a disk that can neither create nor rename to `closed`. */
async function directoryWithout(closed: string) {
  const disk = new Map<string, Uint8Array>();
  const read = async (path: string): Promise<Uint8Array> =>
    disk.get(path) ?? Promise.reject(new FileError(`open ${path}: no such file or directory`));
  const create = async (path: string, content: () => Promise<Uint8Array>): Promise<void> => {
    if (path === closed) throw new FileError(`open ${path}: permission denied`);
    disk.set(path, await content());
  };
  const files: Partial<CliFiles> = {
    read,
    write: (path, chunks) => create(path, () => collectBytes(chunks)),
    rename: (from, to) => create(to, () => read(from)).then(() => void disk.delete(from)),
    remove: async (path) => void disk.delete(path),
    listTree: async () => [],
    removeTree: async () => undefined,
  };
  const directory = new DebugDirectory(files as CliFiles, "o");
  await directory.write("a", []);
  return { directory, disk };
}

test("a file that could not be created does not fail the archive", async () => {
  const { directory, disk } = await directoryWithout("o/b");
  expect(await rejection(directory.write("b", []))).toThrow("permission denied");
  await directory.archive(0);
  expect([...disk.keys()]).toEqual(["o.tar.gz"]);
});

test("a failed archive keeps the files, and leaves no temporary one", async () => {
  const { directory, disk } = await directoryWithout("o.tar.gz");
  expect(await rejection(directory.archive(0))).toThrow("permission denied");
  expect([...disk.keys()]).toEqual(["o/a"]);
});
