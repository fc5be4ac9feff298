/** The RPC of range reads. It has its own name, so an older server refuses it instead of listing the whole prefix. */
import { KeyRangePage, KeyRangeRequest } from "../structs/kv.ts";
import { olderServerText } from "./error-text.ts";
import { read } from "./method.ts";
import { keyRead } from "../acl/row-checks.ts";

export const kvsRange = read("KVS.Range", {
  request: KeyRangeRequest,
  reply: KeyRangePage,
  access: {
    requires: [
      { permission: "key:read", on: ({ Key }) => Key, when: ({ Rows }) => Rows === "key" },
      { permission: "key:list", on: ({ Key }) => Key, when: ({ Rows }) => Rows !== "key" },
    ],
    checks: keyRead,
  },
  tenancy: "namespace",
});

export const outOfReachText = "Index is out of reach";
export const notReachedText = "Index is not reached yet";
/** Begins the refusal while a server lacks the method. */
export const rangeSubject = "Reading a range or at an index";

/** HTTP statuses of the refusals, by the start of their message. */
export const rangeRefusals = {
  errors: { [outOfReachText]: 410, [notReachedText]: 409, [rangeSubject]: 501 },
  unsupported: `${rangeSubject} ${olderServerText}: one does not`,
} as const;
