/** RPCs that agents may call before they have a certificate. Source: Consul's AutoEncrypt endpoint. */
import * as codes from "../../domain/errors/codes.ts";
import { must } from "../../lib/assert.ts";
import type { RpcService } from "../../rpc/service.ts";
import { autoEncryptSign, type SignedResponse } from "../../wire/rpc/auto-encrypt-methods.ts";
import { autoConfigInitial } from "../../wire/rpc/auto-config-methods.ts";
import { connectCaRoots, connectCaSign } from "../../wire/rpc/connect-ca-methods.ts";
import { RpcError, type RpcMethod } from "../../wire/rpc/method.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import type { CaSignRequest } from "../../wire/structs/connect-ca.ts";
import type { AutoConfigHandler } from "./auto-config-authorizer.ts";
import type { Job } from "../../lib/scheduling/slicer.ts";
import { clusterDescribe, clusterJoin, clusterVerify } from "../../wire/joining/methods.ts";
import { admitMachine, describeCluster, type JoiningDeps } from "../joining/admission.ts";
import { verifyMember } from "../joining/verify-member.ts";

type Entry = readonly [RpcMethod<unknown, unknown>, (request: never, job: Job | undefined) => unknown];

function entry<Q, R>(
  method: RpcMethod<Q, R>,
  handler: (request: Q, job: Job | undefined) => R | Promise<R>,
): readonly [string, Entry] {
  return [method.name, [method as unknown as RpcMethod<unknown, unknown>, handler]];
}

/** Builds the RPC service for machines without a certificate: AutoEncrypt, AutoConfig and invitations. */
export function insecureRpcService(deps: JoiningDeps, introduce: AutoConfigHandler): RpcService {
  const handlers = new Map([
    entry(autoEncryptSign, (request) => sign(deps, request)),
    entry(autoConfigInitial, introduce),
    entry(clusterDescribe, () => describeCluster(deps)),
    entry(clusterVerify, (request) => verifyMember(deps, request)),
    entry(clusterJoin, (request, job) => admitMachine(deps, request, job)),
  ]);
  return {
    methodNamed: (name) => handlers.get(name)?.[0],
    methodAt: () => undefined,
    hasService: (name) => [...handlers.keys()].some((method) => method.startsWith(`${name}.`)),
    call: async <Q, R>({ name, job }: RpcMethod<Q, R>, request: Q): Promise<R> => {
      const [, handler] = must(handlers.get(name), "only methods of this service are called");
      return (await handler(request as never, job)) as R;
    },
  };
}

async function sign({ config, rpc, tls }: JoiningDeps, request: CaSignRequest): Promise<SignedResponse> {
  if (config.settings.bool("auto_encrypt.allow_tls") !== true) {
    throw new RpcError(`AutoEncrypt.AllowTLS ${codes.featureOff.text}`);
  }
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
