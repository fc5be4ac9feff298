/** The RPC of range reads. It has its own name, so an older server refuses it instead of listing the whole prefix. */
import * as codes from "../../domain/errors/codes.ts";
import { KeyRangePage, KeyRangeRequest } from "../kv/structs.ts";
import { read } from "./method.ts";
import { keyRead } from "../acl/row-checks.ts";
import { features } from "../gossip/features.ts";

export const kvsRange = read("KVS.Range", {
  request: KeyRangeRequest,
  reply: KeyRangePage,
  feature: features.ranges,
  access: {
    requires: [
      { permission: "key:read", on: ({ Key }) => Key, when: ({ Rows }) => Rows === "key" },
      { permission: "key:list", on: ({ Key }) => Key, when: ({ Rows }) => Rows !== "key" },
    ],
    checks: keyRead,
  },
  tenancy: "namespace",
});

export const rangeRefusals = {
  errors: [codes.outOfReach, codes.notReached, codes.rangesUnsupported],
  unsupported: `${codes.rangesUnsupported.text} ${codes.olderServer.text}: one does not`,
} as const;
