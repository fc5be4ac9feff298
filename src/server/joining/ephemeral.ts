/** Removes the clients of ephemeral invitations once they are gone. Source: Tailscale's ephemeral nodes. */
import { getNode } from "../../state/catalog/tables.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Member } from "../../ports/members.ts";
import type { RootContext } from "../context.ts";
import { markerPrefix, syncMarkers } from "./markers.ts";
import { isLive } from "./remove.ts";
import { listMachineTokens, revokeTokens } from "./tokens.ts";

const prefix = `${markerPrefix}absent/`;
const absenceMs = 3_600_000;
/** Bounds a log entry, and the gossip about pruned members. The next round takes the rest. */
const revokedMax = 512;

export async function removeEphemeralMachines(context: RootContext): Promise<void> {
  const { store, clock, pool, settings, log } = context;
  const tokens = await clock.slicer.run(listMachineTokens(store, settings));
  const listMembers = (): ReadonlyMap<string, Member> =>
    new Map(pool.members().map((one) => [foldName(one.name), one]));
  const members = listMembers();

  const nowMs = Math.round(clock.wallMs());
  const absent = tokens.filter(({ isEphemeral, node }) => isEphemeral && !isLive(members.get(node)));
  const sinceMs = (node: string): number => Number(getSystemMetadata(store, prefix + node) ?? nowMs);
  const due = absent
    // A failed member may be partitioned. The catalog remembers it if gossip has restarted.
    .filter(({ node }) => members.get(node)?.status !== "failed" && getNode(store, node) === undefined)
    .filter(({ node, createdMs }) => nowMs - Math.max(sinceMs(node), createdMs) >= absenceMs)
    .slice(0, revokedMax);

  await revokeTokens(context, due, { cause: "expired" });
  await syncMarkers(
    context,
    prefix,
    new Map(absent.map(({ node }) => [prefix + node, String(sinceMs(node))])),
  );

  const current = listMembers();
  await Promise.all(
    Array.from(new Set(due.map(({ node }) => node)), async (node) => {
      log.info("removed an ephemeral machine", { node });
      if (current.get(node)?.status === "left") await context.joining?.prune?.(node);
    }),
  );
}
