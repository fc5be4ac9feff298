import { CallerError, type SnapshotClient } from "../snapshot/snapshot-client.ts";
import type { Transfer } from "./server-monitor.ts";
import type { SnapshotService, SnapshotTarget } from "../../ports/snapshots.ts";

/** Sends snapshot requests to the server that `route` chooses and monitors. `prepare` returns what is sent. */
export function routedSnapshots(
  client: SnapshotClient,
  route: <T>(transfer: Transfer<T>, datacenter: string) => Promise<T>,
  prepare = (target: SnapshotTarget): SnapshotTarget => target,
): SnapshotService {
  return {
    save: (target) =>
      route(
        {
          kind: "save",
          signal: target.signal,
          send: (to, handle) => client.save(to, { ...prepare(target), handle }),
        },
        target.datacenter,
      ),

    authorize: (target) =>
      route(
        { kind: "read", send: (to, handle) => client.authorize(to, { ...prepare(target), handle }) },
        target.datacenter,
      ),

    restore: async (source, target, onReport) => {
      using archive = await client.readAhead.read(source);
      return await route(
        {
          kind: "restore",
          signal: archive.consumed,
          send: (to, handle) => client.restore(to, archive, { ...prepare(target), handle, onReport }),
        },
        target.datacenter,
      ).catch((error: unknown) => {
        throw error instanceof CallerError ? (error.cause ?? error) : error;
      });
    },
  };
}
