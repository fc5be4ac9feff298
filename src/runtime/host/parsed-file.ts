/** Caches the parsed form of a system file until the file changes. */
import { readFile, stat } from "node:fs/promises";
import { coalesce } from "../../lib/async/coalesce.ts";
import { errnoOf } from "../../lib/errors.ts";

/** Two writes within this time may have the same timestamp. */
const timestampResolutionMs = 2_000;
const absentCodes: ReadonlySet<unknown> = new Set(["ENOENT", "EACCES", "EPERM"]);

/**
 * Returns a loader of the file's current content, which costs one `stat` while the file is unchanged. A missing or
 * forbidden file counts as empty. Other errors, such as a lack of descriptors, keep the last content.
 */
export function parsedFile<T>(path: string, parse: (text: string) => T, nowMs = Date.now): () => Promise<T> {
  let last: { readonly version: string | undefined; readonly text: string; readonly value: T } | undefined;

  const read = async (): Promise<{ readonly version?: string; readonly text: string }> => {
    try {
      const { dev, ino, size, mtimeMs, ctimeMs } = await stat(path);
      const version = `${dev} ${ino} ${size} ${mtimeMs} ${ctimeMs}`;
      if (last?.version === version) return { version, text: last.text };

      const isRecent = Math.abs(nowMs() - ctimeMs) < timestampResolutionMs;
      const text = await readFile(path, "utf8");
      return isRecent ? { text } : { version, text };
    } catch (error) {
      return { text: absentCodes.has(errnoOf(error)) ? "" : (last?.text ?? "") };
    }
  };

  return coalesce(async () => {
    const { version, text } = await read();
    last = { version, text, value: last?.text === text ? last.value : parse(text) };
    return last.value;
  });
}
