import type { SnapshotClient } from "../snapshot/snapshot-client.ts";
import type { Transfer } from "./server-monitor.ts";
import type { SnapshotService, SnapshotTarget } from "../../ports/snapshots.ts";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";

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
      const archive = await collectBytes(source);
      return route(
        {
          kind: "restore",
          send: (to, handle) => client.restore(to, archive, { ...prepare(target), handle, onReport }),
        },
        target.datacenter,
      );
    },
  };
}
