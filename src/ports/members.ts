/** Gossip pool membership, for the layers above gossip. */

export type MemberStatus = "none" | "alive" | "leaving" | "left" | "failed";

/** Numbers on the wire, by position: 0 none, 1 alive, 2 leaving, 3 left, 4 failed. */
export const memberStatuses: readonly MemberStatus[] = ["none", "alive", "leaving", "left", "failed"];

export interface Member {
  readonly name: string;
  /** IP address. */
  readonly address: string;
  /** Gossip port. */
  readonly port: number;
  readonly tags: Readonly<Record<string, string>>;
  readonly status: MemberStatus;
  readonly protocolMin: number;
  readonly protocolMax: number;
  readonly protocolCur: number;
  readonly delegateMin: number;
  readonly delegateMax: number;
  readonly delegateCur: number;
}

/** `leave`: graceful or forced. `update`: tags or address changed. `reap`: removed from the member list. */
export type MemberEventKind = "join" | "leave" | "failed" | "update" | "reap";

export interface MemberEvent {
  readonly kind: MemberEventKind;
  readonly member: Member;
}

/** Recent failures in gossip of members that still answered a server's pings. */
export interface OverruledFailures {
  /** Node IDs. */
  readonly ids: readonly string[];
  /** Time from the first ack of the series to the latest. */
  readonly spanMs: number;
}

/** Read-only view of a gossip pool. */
export interface MemberPool {
  /** Every member that is not reaped, this node included, in no particular order. */
  members(): readonly Member[];
  /** The servers among the members, from a pool that can list them without a scan. A list never changes. */
  servers?(): readonly Member[];
  /** Present on a pool that verifies failures. */
  overruled?(): OverruledFailures;
  /** Pings a failed member again, and announces it as alive if it acks. Never rejects. */
  recheck?(member: Member): Promise<void>;
  /** This node. */
  localMember(): Member;
  /** Calls `listener` after each change, never in the middle of one. Dispose to unsubscribe. */
  onMember(listener: (event: MemberEvent) => void): Disposable;
}

/** A member with the field names of gossip and the HTTP API, which differ only in the address type. */
export interface NamedMember<Address> {
  readonly Name: string;
  readonly Addr: Address;
  readonly Port: number;
  readonly Tags: Readonly<Record<string, string>>;
  readonly Status: number;
  readonly ProtocolMin: number;
  readonly ProtocolMax: number;
  readonly ProtocolCur: number;
  readonly DelegateMin: number;
  readonly DelegateMax: number;
  readonly DelegateCur: number;
}

export function namedMember<Address>(member: Member, Addr: Address): NamedMember<Address> {
  return {
    Name: member.name,
    Addr,
    Port: member.port,
    Tags: member.tags,
    Status: memberStatuses.indexOf(member.status),
    ProtocolMin: member.protocolMin,
    ProtocolMax: member.protocolMax,
    ProtocolCur: member.protocolCur,
    DelegateMin: member.delegateMin,
    DelegateMax: member.delegateMax,
    DelegateCur: member.delegateCur,
  };
}

/** Tag of a server whose log is outside the servers: `ENGINE:LOG_ID`. Raft servers have none. */
export const externalLogTag = "log";
