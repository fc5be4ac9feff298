/** Service mesh CA RPCs. Source: protocol reference, RPC section 8. */
import { any } from "../schema/collections.ts";
import { str } from "../schema/scalars.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import {
  CaConfiguration,
  CaRequest,
  CaSignRequest,
  IndexedCaRoots,
  IssuedCert,
} from "../structs/connect-ca.ts";
import { read, write } from "./method.ts";

export const connectCaRoots = read("ConnectCA.Roots", DCSpecificRequest, IndexedCaRoots);
export const connectCaConfigurationGet = read(
  "ConnectCA.ConfigurationGet",
  DCSpecificRequest,
  CaConfiguration,
);
export const connectCaConfigurationSet = write("ConnectCA.ConfigurationSet", CaRequest, any);
export const connectCaSign = write("ConnectCA.Sign", CaSignRequest, IssuedCert);
export const connectCaSignIntermediate = write("ConnectCA.SignIntermediate", CaSignRequest, str);

/** Error messages of `ConnectCA.Sign` that agents match on, as in Consul. */
export const caNotReadyText = "CA is uninitialized and unable to sign certificates yet";
export const otherTrustDomainText = "SPIFFE ID in CSR from a different trust domain";
