/** Service mesh CA: roots, configuration and issued certificates. Source: Consul's connect_ca.go. */
import type { Infer } from "../schema/codec.ts";
import { any, list, map, ptr } from "../schema/collections.ts";
import { bareName, bool, int, str, u64, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { time } from "../schema/time.ts";
import { queryMeta, raftIndex } from "./common.ts";
import { tenancy } from "./tenancy.ts";

const internal = { json: null } as const;
const maybe = { omitEmptyJson: true } as const;

const rootFields = {
  /** SHA-1 of the certificate, in hex with colons. */
  ID: str,
  Name: str,
  SerialNumber: u64,
  /** ID of the key that signs leaf certificates in this datacenter. */
  SigningKeyID: str,
  ExternalTrustDomain: str,
  NotBefore: time,
  NotAfter: time,
  RootCert: str,
  /** Sent with each leaf certificate. The last one is the signer, unless the root signs directly. */
  IntermediateCerts: list(str),
  SigningCert: field(str, maybe),
  SigningKey: field(str, maybe),
  Active: bool,
  RotatedOutAt: field(time, internal),
  PrivateKeyType: str,
  PrivateKeyBits: int,
  ...raftIndex,
} as const;

/** A root certificate with its intermediates. Snapshot record 13. */
export const CaRoot = struct("CARoot", rootFields);
export type CaRoot = Infer<typeof CaRoot>;

export const IndexedCaRoots = struct("IndexedCARoots", {
  ActiveRootID: str,
  TrustDomain: str,
  Roots: list(CaRoot),
  ...queryMeta,
});
export type IndexedCaRoots = Infer<typeof IndexedCaRoots>;

/** The roots as the HTTP API returns them. */
export const CaRootList = struct("IndexedCARoots", {
  ActiveRootID: str,
  TrustDomain: str,
  Roots: list(
    struct("CARoot", {
      ...rootFields,
      /** Whole days until `NotAfter`; negative once it has passed. */
      DaysRemaining: field(ptr(int), maybe),
    }),
  ),
});

/** CA provider and its configuration. Snapshot record 15. */
export const CaConfiguration = struct(
  "CAConfiguration",
  {
    ClusterID: field(str, internal),
    Provider: str,
    Config: map(any),
    /** Provider-managed state. */
    State: map(str),
    ForceWithoutCrossSigning: bool,
    ...raftIndex,
  },
  { jsonAliases: { force_without_cross_signing: "ForceWithoutCrossSigning" } },
);
export type CaConfiguration = Infer<typeof CaConfiguration>;

/** Keys of the built-in provider; never included in a response. Snapshot record 14. */
export const CaProviderState = struct("CAConsulProviderState", {
  ID: str,
  PrivateKey: str,
  RootCert: str,
  IntermediateCert: str,
  ...raftIndex,
});
export type CaProviderState = Infer<typeof CaProviderState>;

/** Body of log command 13, and argument of ConnectCA.ConfigurationSet. */
export const CaRequest = struct("CARequest", {
  Op: str,
  Datacenter: str,
  Index: uint,
  Roots: list(CaRoot),
  Config: ptr(CaConfiguration),
  ProviderState: ptr(CaProviderState),
  Token: str,
});
export type CaRequest = Infer<typeof CaRequest>;

/** Body of log command 21. */
export const CaLeafRequest = struct("CALeafRequest", { Op: str, Datacenter: str, Token: str });

export const CaSignRequest = struct("CASignRequest", { Datacenter: str, CSR: str, Token: str });
export type CaSignRequest = Infer<typeof CaSignRequest>;

/** A leaf certificate. The private key is set if the agent generated it. */
export const IssuedCert = struct("IssuedCert", {
  SerialNumber: str,
  /** The leaf certificate followed by its intermediates. */
  CertPEM: field(str, maybe),
  PrivateKeyPEM: field(str, maybe),
  Service: field(bareName, maybe),
  ServiceURI: field(str, maybe),
  Namespace: tenancy.Namespace,
  Agent: field(str, maybe),
  AgentURI: field(str, maybe),
  ServerURI: field(str, maybe),
  Kind: field(str, maybe),
  KindURI: field(str, maybe),
  ValidAfter: time,
  ValidBefore: time,
  ...raftIndex,
});
export type IssuedCert = Infer<typeof IssuedCert>;
