/** Saves and restores the servers' state as a streamed snapshot archive (see `snapshot-archive.ts`). */
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { readQuery, readRequest } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";

/** Takes a snapshot. `index` is the last Raft index that it includes. */
export async function snapshotSave(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<{ readonly index: number; readonly archive: AsyncIterable<Uint8Array> }> {
  const reply = await client.request({
    ...apiRoute("GET /v1/snapshot"),
    query: readQuery(options),
    ...readRequest(options),
  });
  return { index: reply.index ?? 0, archive: reply.body };
}

/** Replaces the servers' state with a snapshot. */
export async function snapshotRestore(
  client: HttpClient,
  archive: AsyncIterable<Uint8Array>,
  options: Pick<ReadOptions, "signal"> & { readonly raisesIndex?: boolean } = {},
): Promise<void> {
  await client.send({
    ...apiRoute("PUT /v1/snapshot"),
    query: { "raise-index": options.raisesIndex === true ? "" : undefined },
    body: archive,
    ...readRequest(options),
  });
}
