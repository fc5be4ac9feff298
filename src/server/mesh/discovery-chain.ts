/** `DiscoveryChain.Get`. Source: Consul's discovery_chain_endpoint.go. */
import * as codes from "../../domain/errors/codes.ts";
import { qualify } from "../../domain/qualified-name.ts";
import { configEntriesIndex, entriesOf } from "../../state/mesh/config-entries.ts";
import { virtualIpsIndex } from "../../state/mesh/virtual-ips.ts";
import { discoveryChainGet } from "../../wire/rpc/discovery-chain-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { CompiledDiscoveryChain } from "../../wire/structs/discovery-chain.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import { requireStoredRead } from "./config/entry-authorization.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { discoveryChain } from "./discovery-chains.ts";
import { withStableIndex } from "../steady-read.ts";
import type { Scope } from "../../state/store/scope.ts";
import { checkRowSize } from "../namespaces/row-limits.ts";
import { enforce } from "../../acl/declared-checks.ts";
import { qualifiedServiceRead } from "../../wire/acl/row-checks.ts";

/** The kinds of a service's own entries that its chain shows. */
const kinds = ["service-defaults", "service-router", "service-splitter", "service-resolver"] as const;

const get = endpoint({
  method: discoveryChainGet,
  handle: async (server, request, caller) => {
    const { EvaluateInDatacenter } = request;
    const service = qualify(caller.scope.namespace, request.Name);
    if (server.authority === undefined) throw new RpcError(codes.connectOff.text);
    enforce(caller.authorizer, qualifiedServiceRead, service);
    if (service === "") throw new RpcError("Must provide service name");

    const wanted = {
      service,
      datacenter: EvaluateInDatacenter || server.settings.datacenter,
      overrides: {
        protocol: request.OverrideProtocol,
        meshGateway: request.OverrideMeshGateway.Mode,
        connectTimeoutNs: request.OverrideConnectTimeout,
      },
    };
    checkRowSize(caller.scope, "the options of a discovery chain", {
      before: null,
      after: [wanted.datacenter, wanted.overrides],
    });

    const read = (scope: Scope): ReadResult<CompiledDiscoveryChain> => {
      requireStoredRead(caller.authorizer, entriesOf(scope.unwatched("the chain watches its entries")), {
        service,
        kinds,
      });
      return {
        value: discoveryChain(scope, wanted),
        index: Math.max(
          configEntriesIndex(scope),
          virtualIpsIndex(scope.unwatched("the chain watches its addresses"), service),
        ),
      };
    };

    const steady = withStableIndex(read, { statesOf: (chain) => [CompiledDiscoveryChain.json(chain)] });
    const { value: Chain, meta } = await blockingRead({ server, caller }, request, steady);
    return { Chain, ...meta };
  },
});

export const discoveryChainEndpoints: readonly AnyEndpoint[] = [get];
