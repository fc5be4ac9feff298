/** `Catalog.Register` and `Catalog.Deregister`. Source: Consul's Catalog service; protocol reference, RPC section 8. */
import { isNamespaceFull } from "../../domain/errors/match.ts";
import { registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/rpc/methods.ts";
import {
  authorizeDeregistration,
  authorizeRegistration,
  refuseStrangersChecks,
} from "../catalog-authorization.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { proposeDeregistration, storeUncompared } from "../exact-writes.ts";
import { refusePlainLease } from "../leases/plain-writes.ts";
import { checkServicesOfChecks, completeRegistration, stamped } from "../registration.ts";
import { CatalogGrowth, checkNodeName } from "./catalog-growth.ts";
import { changeStamp } from "../change-stamp.ts";
import { removesInstance, reportsFailure, startsMaintenance } from "../namespaces/failure-reports.ts";
import { checkRegisteredChecks, limitRegistration } from "../namespaces/row-limits.ts";
import { delegateConsensus } from "../mixed-cluster.ts";
import { consensusIn } from "../namespaces/binding.ts";
import { requireDiskSpace } from "../space/admission.ts";
import { addsRows } from "../space/new-data.ts";
import { features } from "../../wire/gossip/features.ts";
import {
  refuseDrainCheck,
  repeatsRegistration,
  removesDrainCheck,
  confirmNoOp,
  mayCorrectEntry,
} from "../overrides/owner-writes.ts";
import { maintenanceCause, parseAgentCause } from "../../domain/removal-causes.ts";
import { isMaintenanceCheck } from "../../domain/well-known-names.ts";

const register = endpoint({
  method: methods.catalogRegister,
  isUnmetered: reportsFailure,
  handle: async (server, request, caller) => {
    const { authorizer, scope } = caller;
    // The steps below look the name up once for each check.
    checkNodeName(scope, request.Node);
    refuseStrangersChecks(authorizer, request);
    checkRegisteredChecks(scope, request);
    const given = stamped(completeRegistration(request, server.settings.datacenter), server.clock.wallMs());
    checkServicesOfChecks(scope, given);
    if (!authorizer.isUnlimited) authorizeRegistration(scope, authorizer, given);
    const body = limitRegistration(scope, given);
    using _growth = new CatalogGrowth(scope, (server.unbound ?? server).catalogGrowth)
      .setNode({ ...body, Meta: body.NodeMeta }, body.SkipNodeUpdate)
      .addRegistration(body)
      .hold();
    for (const check of body.Checks ?? []) {
      if (check === null) continue;
      refusePlainLease(scope, check);
      refuseDrainCheck(scope, check);
    }

    const isUndo = (): boolean => repeatsRegistration(scope, body);
    if (isUndo() && !mayCorrectEntry(server, caller) && (await confirmNoOp(server, caller, isUndo))) {
      return {};
    }

    requireDiskSpace(server.consensus, () => addsRows(scope, body));
    const cause = causeOfChecks(server, body.Checks ?? []);
    const logged = { ...body, Stamp: changeStamp(server, { caller: { authorizer }, cause }) };
    const consensus = inSequence(server, caller);
    const refusal = await propose(consensus, registerCommand, logged).catch((error: unknown) => {
      // The exemption enters the log only where it is needed, since an older server would not apply it.
      const isExempt =
        isNamespaceFull(error) &&
        startsMaintenance(body, scope) &&
        server.consensus.gate.has(features.quotaExemption);
      if (!isExempt) throw error;
      return propose(consensus, registerCommand, { ...logged, IsMaintenance: true });
    });
    if (refusal !== undefined) throw new RpcError(refusal.text);

    await storeUncompared({ server: { consensus }, scope }, body);
    return {};
  },
});

const deregister = endpoint({
  method: methods.catalogDeregister,
  isUnmetered: removesInstance,
  handle: async (server, request, caller) => {
    const { authorizer, scope } = caller;
    if (request.Node === "") throw new RpcError("Must provide node");
    if (request.PeerName !== "") throw new RpcError(importedRemovalText);
    authorizeDeregistration(scope, authorizer, request);
    const isUndo = (): boolean => removesDrainCheck(scope, request);
    if (isUndo() && (await confirmNoOp(server, caller, isUndo))) return {};
    const cause = parseAgentCause(request.Cause) ?? causeOfChecks(server, [request]);
    const body = {
      ...request,
      Stamp: changeStamp(server, { caller: { authorizer }, cause }),
      Datacenter: request.Datacenter === "" ? server.settings.datacenter : request.Datacenter,
    };
    const consensus = inSequence(server, caller);
    const refusal = await proposeDeregistration({ server: { consensus }, scope }, body);
    if (refusal !== undefined) throw new RpcError(refusal.text);
    return {};
  },
});

/** Marks a write of a maintenance check, unless a peer would leave it out of its timeline. */
function causeOfChecks(
  { consensus }: ServerContext,
  checks: readonly ({ readonly CheckID: string } | null)[],
): typeof maintenanceCause | undefined {
  const isMaintenance = checks.some((check) => check !== null && isMaintenanceCheck(check.CheckID));
  return isMaintenance && consensus.gate.has(features.fullActivity) ? maintenanceCause : undefined;
}

/**
 * Returns the consensus for one request, which checks its sequence number as each command joins the log. A request may
 * propose several, and a later update can arrive between them, or while a namespace wraps a large one.
 */
export function inSequence(server: ServerContext, { sequence, scope }: Caller): ServerContext["consensus"] {
  if (sequence === undefined) return server.consensus;
  const { consensus, clock, updateOrder } = server.unbound ?? server;
  const checked: ServerContext["consensus"] = {
    ...delegateConsensus(consensus),
    gate: consensus.gate,
    propose: async (command, decoded) => {
      updateOrder.admit(sequence);
      return consensus.propose(command, decoded);
    },
  };
  return consensusIn({ consensus: checked, store: scope.cluster, clock }, scope.namespace);
}

const importedRemovalText =
  "cannot deregister data imported from a peer: it is removed when the peer stops exporting it, or when the peering is deleted";

export const catalogWriteEndpoints: readonly AnyEndpoint[] = [register, deregister];
