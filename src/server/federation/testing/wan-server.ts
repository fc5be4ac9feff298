import type { Member, MemberStatus } from "../../../ports/members.ts";

/** Returns a member of the WAN pool. */
export function server(name: string, dc: string, status: MemberStatus = "alive"): Member {
  return {
    name: `${name}.${dc}`,
    address: "10.0.0.1",
    port: 8302,
    tags: { role: "consul", dc, port: "8300", vsn: "2", build: "1.16.4:" },
    status,
    protocolMin: 1,
    protocolMax: 5,
    protocolCur: 2,
    delegateMin: 2,
    delegateMax: 5,
    delegateCur: 4,
  };
}
