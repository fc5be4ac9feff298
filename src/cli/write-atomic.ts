/** Atomic file writes: write a temporary file, fsync, then rename. */
import { parse } from "node:path";
import { ignoreFileError } from "../lib/errors/file-error.ts";
import type { CliHost, WriteOptions } from "./host.ts";

const suffixBytes = 8;

/** Writes `text` to `path`, creating parent directories. Rejects with `FileError`. */
export async function writeAtomic(
  host: Pick<CliHost, "files" | "randomBytes">,
  path: string,
  { text, mode }: WriteOptions & { readonly text: string },
): Promise<void> {
  const suffix = host.randomBytes(suffixBytes).toHex();
  const aside = `${path}-${suffix}.tmp`;
  const { dir, root } = parse(path);
  if (dir !== root) await host.files.makeDirectory(dir);
  try {
    await host.files.write(aside, once(text), { mode });
    await host.files.rename(aside, path);
  } catch (error) {
    await host.files.remove(aside).catch(ignoreFileError);
    throw error;
  }
}

async function* once(text: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(text);
}
