/** This agent's member record when it runs without gossip. */
import type { Config } from "../../config/config.ts";
import type { Member } from "../../ports/members.ts";
import { lanTags } from "./tags.ts";

/** Builds the only member of a single-member pool. */
export function ownMember(facts: {
  readonly config: Config;
  readonly nodeId: string;
  readonly version: string;
}): Member {
  const { addresses, nodeName } = facts.config;
  return {
    name: nodeName,
    address: addresses.advertiseLan,
    port: addresses.serfLanAdvertise.port,
    tags: lanTags(facts),
    status: "alive",
    // Consul's gossip protocol versions.
    protocolMin: 1,
    protocolMax: 5,
    protocolCur: 2,
    delegateMin: 2,
    delegateMax: 5,
    delegateCur: 4,
  };
}
