/** Authorizes and validates leaf certificate requests. Source: Consul's AuthorizeAndSignCertificate. */
import * as codes from "../../domain/errors/codes.ts";
import { requirePermission, type Authorizer } from "../../acl/authorizer.ts";
import { requireOn } from "../../acl/qualified-permissions.ts";
import { namespaceNameProblem } from "../../domain/namespaces.ts";
import { qualify } from "../../domain/qualified-name.ts";
import { parseSpiffeId, renderSpiffeId, type SpiffeId } from "../../domain/spiffe.ts";
import type { KeyTools } from "../../wire/x509/keys.ts";
import type { ParsedCsr } from "../../wire/x509/requests.ts";
import { CaError } from "./ca-store.ts";

/** The SPIFFE IDs that a leaf certificate can have. */
export type LeafId = Exclude<SpiffeId, { readonly kind: "signing" }>;

interface LeafRules {
  readonly datacenter: string;
  readonly trustDomain: string;
  readonly authorizer: Authorizer;
  readonly tools: Pick<KeyTools, "hasSigned">;
}

/** Returns the normalized CSR and its SPIFFE ID. Throws a `ProconsulError`. */
export function checkLeafRequest(
  request: ParsedCsr,
  rules: LeafRules,
): { readonly request: ParsedCsr; readonly id: LeafId } {
  const { uris, emailAddresses, signed, publicKey } = request;
  const [uri = ""] = uris;
  if (uris.length !== 1) throw new CaError(`CSR SAN contains an invalid number of URIs: ${uris.length}`);
  if (emailAddresses.length > 0) throw new CaError("CSR SAN does not allow specifying email addresses");

  const id = parseSpiffeId(uri);
  if (id.kind === "signing") {
    throw new CaError("SPIFFE ID in CSR must be a service, mesh-gateway, or agent ID");
  }
  authorizeLeaf(rules.authorizer, id);
  if (signed === undefined || !rules.tools.hasSigned(publicKey, signed)) {
    throw new CaError("the signature of the CSR does not match its public key");
  }

  // An agent that has not fetched the roots yet cannot know the trust domain.
  if (id.kind === "agent") {
    const localId = { ...id, host: rules.trustDomain };
    return { id: localId, request: { ...request, uris: [renderSpiffeId(localId)] } };
  }

  if (id.datacenter !== rules.datacenter) {
    throw new CaError(
      `SPIFFE ID in CSR from a different datacenter: ${id.datacenter}, we are ${rules.datacenter}`,
    );
  }
  if (id.host.toLowerCase() !== rules.trustDomain) {
    throw new CaError(`${codes.otherTrustDomain.text}: ${id.host}, we are ${rules.trustDomain}`);
  }

  // Intentions match the text of the URI, so another spelling would escape those that deny.
  if (id.kind === "service" && id.namespace !== "default") {
    const canonical = renderSpiffeId({
      ...id,
      host: rules.trustDomain,
      partition: "default",
      namespace: id.namespace.toLowerCase(),
    });
    const problem =
      uri === canonical ? namespaceNameProblem(id.namespace) : `it must be written ${canonical}`;
    if (problem !== undefined) throw new CaError(`Invalid SPIFFE ID in CSR: ${problem}`);
  }

  return { id, request };
}

function authorizeLeaf(authorizer: Authorizer, id: LeafId): void {
  switch (id.kind) {
    case "service":
      return requireOn(authorizer, "service:write", qualify(id.namespace, id.service));
    case "agent":
      return requirePermission(authorizer, "node:write", id.agent);
    case "mesh-gateway":
      return requirePermission(authorizer, "mesh:write");
    case "server":
      return requirePermission(authorizer, "acl:write");
  }
}
