import { finished } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { DecodeError, messageOf } from "../../lib/errors.ts";
import { systemClock } from "../clock.ts";

/** Passes a gzip stream on unchanged. Throws `DecodeError` if it is truncated or corrupt. */
export async function* requireCompleteGzip(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const gunzip = createGunzip({ chunkSize: 256 * 1024 });
  gunzip.on("data", ({ length }: Buffer) => systemClock.heap?.recordGarbage(length));
  const problem = finished(gunzip).then(() => undefined, messageOf);

  // A write that fails never calls back.
  let wake: (() => void) | undefined;
  gunzip.on("close", () => wake?.());

  try {
    for await (const chunk of source) {
      await new Promise<void>((resolve) => {
        wake = resolve;
        gunzip.write(chunk, () => resolve());
      });
      if (gunzip.destroyed) break;
      yield chunk;
    }

    gunzip.end();
    const text = await problem;
    if (text !== undefined) throw new DecodeError(text);
  } finally {
    gunzip.destroy();
  }
}
