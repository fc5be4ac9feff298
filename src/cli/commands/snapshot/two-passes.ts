import { collectBytes, type ByteSource } from "../../../lib/bytes/byte-stream.ts";
import type { CliFiles } from "../../host.ts";

/** Opens a file for two reads, which outlast its renaming. Holds a pipe or an inherited descriptor in memory. */
export async function openTwice(files: CliFiles, path: string): Promise<readonly [ByteSource, ByteSource]> {
  const first = await files.stream(path);
  const isRegular = !/^\/dev\/(?:fd\/|stdin$)/u.test(path) && (await files.size(path)) !== undefined;
  if (isRegular) return [first, await files.stream(path)];

  const bytes = await collectBytes(first);
  return [[bytes], [bytes]];
}
