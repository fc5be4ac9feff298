/** The leader's observations of machines. As system metadata, they outlast it, and older servers store them too. */
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { systemMetadata } from "../../state/cluster/system-metadata.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import type { RootContext } from "../context.ts";

export const markerPrefix = "machine/";

/** Makes `wanted`, by full key, the only entries under `prefix`. */
export async function syncMarkers(
  { store, consensus }: RootContext,
  prefix: string,
  wanted: ReadonlyMap<string, string>,
): Promise<void> {
  const write = (Op: "upsert" | "delete", Key: string, Value = ""): Promise<unknown> =>
    propose(
      consensus,
      systemMetadataCommand,
      SystemMetadataRequest.make({ Op, Entry: SystemMetadataEntry.make({ Key, Value }) }),
    );
  const stored = new Map(systemMetadata.scan(store).withPrefix(prefix));
  for (const [key, value] of wanted) if (stored.get(key)?.Value !== value) await write("upsert", key, value);
  for (const key of stored.keys()) if (!wanted.has(key)) await write("delete", key);
}
