/** Auto-encrypt RPC, which issues client agent certificates. Source: Consul's AutoEncrypt service. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { CaSignRequest, IndexedCaRoots, IssuedCert } from "../structs/connect-ca.ts";
import { write } from "./method.ts";

const maybe = { omitEmptyJson: true } as const;

/** A signed certificate and the CA roots needed to verify peers. */
export const SignedResponse = struct("SignedResponse", {
  IssuedCert,
  ConnectCARoots: IndexedCaRoots,
  /** CA certificates (PEM) of the servers' own certificates. */
  ManualCARoots: field(list(str), maybe),
  GossipKey: field(str, maybe),
  VerifyServerHostname: field(bool, maybe),
});
export type SignedResponse = Infer<typeof SignedResponse>;

export const autoEncryptSign = write("AutoEncrypt.Sign", {
  writes: { none: "It signs a new certificate." },
  trustsLease: true,
  request: CaSignRequest,
  reply: SignedResponse,
  access: {
    custom: {
      reason: "The SPIFFE ID in the signing request selects the permission.",
      permissions: ["service:write", "node:write", "mesh:write", "acl:write"],
    },
  },
  tenancy: "cluster",
});
