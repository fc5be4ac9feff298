/** Federation states, which list each datacenter's mesh gateways. */
import { lowerName } from "../../domain/lower-name.ts";
import { encodedCodec, type Encoded } from "../../wire/schema/encoded.ts";
import { FederationState, FederationStateRequest } from "../../wire/structs/federation-state.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";

/** A row is the request that would create it, as in Consul's snapshots. */
export const federationStates = new Table<Encoded<FederationStateRequest>>({
  name: "federation-states",
  level: "cluster",
  key: (row) => lowerName(row.child("State", FederationState).get("Datacenter")),
  record: { type: 30, codec: encodedCodec(FederationStateRequest) },
});

/** Returns the federation states in datacenter order, optionally by prefix, and the table's index. */
export function readFederationStates(
  scope: Scope,
  prefix = "",
): {
  readonly index: number;
  readonly value: readonly FederationState[];
} {
  const value = federationStates.all(scope, lowerName(prefix)).flatMap((row) => row.get("State") ?? []);
  return { index: federationStates.lastIndex(scope), value };
}
