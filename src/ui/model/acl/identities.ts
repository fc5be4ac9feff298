/** Service and node identities in CLI syntax: `web`, `web:dc1,dc2`, `n1:dc1`. */
import type { NodeIdentity, ServiceIdentity } from "../../../client/acl/rows.ts";
import { ClientUseError } from "../../../client/http/errors.ts";

export function renderService({ ServiceName, Datacenters }: ServiceIdentity): string {
  return Datacenters.length === 0 ? ServiceName : `${ServiceName}:${Datacenters.join(",")}`;
}

export function renderNode({ NodeName, Datacenter }: NodeIdentity): string {
  return `${NodeName}:${Datacenter}`;
}

export interface IdentityParsing {
  /** Datacenter of a node identity that names none. */
  readonly datacenter: string;
  /** Returns the message for a malformed identity. */
  readonly malformed: (identity: string) => string;
}

/**
 * Splits on whitespace, except beside a colon: `web: dc1` must not grant `web` in all datacenters. A space beside a
 * comma leaves a malformed identity, since `web:dc1, api` can mean a datacenter or a service.
 */
export function splitIdentities(typed: string): readonly string[] {
  return typed
    .replaceAll(/\s+/gu, " ")
    .replaceAll(/ ?: ?/gu, ":")
    .split(" ")
    .filter((identity) => identity !== "");
}

/** Throws `ClientUseError` for an empty name or datacenter. The servers validate the names. */
export function parseServices(typed: string, { malformed }: IdentityParsing): readonly ServiceIdentity[] {
  return splitIdentities(typed).map((identity) => {
    const [, ServiceName, datacenters] = /^([^:,]+)(?::([^:,]+(?:,[^:,]+)*))?$/u.exec(identity) ?? [];
    if (ServiceName === undefined) throw new ClientUseError(malformed(identity));
    return { ServiceName, Datacenters: datacenters?.split(",") ?? [] };
  });
}

/** As `parseServices`, with one datacenter for each. */
export function parseNodes(
  typed: string,
  { datacenter, malformed }: IdentityParsing,
): readonly NodeIdentity[] {
  return splitIdentities(typed).map((identity) => {
    const [, NodeName, Datacenter = datacenter] = /^([^:,]+)(?::([^:,]+))?$/u.exec(identity) ?? [];
    if (NodeName === undefined) throw new ClientUseError(malformed(identity));
    return { NodeName, Datacenter };
  });
}
