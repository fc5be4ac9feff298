/** Routes keyring operations to other datacenters. */
import type { MemberPool } from "../../ports/members.ts";
import type { RemoteDatacenters } from "../../rpc/failover/remote-datacenters.ts";
import { internalKeyringOperation } from "../../wire/rpc/gossip-methods.ts";
import type { ServerInfo } from "../../wire/gossip/agent-tags.ts";
import type { OtherDatacenters } from "../endpoints/gossip.ts";
import { serverMembers } from "../known-servers.ts";

export interface OtherDatacentersDeps {
  readonly wan: Pick<MemberPool, "members">;
  readonly ownDatacenter: string;
  readonly datacenters: Pick<RemoteDatacenters, "rpc">;
}

/** `names` returns the other datacenters, sorted. */
export function otherDatacenters(deps: OtherDatacentersDeps): OtherDatacenters {
  const { wan, ownDatacenter, datacenters } = deps;
  const known = (): readonly ServerInfo[] =>
    serverMembers(wan)
      .filter(({ member, info }) => member.status !== "left" && info.datacenter !== ownDatacenter)
      .map(({ info }) => info);
  return {
    names: () => [...new Set(known().map(({ datacenter }) => datacenter))].sort((a, b) => (a < b ? -1 : 1)),
    keyringOperation: (datacenter, request) =>
      datacenters.rpc(datacenter).call(internalKeyringOperation, request),
  };
}
