/** Gossip endpoints: user events and keyring operations. Source: Consul's Internal service. */
import { probing, requirePermission, permissionDenied, type Authorizer } from "../../acl/authorizer.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { ProconsulError, DecodeError, unlessThrown } from "../../lib/errors.ts";
import type { KeyOperationKind, KeyringCall, KeyringPool } from "../../ports/keyring-pool.ts";
import type { UserEventPool } from "../../ports/user-events.ts";
import { decodeRemoval, nodeOfFilter } from "../../wire/gossip/deregister-event.ts";
import { userEventPrefix, decodeUserEvent, deregisterEvent } from "../../wire/gossip/serf-user-events.ts";
import { internalEventFire, internalKeyringOperation } from "../../wire/rpc/gossip-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import {
  EventFireResponse,
  KeyringResponse,
  KeyringResponses,
  type KeyringOperationRequest,
} from "../../wire/structs/gossip.ts";
import { authorizeDeregistration } from "../catalog-authorization.ts";
import { endpoint, type AnyEndpoint, type ServerContext } from "../context.ts";
import type { Scope } from "../../state/store/scope.ts";
import { enforce } from "../../acl/declared-checks.ts";
import { eventWrite } from "../../wire/acl/row-checks.ts";
import { withoutLocalToken } from "../federation/local-tokens.ts";

/** The gossip pools that keyring operations reach. */
export interface KeyringPools {
  readonly lan: KeyringPool;
  /** Absent without a WAN pool; other datacenters are then skipped too. */
  readonly wan?: KeyringPool;
  /** Absent if there is no route to other datacenters. */
  readonly others?: OtherDatacenters;
}

export interface OtherDatacenters {
  names(): readonly string[];
  /** Calls a server of the datacenter. Rejects with a `ProconsulError`. */
  keyringOperation(datacenter: string, request: KeyringOperationRequest): Promise<KeyringResponses>;
}

export interface GossipDependencies {
  /** The LAN pool. */
  readonly events: Pick<UserEventPool, "userEvent">;
  readonly keyrings: KeyringPools;
}

/** Operations by their names on the wire. */
const operations: ReadonlyMap<string, KeyOperationKind> = new Map(
  (["list", "install", "use", "remove"] as const).map((operation) => [operation, operation]),
);
const nothing = new Uint8Array();

export function gossipEndpoints({ events, keyrings }: GossipDependencies): readonly AnyEndpoint[] {
  const eventFire = endpoint({
    method: internalEventFire,
    handle: async (server, { Name: name, Payload }, { authorizer, scope }) => {
      try {
        authorizeEvent(scope, authorizer, { name, payload: Payload ?? nothing });
      } catch (error) {
        server.log.warn("user event blocked by ACLs", { event: name });
        throw error;
      }
      events.userEvent(`${userEventPrefix}${name}`, Payload ?? nothing);
      return EventFireResponse.zero;
    },
  });
  const keyringOperation = endpoint({
    method: internalKeyringOperation,
    validate: (_server, request) => void parseOperation(request),
    handle: (server, request, { scope }) =>
      operate(keyrings, server, withoutLocalToken({ server, scope }, request)),
  });
  return [eventFire, keyringOperation];
}

/** Throws `RpcError`. */
function parseOperation(request: KeyringOperationRequest): KeyOperationKind {
  const operation = operations.get(request.Operation);
  if (operation === undefined) throw new RpcError("Invalid keyring operation");
  if (request.LocalOnly && operation !== "list") {
    throw new RpcError("argument error: LocalOnly can only be used for List operations");
  }
  return operation;
}

async function operate(
  pools: KeyringPools,
  server: ServerContext,
  request: KeyringOperationRequest,
): Promise<KeyringResponses> {
  const operation = parseOperation(request);
  const { datacenter } = server.settings;
  const target = { operation, request, datacenter };
  if (request.LocalOnly || request.Forwarded || pools.wan === undefined) {
    return KeyringResponses.make({ Responses: [await queryPool(pools.lan, { ...target, wan: false })] });
  }
  // Sequential, so that responses are in Consul's order.
  const wan = await queryPool(pools.wan, { ...target, wan: true });
  const lan = await queryPool(pools.lan, { ...target, wan: false });
  const others = await sendToOthers(pools.others, request, datacenter);
  return KeyringResponses.make({ Responses: [wan, lan, ...others] });
}

interface PoolRequest {
  readonly operation: KeyOperationKind;
  readonly request: KeyringOperationRequest;
  readonly datacenter: string;
  readonly wan: boolean;
}

/** Queries one pool. Reports failures in the response, so that the other pools are still queried. */
async function queryPool(
  pool: KeyringPool,
  { operation, request, datacenter, wan }: PoolRequest,
): Promise<KeyringResponse> {
  const about = { WAN: wan, Datacenter: datacenter };
  const empty = { ...about, Messages: {}, Keys: {}, PrimaryKeys: {} };
  try {
    const call: KeyringCall = { operation, key: fromBase64(request.Key), relayFactor: request.RelayFactor };
    const response = await pool.keyring(call);
    return KeyringResponse.make({
      ...about,
      Messages: response.messages,
      Keys: response.keys,
      PrimaryKeys: response.primaryKeys,
      NumNodes: response.nodeCount,
      Error: response.problem ?? "",
    });
  } catch (error) {
    if (error instanceof ProconsulError) return KeyringResponse.make({ ...empty, Error: error.message });
    throw error;
  }
}

/** Rejects with the first failure, as Consul does. */
async function sendToOthers(
  others: OtherDatacenters | undefined,
  request: KeyringOperationRequest,
  localDatacenter: string,
): Promise<readonly (KeyringResponse | null)[]> {
  if (others === undefined) return [];
  const names = others.names().filter((name) => name !== localDatacenter);
  const responses = await Promise.all(
    names.map((name) => others.keyringOperation(name, { ...request, Datacenter: name, Forwarded: true })),
  );
  return responses.flatMap(({ Responses }) => Responses ?? []);
}

/**
 * Throws `PermissionDeniedError` unless the caller may fire the event. A deregistration event also requires the
 * permissions of the deregistration, and may throw its `RpcError`.
 *
 * Agents act on the encoded event, so its name is checked as well as the request's.
 */
function authorizeEvent(
  scope: Scope,
  authorizer: Authorizer,
  { name, payload }: { readonly name: string; readonly payload: Uint8Array },
): void {
  enforce(authorizer, eventWrite, name);
  const event = unlessThrown(DecodeError, () => decodeUserEvent(payload));
  if (event !== undefined) enforce(authorizer, eventWrite, event.Name);
  if (name !== deregisterEvent) return;
  requirePermission(authorizer, "operator:write");
  if (probing(authorizer).mayAll("node:write", "")) return;
  const Node = event && nodeOfFilter(event.NodeFilter);
  const removal = event && unlessThrown(DecodeError, () => decodeRemoval(event.Payload));
  if (Node === undefined || removal === undefined) {
    throw permissionDenied(authorizer, "node:write", "all nodes");
  }
  const { Namespace = "" } = removal;
  authorizeDeregistration(scope.in(Namespace), authorizer.in(Namespace), { ...removal, Node });
}
