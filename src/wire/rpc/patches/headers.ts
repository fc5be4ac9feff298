/** The members of the RPC headers that name lists and describe patches. See `docs/internals/retention.md#patches`. */
import type { Infer } from "../../schema/codec.ts";
import { list, ptr } from "../../schema/collections.ts";
import { counter } from "../../schema/scalars.ts";
import { field, struct } from "../../schema/struct.ts";

/** Names a list that a server has sent on this connection. A series has the successive lists of one query. */
export const ListId = struct("ListID", { Series: counter, Version: counter });
export type ListId = Infer<typeof ListId>;

/** Reasons for which a server sends a long list without a patch. They label `rpc.whole_lists`. */
export const wholeReasons = [
  "older_agent",
  "near",
  "no_base",
  "base_lost",
  "budget",
  "large_change",
] as const;
export type WholeReason = (typeof wholeReasons)[number];

const Splice = struct("Splice", { addedCount: counter, at: counter, removedCount: counter });

export const ListHeader = struct("ListHeader", {
  /** Set if the reply is a patch of this list, and so has only the added rows. */
  Base: field(ptr(ListId), { omitEmptyWire: true }),
  /** Number of rows in the whole list. */
  Count: counter,
  /** Absent if the server does not keep the list. */
  ID: field(ptr(ListId), { omitEmptyWire: true }),
  Splices: field(list(Splice), { omitEmptyWire: true }),
});
export type ListHeader = Infer<typeof ListHeader>;
