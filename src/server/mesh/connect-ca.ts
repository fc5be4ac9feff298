/** The `ConnectCA.*` endpoints. Source: Consul's ConnectCA service. */
import * as codes from "../../domain/errors/codes.ts";
import { trustDomainOf } from "../../domain/spiffe.ts";
import { namespaceProblem } from "../../state/namespaces/table.ts";
import * as methods from "../../wire/rpc/connect-ca-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { CaRoot } from "../../wire/structs/connect-ca.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import { requireNamespacedMesh } from "./config/mixed-cluster.ts";
import { endpoint, type AnyEndpoint, type CaService, type ServerContext } from "../context.ts";
import { readCaConfig, readCaRoots } from "../../state/mesh/ca.ts";
import type { Scope } from "../../state/store/scope.ts";
import { awaitCa } from "../authority/await-ca.ts";

function authorityOf({ authority }: ServerContext): CaService {
  if (authority === undefined) throw new RpcError(codes.connectOff.text);
  return authority;
}

interface TrustedRoots {
  readonly ActiveRootID: string;
  readonly TrustDomain: string;
  readonly Roots: readonly CaRoot[];
}

function trustedRoots(scope: Scope): ReadResult<TrustedRoots> {
  const config = readCaConfig(scope);
  const { index, roots } = readCaRoots(scope);
  if (config === undefined || config.ClusterID === "") throw new RpcError(codes.caInitializing.text);
  return {
    index: Math.max(index, config.ModifyIndex),
    value: {
      ActiveRootID: roots.find(({ Active }) => Active)?.ID ?? "",
      TrustDomain: trustDomainOf(config.ClusterID),
      // Never return private keys.
      Roots: roots.map((root) => ({ ...root, SigningCert: "", SigningKey: "" })),
    },
  };
}

const roots = endpoint({
  method: methods.connectCaRoots,
  handle: async (server, request, caller) => {
    authorityOf(server);
    if (!readCaConfig(caller.scope)?.ClusterID) await awaitCa(server, caller);
    const read = (scope: Scope): ReadResult<TrustedRoots> => trustedRoots(scope);
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    return { ...value, ...meta };
  },
});

const configurationGet = endpoint({
  method: methods.connectCaConfigurationGet,
  validate: authorityOf,
  handle: async (server, _request, caller) => {
    if (readCaConfig(caller.scope) === undefined) await awaitCa(server, caller);
    const config = readCaConfig(caller.scope);
    if (config === undefined) throw new RpcError(codes.caInitializing.text);
    return config;
  },
});

const configurationSet = endpoint({
  method: methods.connectCaConfigurationSet,
  validate: authorityOf,
  handle: async (server, { Config }) => {
    if (Config === null) throw new RpcError("the configuration of the CA is missing");
    await authorityOf(server).configure(Config);
    return null;
  },
});

const sign = endpoint({
  method: methods.connectCaSign,
  handle: async (server, { CSR }, { authorizer, scope }) => {
    const leaf = await authorityOf(server).sign(CSR, authorizer);
    if (leaf.Namespace === "") return leaf;
    const problem = namespaceProblem(scope, leaf.Namespace);
    if (problem !== undefined) throw new RpcError(problem);
    requireNamespacedMesh({ server, scope }, "A certificate outside the default namespace");
    return leaf;
  },
});

const signIntermediate = endpoint({
  method: methods.connectCaSignIntermediate,
  validate: authorityOf,
  handle: (server, { CSR }) => authorityOf(server).signIntermediate(CSR),
});

export const connectCaEndpoints: readonly AnyEndpoint[] = [
  roots,
  configurationGet,
  configurationSet,
  sign,
  signIntermediate,
];
