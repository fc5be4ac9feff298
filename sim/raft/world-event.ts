import type { OutgoingReply } from "../../src/raft/core/effects.ts";
import type { Rpc, SimServer } from "./sim-server.ts";

/** Events of the Raft simulation. */
export type WorldEvent =
  | { readonly kind: "deliver"; readonly rpc: Rpc; readonly isCopy: boolean }
  | { readonly kind: "answer"; readonly rpc: Rpc; readonly reply: OutgoingReply }
  | { readonly kind: "fail"; readonly rpc: Rpc }
  | {
      readonly kind: "own";
      readonly server: SimServer;
      readonly incarnation: number;
      readonly what: OwnEvent;
    }
  | { readonly kind: "restart"; readonly server: SimServer }
  | { readonly kind: "act"; readonly act: () => void };

/** An event bound to one incarnation of a server. */
export type OwnEvent =
  | { readonly kind: "process" }
  | { readonly kind: "synced"; readonly token: number }
  | { readonly kind: "act"; readonly act: () => void };
