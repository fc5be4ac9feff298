/** Connect CA log commands. */
import {
  CaConfiguration,
  CaLeafRequest,
  CaProviderState,
  CaRequest,
  CaRoot,
} from "../../wire/structs/connect-ca.ts";
import type { Encoded } from "../../wire/schema/encoded.ts";
import { proposeEncoded, type CommandOrigin, type Proposer } from "../propose.ts";
import type { Scope } from "../../state/store/scope.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { encodedCommand, commandType, type AnyCommand } from "../command.ts";
import { caRoots, caConfigKey, caConfigs, caProviderStates } from "../../state/mesh/ca.ts";
import { upsertEncoded } from "../../state/store/encoded-rows.ts";
import { LastIndex } from "../../state/store/last-index.ts";

const caWrite = { type: commandType.ca, codec: CaRequest } as const;
const leafWrite = { type: commandType.caLeaf, codec: CaLeafRequest, isOptional: true } as const;
/** Serial number counter, stored in the index table. */
const serialIndex = new LastIndex("connect-ca-builtin-serial", "cluster");
const leafIndex = new LastIndex("connect-ca-leaf-certs", "cluster");

/** Proposes a CA command and resolves to the result of `applyCa`. Rejects like `Consensus.propose`. */
export function proposeCa(
  consensus: Proposer,
  request: Partial<CaRequest>,
  origin: CommandOrigin = "input",
): Promise<unknown> {
  // The FSM decodes the bytes, as it does on followers.
  return proposeEncoded(consensus, { ...caWrite, origin }, CaRequest.make(request));
}

/** Allocates a log index for a new leaf certificate. Rejects like `Consensus.propose`. */
export function proposeCaLeaf(consensus: Proposer, datacenter: string): Promise<unknown> {
  const body = CaLeafRequest.make({ Op: "increment-index", Datacenter: datacenter });
  return proposeEncoded(consensus, leafWrite, body);
}

/** Returns what Consul does: true, or the new serial number. */
function applyCa(scope: Scope, index: number, request: Encoded<CaRequest>): true | number | Refusal {
  const op = request.get("Op");
  const config = request.child("Config", CaConfiguration);
  const providerState = request.child("ProviderState", CaProviderState);

  switch (op) {
    case "set-config":
      return setConfig(scope, index, { config, isCas: config.get("ModifyIndex") !== 0 });
    case "set-roots":
      return setRoots(scope, index, request) ?? true;
    case "set-roots-config":
      return setRoots(scope, index, request) ?? setConfig(scope, index, { config, isCas: true });
    case "set-provider-state":
      upsertEncoded(scope, caProviderStates, { row: providerState, index });
      return true;
    case "delete-provider-state":
      caProviderStates.delete(scope, index, providerState.get("ID"));
      return true;
    case "increment-provider-serial": {
      const next = (scope.maxIndex(serialIndex) || caProviderStates.lastIndex(scope)) + 1;
      scope.setIndex(serialIndex, next);
      return next;
    }
    default:
      return new Refusal(`Invalid CA operation '${op}'`);
  }
}

function setConfig(
  scope: Scope,
  index: number,
  { config, isCas }: { readonly config: Encoded<CaConfiguration>; readonly isCas: boolean },
): true | Refusal {
  const before = caConfigs.get(scope, caConfigKey);
  if (isCas && (before?.get("ModifyIndex") ?? 0) !== config.get("ModifyIndex")) {
    return new Refusal("ModifyIndex did not match existing", { keepsChanges: true });
  }
  // An empty ClusterID keeps the existing one.
  const keepsId = before !== undefined && config.get("ClusterID") === "";
  const row = keepsId ? config.with({}, { ClusterID: before.raw("ClusterID") }) : config;
  upsertEncoded(scope, caConfigs, { row, index });
  return true;
}

/** Replaces all roots by check-and-set. Like Consul, does not refuse an index that does not match. */
function setRoots(scope: Scope, index: number, request: Encoded<CaRequest>): Refusal | undefined {
  const roots = request.children("Roots", CaRoot);
  if (roots.filter((root) => root.get("Active")).length !== 1) {
    return new Refusal("there must be exactly one active CA");
  }
  if (caRoots.lastIndex(scope) !== request.get("Index")) return undefined;
  const ids = roots.map(caRoots.spec.key);
  if (ids.includes("")) return new Refusal("Missing CA Root ID");
  for (const id of caRoots.all(scope).map(caRoots.spec.key)) {
    if (!ids.includes(id)) caRoots.delete(scope, index, id);
  }
  for (const row of roots) upsertEncoded(scope, caRoots, { row, index });
  return undefined;
}

export const caCommands: readonly AnyCommand[] = [
  encodedCommand(caWrite, applyCa),
  // Records the log index as the leaf certificate index and returns it.
  encodedCommand(leafWrite, (scope, index, request) => {
    const op = request.get("Op");
    if (op !== "increment-index") return new Refusal(`Invalid CA operation '${op}'`);
    scope.setIndex(leafIndex, index);
    return index;
  }),
];
