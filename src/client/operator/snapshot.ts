/** Saves and restores the servers' state as a streamed snapshot archive (see `snapshot-archive.ts`). */
import type { IndexRaise, RestoreOptions } from "../../domain/index-raise.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { readQuery, readRequest, readText } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import type { RestoreListener } from "../../domain/joining/machine-tokens.ts";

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

/** Replaces the servers' state with a snapshot. Returns `undefined` unless the servers report a raised index. */
export async function snapshotRestore(
  client: HttpClient,
  archive: AsyncIterable<Uint8Array>,
  options: Pick<ReadOptions, "signal"> & RestoreOptions & { readonly onReport?: RestoreListener } = {},
): Promise<IndexRaise | undefined> {
  const reply = await client.request({
    ...apiRoute("PUT /v1/snapshot"),
    query: {
      "raise-index": options.raisesIndex === true ? "" : undefined,
      "raise-index-by": options.raiseIndexBy?.toString(),
    },
    body: archive,
    ...readRequest(options),
  });
  await readText(reply.body);
  options.onReport?.({
    absent: reply.header("x-proconsul-absent-machines") ?? "",
    warning: reply.header("x-proconsul-restore-warning") ?? "",
  });
  const [from, to] = [reply.header("x-proconsul-raised-from"), reply.header("x-proconsul-raised-to")];
  return to === undefined ? undefined : { from: Number(from), to: Number(to) };
}
