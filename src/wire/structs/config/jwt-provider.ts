/** The `jwt-provider` config entry. */
import type { Infer } from "../../schema/codec.ts";
import { list, ptr } from "../../schema/collections.ts";
import { bool, bytes, lenientDurationNs, int, str } from "../../schema/scalars.ts";
import { added, field, sparse, struct } from "../../schema/struct.ts";
import { entryTail, kindOf } from "./common.ts";

const JWKSTLSCertificate = struct(
  "JWKSTLSCertificate",
  sparse({
    CaCertificateProviderInstance: ptr(
      struct("JWKSTLSCertProviderInstance", sparse({ InstanceName: str, CertificateName: str })),
    ),
    TrustedCA: ptr(
      struct(
        "JWKSTLSCertTrustedCA",
        sparse({ Filename: str, EnvironmentVariable: str, InlineString: str, InlineBytes: bytes }),
      ),
    ),
  }),
);

const RemoteJWKS = struct(
  "RemoteJWKS",
  sparse({
    URI: str,
    RequestTimeoutMs: int,
    CacheDuration: lenientDurationNs,
    FetchAsynchronously: bool,
    /** Proxies send SNI for a host name even if this is unset. */
    UseSNI: field(bool, added("1.21")),
    RetryPolicy: ptr(
      struct(
        "JWKSRetryPolicy",
        sparse({
          NumRetries: int,
          RetryPolicyBackOff: ptr(
            struct(
              "RetryPolicyBackOff",
              sparse({ BaseInterval: lenientDurationNs, MaxInterval: lenientDurationNs }),
            ),
          ),
        }),
      ),
    ),
    JWKSCluster: ptr(
      struct(
        "JWKSCluster",
        sparse({
          DiscoveryType: str,
          TLSCertificates: ptr(JWKSTLSCertificate),
          ConnectTimeout: lenientDurationNs,
        }),
      ),
    ),
  }),
);
export type RemoteJWKS = Infer<typeof RemoteJWKS>;

const JSONWebKeySet = struct(
  "JSONWebKeySet",
  sparse({ Local: ptr(struct("LocalJWKS", sparse({ JWKS: str, Filename: str }))), Remote: ptr(RemoteJWKS) }),
);
export type JSONWebKeySet = Infer<typeof JSONWebKeySet>;

const JWTLocation = struct(
  "JWTLocation",
  sparse({
    Header: ptr(struct("JWTLocationHeader", sparse({ Name: str, ValuePrefix: str, Forward: bool }))),
    QueryParam: ptr(struct("JWTLocationQueryParam", sparse({ Name: str }))),
    Cookie: ptr(struct("JWTLocationCookie", sparse({ Name: str }))),
  }),
);
export type JWTLocation = Infer<typeof JWTLocation>;

export const JWTProvider = struct("JWTProviderConfigEntry", {
  Kind: kindOf("jwt-provider"),
  ...sparse({
    Name: str,
    JSONWebKeySet: ptr(JSONWebKeySet),
    Issuer: str,
    Audiences: list(str),
    Locations: list(JWTLocation),
    Forwarding: ptr(
      struct("JWTForwardingConfig", { ...sparse({ HeaderName: str }), PadForwardPayloadHeader: bool }),
    ),
    ClockSkewSeconds: int,
    CacheConfig: ptr(struct("JWTCacheConfig", sparse({ Size: int }))),
  }),
  ...entryTail,
});
export type JWTProvider = Infer<typeof JWTProvider>;
