/** User event and keyring RPCs. Source: protocol reference, RPC section 8. */
import {
  EventFireRequest,
  EventFireResponse,
  KeyringOperationRequest,
  KeyringResponses,
} from "../structs/gossip.ts";
import { local, read } from "./method.ts";
import { eventWrite } from "../acl/row-checks.ts";

/** Any server can broadcast the event. */
export const internalEventFire = read("Internal.EventFire", {
  request: EventFireRequest,
  reply: EventFireResponse,
  access: { checks: eventWrite },
  tenancy: "cluster",
  rateClass: "write",
  isIdempotent: false,
});
/** Every server is in every pool, and keys need no leader. */
export const internalKeyringOperation = local("Internal.KeyringOperation", {
  request: KeyringOperationRequest,
  reply: KeyringResponses,
  access: {
    requires: [
      { permission: "keyring:read", when: ({ Operation }) => Operation === "list" },
      { permission: "keyring:write", when: ({ Operation }) => Operation !== "list" },
    ],
  },
  tenancy: "cluster",
});
