/** Admission check type. Runs on every alive message, and on all members of a joining push/pull as one batch. */
import type { Member } from "../../../ports/members.ts";

/** Looks up a member in the local member table. */
export type KnownMember = (name: string) => Member | undefined;

/**
 * Returns Consul's error message if the members must be rejected, or `undefined`. Nodes that left have status `left`;
 * dead nodes have status `failed`.
 */
export type MemberCheck = (members: readonly Member[], known: KnownMember) => string | undefined;
