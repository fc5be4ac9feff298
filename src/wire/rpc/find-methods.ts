/** KV search RPC. A Proconsul extension. */
import { FoundKeys, KeyFindRequest } from "../kv/structs.ts";
import { read } from "./method.ts";
import { keyRead } from "../acl/row-checks.ts";

/** Scans a limited number of keys under a prefix. */
export const kvsFind = read("KVS.Find", {
  request: KeyFindRequest,
  reply: FoundKeys,
  access: { requires: "key:list", on: "Prefix", checks: keyRead },
  tenancy: "namespace",
});
