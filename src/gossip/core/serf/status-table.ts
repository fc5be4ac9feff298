/**
 * The state machine of a member's status, as data.
 *
 * SWIM only knows whether a node is up or down. Intents add the reason: a node that goes down after a leave intent has
 * left, and any other has failed.
 *
 * Source: the statuses, events, log lines and counters of Serf 0.10.1.
 */
import type { MemberEventKind, MemberStatus } from "../../../ports/members.ts";

/** `up`, `down` and `updated` come from SWIM. `join` and `leave` are intents that are later than the member's last. */
export type StatusInput = "up" | "down" | "updated" | "join" | "leave";

/** A member event, with its log line and counter. */
export interface Notification {
  readonly event: MemberEventKind;
  readonly label: string;
  readonly omitsAddress?: true;
  readonly counter?: string;
}

const joined: Notification = { event: "join", label: "EventMemberJoin", counter: "member.join" };
const failed: Notification = { event: "failed", label: "EventMemberFailed", counter: "member.failed" };
const left: Notification = { event: "leave", label: "EventMemberLeave", counter: "member.left" };
const forcedOut: Notification = { event: "leave", label: "EventMemberLeave (forced)" };
const updated: Notification = {
  event: "update",
  label: "EventMemberUpdate",
  omitsAddress: true,
  counter: "member.update",
};
export const expired: Notification = { event: "reap", label: "EventMemberReap", omitsAddress: true };
export const pruned: Notification = { event: "reap", label: "EventMemberReap (forced)" };

type Transition = readonly [next: MemberStatus, notification?: Notification];

/**
 * Transitions by status and input. A missing cell changes nothing.
 *
 * `none` is a node that SWIM reports for the first time. Its input is the intent that preceded it, or else `up`.
 */
export const transitions: Readonly<Record<MemberStatus, Partial<Record<StatusInput, Transition>>>> = {
  none: { up: ["alive", joined], join: ["alive", joined], leave: ["leaving", joined] },
  alive: { up: ["alive", joined], updated: ["alive", updated], down: ["failed", failed], leave: ["leaving"] },
  leaving: { up: ["alive", joined], updated: ["leaving", updated], down: ["left", left], join: ["alive"] },
  failed: { up: ["alive", joined], updated: ["failed", updated], leave: ["left", forcedOut] },
  left: { up: ["alive", joined], updated: ["left", updated] },
};
