/** The config entry kinds, one row each. `kind-row.ts` explains the columns. */
import { APIGateway, BoundAPIGateway, FileSystemCertificate, InlineCertificate } from "./api-gateway.ts";
import { ServiceResolver, ServiceRouter, ServiceSplitter } from "./chain.ts";
import { Mesh, ProxyDefaults, ServiceDefaults } from "./defaults.ts";
import { HTTPRoute, TCPRoute } from "./gateway-routes.ts";
import { ExportedServices, IngressGateway, SamenessGroup, TerminatingGateway } from "./gateways.ts";
import { JWTProvider } from "./jwt-provider.ts";
import { ServiceIntentions } from "./intentions.ts";
import { byKind, row, type KindPermissions } from "./kind-row.ts";
import {
  ingressServices,
  l7Destinations,
  resolverTargets,
  routerTargets,
  splitterTargets,
} from "./named-services.ts";
import {
  meshProblems,
  normalizeProxyDefaults,
  normalizeServiceDefaults,
  proxyDefaultsNameProblems,
  proxyDefaultsProblems,
  serviceDefaultsProblems,
} from "./rules/defaults-rules.ts";
import { certificateFileProblems, gatewayProblems, normalizeApiGateway } from "./rules/api-gateway-rules.ts";
import {
  httpRouteProblems,
  normalizeHttpRoute,
  normalizeTcpRoute,
  tcpRouteProblems,
} from "./rules/gateway-route-rules.ts";
import {
  exportProblems,
  ingressProblems,
  normalizeIngress,
  terminatingProblems,
} from "./rules/gateway-rules.ts";
import { normalizeJwtProvider, providerProblems } from "./rules/jwt-provider-rules.ts";
import { intentionProblems, normalizeIntentions } from "./rules/intention-rules.ts";
import { asMultiError, metaProblems, type Problems } from "./rules/problems.ts";
import { resolverProblems } from "./rules/resolver-rules.ts";
import { normalizeRouter, normalizeSplitter, routerProblems, splitterProblems } from "./rules/route-rules.ts";

const servicePermissions: KindPermissions = { read: "service:read", write: "service:write" };
const gatewayPermissions: KindPermissions = { read: "service:read", write: "mesh:write" };
const meshPermissions: KindPermissions = { read: "mesh:read", write: "mesh:write" };
const publicPermissions: KindPermissions = { read: "public", write: "mesh:write" };

const unchanged = <E>(entry: E): E => entry;

function onlyMetaProblems({ Meta }: { readonly Meta: Readonly<Record<string, string>> | null }): Problems {
  return asMultiError(metaProblems(Meta));
}

export const kindRows = byKind({
  "service-defaults": row(ServiceDefaults, {
    normalize: normalizeServiceDefaults,
    validate: serviceDefaultsProblems,
    permissions: servicePermissions,
    chain: { role: "defaults" },
    isReplicated: true,
    holdsVirtualIp: true,
  }),
  "proxy-defaults": row(ProxyDefaults, {
    normalize: normalizeProxyDefaults,
    validate: proxyDefaultsProblems,
    validateName: proxyDefaultsNameProblems,
    permissions: publicPermissions,
    chain: { role: "global" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "service-router": row(ServiceRouter, {
    normalize: normalizeRouter,
    validate: routerProblems,
    permissions: servicePermissions,
    chain: { role: "routing", targets: routerTargets },
    isReplicated: true,
    holdsVirtualIp: true,
  }),
  "service-splitter": row(ServiceSplitter, {
    normalize: normalizeSplitter,
    validate: splitterProblems,
    permissions: servicePermissions,
    chain: { role: "routing", targets: splitterTargets },
    isReplicated: true,
    holdsVirtualIp: true,
  }),
  "service-resolver": row(ServiceResolver, {
    normalize: unchanged,
    validate: resolverProblems,
    permissions: servicePermissions,
    chain: { role: "routing", targets: resolverTargets },
    isReplicated: true,
    holdsVirtualIp: true,
  }),
  "service-intentions": row(ServiceIntentions, {
    normalize: normalizeIntentions,
    validate: intentionProblems,
    permissions: { read: "intention:read", write: "intention:write" },
    chain: { role: "consumer", services: l7Destinations },
    isReplicated: true,
    holdsVirtualIp: true,
  }),
  mesh: row(Mesh, {
    normalize: unchanged,
    validate: meshProblems,
    permissions: publicPermissions,
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "ingress-gateway": row(IngressGateway, {
    normalize: normalizeIngress,
    validate: ingressProblems,
    permissions: gatewayPermissions,
    chain: { role: "consumer", services: ingressServices },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "terminating-gateway": row(TerminatingGateway, {
    normalize: unchanged,
    validate: terminatingProblems,
    permissions: gatewayPermissions,
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "exported-services": row(ExportedServices, {
    normalize: unchanged,
    validate: exportProblems,
    permissions: meshPermissions,
    chain: { role: "none" },
    // Only the primary datacenter exports services.
    isReplicated: false,
    holdsVirtualIp: false,
  }),
  "jwt-provider": row(JWTProvider, {
    normalize: normalizeJwtProvider,
    validate: providerProblems,
    // Authors of intentions need the names of the providers.
    permissions: { ...meshPermissions, isReadByServiceWriters: true },
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "api-gateway": row(APIGateway, {
    normalize: normalizeApiGateway,
    validate: gatewayProblems,
    permissions: gatewayPermissions,
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "bound-api-gateway": row(BoundAPIGateway, {
    normalize: unchanged,
    validate: onlyMetaProblems,
    permissions: { read: "service:read", write: "controller" },
    chain: { role: "none" },
    // Each datacenter binds the routes of its own gateways.
    isReplicated: false,
    holdsVirtualIp: false,
  }),
  "http-route": row(HTTPRoute, {
    normalize: normalizeHttpRoute,
    validate: httpRouteProblems,
    permissions: meshPermissions,
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "tcp-route": row(TCPRoute, {
    normalize: normalizeTcpRoute,
    validate: tcpRouteProblems,
    permissions: meshPermissions,
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "inline-certificate": row(InlineCertificate, {
    normalize: unchanged,
    validate: onlyMetaProblems,
    permissions: meshPermissions,
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "file-system-certificate": row(FileSystemCertificate, {
    normalize: unchanged,
    validate: certificateFileProblems,
    permissions: meshPermissions,
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
  "sameness-group": row(SamenessGroup, {
    normalize: unchanged,
    validate: () => ["sameness-groups are an enterprise-only feature"],
    permissions: publicPermissions,
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  }),
});
