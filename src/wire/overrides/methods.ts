/** RPCs of drains and weight overrides. Proconsul extensions. */
import { checkRead, serviceWrite } from "../acl/row-checks.ts";
import { read, write } from "../rpc/method.ts";
import { ChangedOverrides, IndexedOverrides, OverrideListRequest, OverrideRequest } from "./structs.ts";
import { namedTargets, overrideTargets } from "../rpc/writes/write-targets.ts";

export const overrideList = read("Override.List", {
  request: OverrideListRequest,
  reply: IndexedOverrides,
  access: { checks: checkRead },
  tenancy: "namespace",
});
export const overrideApply = write("Override.Apply", {
  writes: overrideTargets,
  request: OverrideRequest,
  reply: ChangedOverrides,
  access: { checks: serviceWrite },
  tenancy: "namespace",
});
export const overrideApplyNode = write("Override.ApplyNode", {
  writes: ({ Datacenter, Node }) => namedTargets("node override", Datacenter, Node),
  request: OverrideRequest,
  reply: ChangedOverrides,
  access: { requires: "node:write", on: "Node" },
  tenancy: "cluster",
  ignoresNamespace: true,
});
