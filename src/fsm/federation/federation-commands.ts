/** Log command 30: federation states. */
import { lowerName } from "../../domain/lower-name.ts";
import { federationStates } from "../../state/mesh/federation-states.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { Encoded } from "../../wire/schema/encoded.ts";
import { FederationState, FederationStateRequest } from "../../wire/structs/federation-state.ts";
import { commandType, encodedCommand } from "../command.ts";
import { proposeEncoded, type Proposer } from "../propose.ts";

/** Optional, because Consul 1.7 would panic. */
const write = { type: commandType.federationState, codec: FederationStateRequest, isOptional: true } as const;

export const federationCommand = encodedCommand(write, (store, index, request) => {
  const state = request.child("State", FederationState);
  const key = lowerName(state.get("Datacenter"));
  const op = request.get("Op");
  if (op === "delete") return void federationStates.delete(store, index, key);
  if (op !== "upsert") return new Refusal(`invalid federation state operation type: ${op}`);
  const stored = state.with({
    CreateIndex:
      federationStates.get(store, key)?.child("State", FederationState).get("CreateIndex") ?? index,
    ModifyIndex: index,
    // Only the primary datacenter leaves PrimaryModifyIndex at 0. There it is the current index.
    PrimaryModifyIndex: state.get("PrimaryModifyIndex") || index,
  });
  const empty = encodeMsgpack(FederationStateRequest, FederationStateRequest.make({ Op: "upsert" }));
  if (key === "") federationStates.touch(store, index);
  else {
    federationStates.put(
      store,
      index,
      new Encoded(FederationStateRequest, empty).with({}, { State: stored.bytes }),
    );
  }
  return true;
});

/** Proposes a federation state change. Rejects like `Consensus.propose`. */
export async function proposeFederationState(
  consensus: Proposer,
  change: Pick<FederationStateRequest, "Op" | "State">,
): Promise<void> {
  const request = FederationStateRequest.make(change);
  // The gateways are catalog rows that are already stored, so input limits do not apply.
  await proposeEncoded(consensus, { ...write, origin: "copy" }, request);
}
