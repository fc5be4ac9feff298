/** RPCs that agents may call before they have a certificate. Source: Consul's AutoEncrypt endpoint. */
import * as codes from "../../domain/errors/codes.ts";
import type { Config } from "../../config/config.ts";
import { must } from "../../lib/assert.ts";
import type { RpcService } from "../../rpc/service.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { autoEncryptSign, type SignedResponse } from "../../wire/rpc/auto-encrypt-methods.ts";
import { autoConfigInitial } from "../../wire/rpc/auto-config-methods.ts";
import { connectCaRoots, connectCaSign } from "../../wire/rpc/connect-ca-methods.ts";
import { RpcError, type Rpc, type RpcMethod } from "../../wire/rpc/method.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import type { CaSignRequest } from "../../wire/structs/connect-ca.ts";
import type { AutoConfigHandler } from "./auto-config-authorizer.ts";

export interface InsecureRpcDeps {
  readonly config: Config;
  readonly rpc: Rpc;
  readonly tls: AgentTls;
}

/** Builds the RPC service for agents without a certificate: AutoEncrypt and AutoConfig. */
export function insecureRpcService(deps: InsecureRpcDeps, introduce: AutoConfigHandler): RpcService {
  const handlers = new Map<
    string,
    readonly [RpcMethod<unknown, unknown>, (request: never) => Promise<unknown>]
  >([
    [
      autoEncryptSign.name,
      [
        autoEncryptSign as unknown as RpcMethod<unknown, unknown>,
        (request: CaSignRequest) => sign(deps, request),
      ],
    ],
    [autoConfigInitial.name, [autoConfigInitial as unknown as RpcMethod<unknown, unknown>, introduce]],
  ]);
  return {
    methodNamed: (name) => handlers.get(name)?.[0],
    methodAt: () => undefined,
    hasService: (name) => [...handlers.keys()].some((method) => method.startsWith(`${name}.`)),
    call: async <Q, R>({ name }: RpcMethod<Q, R>, request: Q): Promise<R> => {
      const [, handler] = must(handlers.get(name), "only methods of this service are called");
      return (await handler(request as never)) as R;
    },
  };
}

async function sign({ config, rpc, tls }: InsecureRpcDeps, request: CaSignRequest): Promise<SignedResponse> {
  if (config.settings.bool("auto_encrypt.allow_tls") !== true)
    throw new RpcError(`AutoEncrypt.AllowTLS ${codes.featureOff.text}`);
  const { datacenter } = config;
  if (request.Datacenter !== datacenter) {
    throw new RpcError(
      `mismatched datacenter (client_dc='${request.Datacenter}' server_dc='${datacenter}'); check client has same datacenter set as servers`,
    );
  }
  const roots = await rpc.call(connectCaRoots, DCSpecificRequest.make({ Datacenter: datacenter }));
  const issued = await rpc.call(connectCaSign, request);
  return {
    IssuedCert: issued,
    ConnectCARoots: roots,
    ManualCARoots: [...tls.authorities],
    GossipKey: "",
    VerifyServerHostname: tls.rules.verifyServerHostname,
  };
}
