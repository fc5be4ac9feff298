/**
 * Selects the mesh gateway for WAN federation traffic to another datacenter.
 *
 * Servers normally use a local gateway. A secondary datacenter may have none yet, because its proxies need certificates
 * from the primary. Until then its servers dial the primary's gateways directly. Source: Consul's gateway_locator.go.
 */
import { hostPort } from "../../lib/net.ts";
import { bestAddress } from "../../mesh/envoy/endpoints.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { FederationState } from "../../wire/structs/federation-state.ts";

/** Service metadata key of gateways that route to servers. */
const wanFederationMetaKey = "consul-wan-federation";
/** Consecutive failures before the local gateways are bypassed. */
const failuresMax = 3;

export interface LocatorFacts {
  readonly datacenter: string;
  readonly primaryDatacenter: string;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

export class GatewayLocator {
  readonly #facts: LocatorFacts;
  /** All gateway addresses are host:port. */
  #local: readonly string[] = [];
  #primary: readonly string[] = [];
  /** The primary's gateways from the agent configuration. */
  #configured: readonly string[] = [];
  #failureCount = 0;

  constructor(facts: LocatorFacts) {
    this.#facts = facts;
  }

  /** True once the primary's gateways are known from federation state, not only from the configuration. */
  get knowsPrimary(): boolean {
    return this.#primary.length > 0;
  }

  /** Updates the gateway lists from the federation states. */
  update(states: readonly FederationState[]): void {
    const { datacenter, primaryDatacenter } = this.#facts;
    const gatewaysOf = (wanted: string): readonly CheckServiceNode[] =>
      (states.find(({ Datacenter }) => Datacenter === wanted)?.MeshGateways ?? []).filter(isUsable);
    this.#local = gatewaysOf(datacenter).map((gateway) => addressOf(gateway, false));
    this.#primary = gatewaysOf(primaryDatacenter).map((gateway) => addressOf(gateway, true));
  }

  configure(addresses: readonly string[]): void {
    this.#configured = addresses;
  }

  /** Records whether the leader reached the primary datacenter. */
  recordContact(isReached: boolean): void {
    this.#failureCount = isReached ? 0 : this.#failureCount + 1;
  }

  /** Returns a gateway's host:port, or `undefined` if there is no route. */
  pick(datacenter: string): string | undefined {
    const { primaryDatacenter, random } = this.#facts;
    const prefersLocal = datacenter !== primaryDatacenter || this.#failureCount < failuresMax;
    const preferred = prefersLocal ? this.#local : [];
    const found = preferred.length > 0 || datacenter !== primaryDatacenter ? preferred : this.#toPrimary();
    return found[random(Math.max(1, found.length))];
  }

  #toPrimary(): readonly string[] {
    return [...new Set([...this.#primary, ...this.#configured])];
  }
}

function isUsable({ Service, Checks }: CheckServiceNode): boolean {
  const isHealthy = (Checks ?? []).every(({ Status }) => Status !== "critical");
  return isHealthy && Service?.Meta?.[wanFederationMetaKey] === "1";
}

function addressOf(gateway: CheckServiceNode, isRemote: boolean): string {
  const { address, port } = bestAddress(gateway, isRemote);
  return hostPort({ host: address, port });
}
