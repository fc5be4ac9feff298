import type { SnapshotService } from "../service.ts";
import type { SnapshotClient } from "../snapshot/snapshot-client.ts";
import type { Transfer } from "./server-monitor.ts";

/** Sends snapshot requests to the server that `route` chooses and monitors. */
export function routedSnapshots(
  client: SnapshotClient,
  route: <T>(transfer: Transfer<T>, datacenter: string) => Promise<T>,
): SnapshotService {
  return {
    save: (target) =>
      route(
        { kind: "save", signal: target.signal, send: (to, handle) => client.save(to, { ...target, handle }) },
        target.datacenter,
      ),
    authorize: (target) =>
      route(
        { kind: "read", send: (to, handle) => client.authorize(to, { ...target, handle }) },
        target.datacenter,
      ),
    restore: (archive, target, onReport) =>
      route(
        {
          kind: "restore",
          send: (to, handle) => client.restore(to, archive, { ...target, handle, onReport }),
        },
        target.datacenter,
      ),
  };
}
