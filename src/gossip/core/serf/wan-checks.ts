/**
 * Admission check for the WAN pool: servers only. Source: protocol reference, gossip-serf section 9; Consul's message.
 */
import type { Member } from "../../../ports/members.ts";
import type { MemberCheck } from "./member-checks.ts";

/** `isServer` identifies a server by its tags. */
export function wanChecks(isServer: (member: Member) => boolean): MemberCheck {
  return (members) => {
    const outsider = members.find((member) => !isServer(member));
    return outsider === undefined ? undefined : `Member '${outsider.name}' is not a server`;
  };
}
