import { createHash } from "node:crypto";
import { archiveTools as tools } from "../../../client/operator/archive-tools.ts";
import { utf8ByteString } from "../../../lib/bytes/byte-string.ts";
import { kvSet } from "../../../state/kv/kv.ts";
import { DirEntry } from "../../../wire/kv/structs.ts";
import { AclWorld, rootSecret } from "../../acl/testing/kit.ts";
import { Snapshots, type SnapshotOptions } from "../../endpoints/snapshot.ts";
import { must } from "../../../lib/assert.ts";
import { aclTokens } from "../../../state/acl/tables.ts";
import { aclWrites, proposeAcl } from "../../../fsm/acl/acl-writes.ts";

export const asRoot = { datacenter: "dc1", allowStale: false, token: rootSecret };

export function snapshotsOf({ context }: AclWorld, over: Partial<SnapshotOptions> = {}): Snapshots {
  const { consensus, store, clock, access } = context;
  return new Snapshots({
    consensus,
    store,
    clock,
    access,
    tools,
    machines: context,
    datacenter: "dc1",
    ...over,
  });
}

/** Returns a server with keys of 100 kB that do not compress. */
export async function worldWithKeys(count: number): Promise<AclWorld> {
  const world = await AclWorld.open();
  for (let at = 0; at < count; at += 1) {
    const Value = createHash("shake128", { outputLength: 100_000 }).update(`${at}`).digest();
    kvSet(world.store, 1, DirEntry.make({ Key: utf8ByteString(`key/${at}`), Value }));
  }

  world.store.commit();
  return world;
}

export async function revokeRoot({ context, store }: AclWorld): Promise<void> {
  const { AccessorID } = must(aclTokens.byAlias(store, rootSecret), "the management token exists");
  await proposeAcl(context.consensus, aclWrites.deleteTokens, { TokenIDs: [AccessorID] });
}
