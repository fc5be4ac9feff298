import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import type { ArchiveTools } from "../../../src/wire/snapshot/archive.ts";

/** Packs archives without threads or timers, which simulated time cannot wait for. */
export const simArchiveTools: ArchiveTools = {
  async *gzip(pieces) {
    yield gzipSync(await collect(pieces), { level: 0 });
  },
  async *gunzip(packed) {
    yield gunzipSync(await collect(packed));
  },
  sha256: () => {
    const hash = createHash("sha256");
    return { add: async (bytes) => void hash.update(bytes), hex: () => hash.digest("hex") };
  },
};

async function collect(pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<Uint8Array> {
  const copies: Uint8Array[] = [];
  for await (const piece of pieces) copies.push(new Uint8Array(piece));
  return Buffer.concat(copies);
}
