/** The data with which peers verify this cluster. */
import * as codes from "../../domain/errors/codes.ts";
import { peeringServerName, trustDomainOf } from "../../domain/spiffe.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { readCaConfig, readCaRoots } from "../../state/mesh/ca.ts";
import type { Scope } from "../../state/store/scope.ts";

export interface OwnTrust {
  readonly trustDomain: string;
  /** The TLS server name presented to peers. */
  readonly serverName: string;
  /** All trusted roots as newline-terminated PEM. */
  readonly rootPems: readonly string[];
}

/** Throws `RpcError` until the CA is initialized. */
export function ownTrust(scope: Scope, datacenter: string): OwnTrust {
  const clusterId = readCaConfig(scope)?.ClusterID ?? "";
  const { roots } = readCaRoots(scope);
  if (clusterId === "" || roots.length === 0) throw new RpcError(codes.caInitializing.text);
  const trustDomain = trustDomainOf(clusterId);
  return {
    trustDomain,
    serverName: peeringServerName(datacenter, trustDomain),
    rootPems: roots.map(({ RootCert }) => (RootCert.endsWith("\n") ? RootCert : `${RootCert}\n`)),
  };
}
