/** Saves and restores the servers' state as a streamed snapshot archive (see `snapshot-archive.ts`). */
import type { IndexRaise, RestoreOptions } from "../../domain/index-raise.ts";
import { type HttpClient, type ReadOptions, readQuery, readRequest, readText } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import { bootstrapOpen } from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { openBootstrapText, type RestoreListener } from "../../domain/joining/restore-report.ts";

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
    warning: reply.header("x-proconsul-restore-warning") ?? (await findOpenBootstrap(client, options)),
  });
  const [from, to] = [reply.header("x-proconsul-raised-from"), reply.header("x-proconsul-raised-to")];
  return to === undefined ? undefined : { from: Number(from), to: Number(to) };
}

/** Consul does not warn of an open bootstrap, but names it when it refuses the token that is gone. */
async function findOpenBootstrap(client: HttpClient, options: Pick<ReadOptions, "signal">): Promise<string> {
  if (client.isAnonymous) return "";
  return client.send({ ...apiRoute("GET /v1/acl/auth-methods"), ...readRequest(options) }).then(
    () => "",
    (error: unknown) => (hasCode(error, bootstrapOpen) ? openBootstrapText : ""),
  );
}
