/** Service mesh CA endpoints. */
import { PeeringTrustBundle } from "../peering/structs.ts";
import {
  connectCaConfigurationGet,
  connectCaRoots,
  connectCaConfigurationSet,
} from "../rpc/connect-ca-methods.ts";
import { list } from "../schema/collections.ts";
import { CaConfiguration, CaRootList, IssuedCert } from "../structs/connect-ca.ts";
import { caConfigurationDetails, leafDetails } from "./details/ca.ts";
import { keylessArea, choice, nothing } from "./operation.ts";
import { blocking, datacenter, reads } from "./parameters.ts";
import { rpc, servedBy } from "./rpc-operation.ts";
import { trustBundleRead } from "../peering/methods.ts";

export const caApi = keylessArea(
  "Certificate authority",
  "The service mesh CA issues the certificates that identify services; see [Certificate authority](../mesh/certificate-authority.md).",
  {
    "/v1/connect/ca/roots": {
      GET: {
        ...servedBy(connectCaRoots),
        summary: "Lists the trusted CA root certificates.",
        query: { ...reads, pem: choice("If `true`, returns only the certificates, as PEM.") },
        response: CaRootList,
        example: "curl 'http://127.0.0.1:8500/v1/connect/ca/roots?pem=true'",
      },
    },
    "/v1/connect/ca/configuration": {
      GET: rpc(connectCaConfigurationGet, {
        summary: "Reads the CA configuration.",
        query: datacenter,
        response: CaConfiguration,
      }),
      PUT: {
        ...servedBy(connectCaConfigurationSet),
        summary: "Replaces the CA configuration. A new key or provider rotates the root without downtime.",
        details: caConfigurationDetails,
        query: datacenter,
        body: CaConfiguration,
        response: nothing,
      },
    },
  },
);

export const agentCaApi = keylessArea(
  "Agent certificates",
  "For Connect-native services. The agent caches these responses and renews certificates before they expire.",
  {
    "/v1/agent/connect/ca/roots": {
      GET: {
        ...servedBy(connectCaRoots),
        summary: "Lists the trusted CA root certificates.",
        query: reads,
        response: CaRootList,
      },
    },
    "/v1/agent/connect/ca/peer/{name}": {
      GET: {
        ...servedBy(trustBundleRead),
        summary: "Reads a peer's trust bundle, for calling its services. A Proconsul extension.",
        query: blocking,
        response: PeeringTrustBundle,
      },
    },
    "/v1/agent/connect/ca/callers/{service}": {
      GET: {
        summary: "Lists the trust bundles of the peers that a service is exported to. A Proconsul extension.",
        permissions: ["service:write"],
        tenancy: "namespace",
        query: blocking,
        response: list(PeeringTrustBundle),
        example: "curl http://127.0.0.1:8500/v1/agent/connect/ca/callers/web",
      },
    },
    "/v1/agent/connect/ca/leaf/{service}": {
      GET: {
        summary: "Returns a service's leaf certificate and private key, renewing them if due.",
        details: leafDetails,
        permissions: ["service:write"],
        tenancy: "namespace",
        query: { ...datacenter, ...blocking },
        response: IssuedCert,
        example: "curl http://127.0.0.1:8500/v1/agent/connect/ca/leaf/web",
      },
    },
  },
);
