/** The `service-intentions` config entry. */
import type { Infer } from "../../schema/codec.ts";
import { list, map, ptr } from "../../schema/collections.ts";
import { bool, int, str } from "../../schema/scalars.ts";
import { added, field, sparse, struct } from "../../schema/struct.ts";
import { exactTime } from "../../schema/time.ts";
import { tenancy } from "../tenancy.ts";
import { headerMatch, pathMatch } from "./chain.ts";
import { entryTail, kindOf, maybe } from "./common.ts";

export const IntentionJWTRequirement = struct(
  "IntentionJWTRequirement",
  sparse({
    Providers: list(
      struct(
        "IntentionJWTProvider",
        sparse({
          Name: str,
          VerifyClaims: list(
            struct("IntentionJWTClaimVerification", sparse({ Path: list(str), Value: str })),
          ),
        }),
      ),
    ),
  }),
);
export type IntentionJWTRequirement = Infer<typeof IntentionJWTRequirement>;

export const IntentionHeaderMatch = struct("IntentionHTTPHeaderPermission", {
  ...headerMatch,
  Contains: field(str, added("1.20")),
  IgnoreCase: field(bool, added("1.20")),
});

export const IntentionPermission = struct("IntentionPermission", {
  Action: str,
  ...sparse({
    HTTP: ptr(
      struct(
        "IntentionHTTPPermission",
        sparse({
          ...pathMatch,
          Header: list(IntentionHeaderMatch),
          Methods: list(str),
        }),
      ),
    ),
    JWT: ptr(IntentionJWTRequirement),
  }),
});
export type IntentionPermission = Infer<typeof IntentionPermission>;

export const SourceIntention = struct("SourceIntention", {
  Name: str,
  ...tenancy,
  ...sparse({ Action: str, Permissions: list(IntentionPermission) }),
  /** Computed from the names. The matching intention with the highest precedence applies. */
  Precedence: int,
  LegacyID: field(str, maybe),
  Type: str,
  ...sparse({
    Description: str,
    LegacyMeta: map(str),
    LegacyCreateTime: ptr(exactTime),
    LegacyUpdateTime: ptr(exactTime),
    Peer: str,
    SamenessGroup: str,
  }),
});
export type SourceIntention = Infer<typeof SourceIntention>;

export const ServiceIntentions = struct("ServiceIntentionsConfigEntry", {
  Kind: kindOf("service-intentions"),
  Name: str,
  Sources: list(SourceIntention),
  JWT: field(ptr(IntentionJWTRequirement), maybe),
  ...entryTail,
});
export type ServiceIntentions = Infer<typeof ServiceIntentions>;
