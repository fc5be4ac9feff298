/** RPCs of mirrors. Proconsul extensions. */
import { keyRead, treeWrite } from "../acl/row-checks.ts";
import { leaderRead, write, type WriteTarget } from "../rpc/method.ts";
import { bool } from "../schema/scalars.ts";
import {
  IndexedMirrors,
  Mirror,
  MirrorFeeds,
  MirrorFeedsRequest,
  MirrorListRequest,
  MirrorRequest,
  MirrorWriteRequest,
} from "./structs.ts";
import { features } from "../gossip/features.ts";
import { namedTargets } from "../rpc/writes/write-targets.ts";

/** A mirror writes its target, and a pause or a deletion lets others do so. */
const writing = { access: { requires: "operator:write", checks: treeWrite }, tenancy: "namespace" } as const;

function mirrorTargets(
  { Datacenter, Name }: { readonly Datacenter: string; readonly Name: string },
  namespace: string,
): WriteTarget[] {
  return namedTargets("mirror", Datacenter, namespace, Name);
}

export const mirrorList = leaderRead("Mirror.List", {
  request: MirrorListRequest,
  reply: IndexedMirrors,
  access: { requires: "operator:read", checks: keyRead },
  tenancy: "namespace",
});
export const mirrorFeeds = leaderRead("Mirror.Feeds", {
  request: MirrorFeedsRequest,
  reply: MirrorFeeds,
  access: { requires: "key:read", on: "Prefix" },
  tenancy: "namespace",
});
export const mirrorWrite = write("Mirror.Write", {
  writes: ({ Datacenter, Mirror: { Name } }, namespace) => mirrorTargets({ Datacenter, Name }, namespace),
  addsData: "endpoint decides",
  ...writing,
  request: MirrorWriteRequest,
  reply: Mirror,
  feature: features.mirrorCalls,
});
export const mirrorPause = write("Mirror.Pause", {
  writes: mirrorTargets,
  ...writing,
  request: MirrorRequest,
  reply: Mirror,
});
export const mirrorResume = write("Mirror.Resume", {
  writes: mirrorTargets,
  ...writing,
  request: MirrorRequest,
  reply: Mirror,
});
export const mirrorDelete = write("Mirror.Delete", {
  writes: mirrorTargets,
  ...writing,
  request: MirrorRequest,
  reply: bool,
});
