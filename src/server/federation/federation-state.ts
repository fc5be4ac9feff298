/** The `FederationState.*` endpoints: the mesh gateways of each datacenter. Source: Consul's endpoint. */
import { readFederationStates } from "../../state/mesh/federation-states.ts";
import * as methods from "../../wire/rpc/federation-state-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { AclFilter } from "../acl-filter.ts";
import { mayReadInstance } from "../catalog/visible-rows.ts";
import { proposeFederationState } from "../../fsm/federation/federation-commands.ts";
import { toPrimaryUnless } from "../acl/common.ts";

/** Each datacenter's leader writes its own state, which is forwarded to the primary. */
const apply = endpoint({
  method: methods.federationStateApply,
  forward: toPrimaryUnless(methods.federationStateApply, ({ primary }) => primary === undefined),
  handle: async ({ consensus, clock }, request) => {
    const { Op, State } = request;
    if (State === null || State.Datacenter === "") {
      throw new RpcError("invalid request: missing federation state datacenter");
    }
    if (Op !== "upsert" && Op !== "delete") throw new RpcError(`Invalid federation state operation: ${Op}`);
    const dated = State.UpdatedAt === null ? { ...State, UpdatedAt: clock.wallMs() } : State;
    await proposeFederationState(consensus, { Op, State: dated });
    return true;
  },
});

const get = endpoint({
  method: methods.federationStateGet,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      readFederationStates(scope, request.Datacenter),
    );
    return { State: value.find(({ Datacenter }) => Datacenter === request.Datacenter) ?? null, ...meta };
  },
});

const list = endpoint({
  method: methods.federationStateList,
  handle: async (server, request, caller) => {
    const { value: States, meta } = await blockingRead({ server, caller }, request, (scope) =>
      readFederationStates(scope),
    );
    return { States, ...meta };
  },
});

const gateways = endpoint({
  method: methods.federationStateGateways,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      readFederationStates(scope),
    );
    const aclFilter = new AclFilter(caller);
    const visible = value.flatMap(({ Datacenter, MeshGateways }) => {
      const shown = (MeshGateways ?? []).filter((one) => aclFilter.keeps(one, mayReadInstance));
      return shown.length === 0 ? [] : [[Datacenter, shown] as const];
    });
    return { DatacenterNodes: Object.fromEntries(visible), ...aclFilter.markFiltered(meta) };
  },
});

export const federationStateEndpoints: readonly AnyEndpoint[] = [apply, get, list, gateways];
