/** User event and keyring RPCs. Source: protocol reference, RPC section 8. */
import {
  EventFireRequest,
  EventFireResponse,
  KeyringOperationRequest,
  KeyringResponses,
} from "../structs/gossip.ts";
import { atMostOnce, limitedAs, local, read } from "./method.ts";

/** Any server can broadcast the event. */
export const internalEventFire = limitedAs(
  "write",
  atMostOnce(read("Internal.EventFire", EventFireRequest, EventFireResponse)),
);
/** Every server is in every pool, and keys need no leader. */
export const internalKeyringOperation = local(
  "Internal.KeyringOperation",
  KeyringOperationRequest,
  KeyringResponses,
);
