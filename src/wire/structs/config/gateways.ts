/** The `ingress-gateway`, `terminating-gateway` and `exported-services` config entries. */
import type { Infer } from "../../schema/codec.ts";
import { list, map, ptr } from "../../schema/collections.ts";
import { bool, int, str, uint32 } from "../../schema/scalars.ts";
import { added, field, sparse, struct } from "../../schema/struct.ts";
import { tenancy } from "../tenancy.ts";
import { entryTail, headerChanges, kindOf } from "./common.ts";
import { PassiveHealthCheck } from "./defaults.ts";

export const GatewayTLSSDSConfig = struct(
  "GatewayTLSSDSConfig",
  sparse({ ClusterName: str, CertResource: str }),
);
export type GatewayTLSSDSConfig = Infer<typeof GatewayTLSSDSConfig>;

export const GatewayServiceTLSConfig = struct(
  "GatewayServiceTLSConfig",
  sparse({ SDS: ptr(GatewayTLSSDSConfig) }),
);

export const GatewayTLSConfig = struct("GatewayTLSConfig", {
  Enabled: bool,
  ...sparse({
    SDS: ptr(GatewayTLSSDSConfig),
    TLSMinVersion: str,
    TLSMaxVersion: str,
    CipherSuites: list(str),
  }),
});

const limits = { MaxConnections: uint32, MaxPendingRequests: uint32, MaxConcurrentRequests: uint32 } as const;

export const IngressService = struct("IngressService", {
  Name: str,
  Hosts: list(str),
  ...tenancy,
  ...sparse({
    TLS: ptr(GatewayServiceTLSConfig),
    ...headerChanges,
    ...limits,
    PassiveHealthCheck: ptr(PassiveHealthCheck),
    Meta: map(str),
  }),
});
export type IngressService = Infer<typeof IngressService>;

export const IngressListener = struct("IngressListener", {
  Port: int,
  Protocol: str,
  ...sparse({ TLS: ptr(GatewayTLSConfig) }),
  Services: list(IngressService),
});
export type IngressListener = Infer<typeof IngressListener>;

export const IngressGateway = struct("IngressGatewayConfigEntry", {
  Kind: kindOf("ingress-gateway"),
  Name: str,
  TLS: GatewayTLSConfig,
  Listeners: list(IngressListener),
  ...sparse({
    Defaults: ptr(
      struct("IngressServiceConfig", {
        ...limits,
        ...sparse({ PassiveHealthCheck: ptr(PassiveHealthCheck) }),
      }),
    ),
  }),
  ...entryTail,
});
export type IngressGateway = Infer<typeof IngressGateway>;

const LinkedService = struct("LinkedService", {
  ...sparse({ Name: str, CAFile: str, CertFile: str, KeyFile: str, SNI: str }),
  ...tenancy,
  DisableAutoHostRewrite: field(bool, added("1.18")),
  /** Enterprise only; rejected if set. */
  Credential: field(
    ptr(struct("GatewayServiceCredential", sparse({ Mode: str, BindingID: str }))),
    added("2.1"),
  ),
});

export const TerminatingGateway = struct("TerminatingGatewayConfigEntry", {
  Kind: kindOf("terminating-gateway"),
  Name: str,
  Services: list(LinkedService),
  /** Enterprise only; rejected if set. */
  CredentialInjection: field(
    ptr(struct("GatewayCredentialInjection", sparse({ UDSPath: str, MessageTimeout: str }))),
    added("2.1"),
  ),
  ...entryTail,
});
export type TerminatingGateway = Infer<typeof TerminatingGateway>;

export const ServiceConsumer = struct("ServiceConsumer", {
  ...sparse({ Partition: str }),
  Peer: field(str, { omitEmptyJson: true, file: "peer_name" }),
  ...sparse({ SamenessGroup: str }),
});

export const ServiceExport = struct("ExportedService", {
  Name: str,
  ...sparse({ Namespace: str, Consumers: list(ServiceConsumer) }),
});

export const ExportedServices = struct("ExportedServicesConfigEntry", {
  Kind: kindOf("exported-services", { wire: null }),
  Name: str,
  ...sparse({ Services: list(ServiceExport) }),
  ...entryTail,
});
export type ExportedServices = Infer<typeof ExportedServices>;

/** Enterprise only. Defined so that clients that list this kind get an empty result. */
export const SamenessGroup = struct("SamenessGroupConfigEntry", {
  Kind: kindOf("sameness-group", { wire: null }),
  Name: str,
  ...sparse({ DefaultForFailover: bool, IncludeLocal: bool }),
  Members: list(struct("SamenessGroupMember", sparse({ Partition: str, Peer: str }))),
  ...entryTail,
});
export type SamenessGroup = Infer<typeof SamenessGroup>;
