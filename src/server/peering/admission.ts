/** Authenticates inbound peering streams. Source: StreamResources in Consul's peerstream service. */
import { isPeeringLive, peeringState } from "../../domain/peering-state.ts";
import { isSameSecret } from "../../lib/bytes/same-secret.ts";
import { getPeeringById, getPeeringSecrets } from "../../state/peering/peerings.ts";
import { grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import type { ReplicationMessage } from "../../wire/peering/stream.ts";
import type { Peering } from "../../wire/peering/structs.ts";
import type { Scope } from "../../state/store/scope.ts";

type Open = NonNullable<ReplicationMessage["Open"]>;

export type Admission =
  | {
      readonly kind: "admitted";
      readonly peering: Peering;
      /** The pending secret to promote; "" if the active one was presented. */
      readonly promoted: string;
    }
  | {
      readonly kind: "refused";
      readonly error: GrpcError;
      /** The peer must still be notified that the peering was deleted. */
      readonly shouldNotifyPeer: boolean;
    };

/** Validates the first message of a stream. */
export function admit(scope: Scope, open: Open | null): Admission {
  if (open === null) {
    return refused("invalidArgument", "first message when initiating a peering must be: Open");
  }
  const { PeerID: id, StreamSecretID: shown } = open;
  if (id === "") return refused("invalidArgument", "initial subscription request must specify a PeerID");

  const peering = getPeeringById(scope, id).value;
  if (peering === undefined) {
    return refused("invalidArgument", `initial subscription for unknown PeerID: ${id}`);
  }
  if (!isPeeringLive(peering)) {
    const shouldNotifyPeer = peering.State !== peeringState.terminated;
    return refused("aborted", `peering is marked as deleted: ${id}`, shouldNotifyPeer);
  }

  const secrets = getPeeringSecrets(scope, id);
  if (secrets === undefined) {
    return refused("internal", "unable to authorize connection, peering must be re-established");
  }
  const { ActiveSecretID: active = "", PendingSecretID: pending = "" } = secrets.Stream ?? {};
  const isActive = active !== "" && isSameSecret(active, shown);
  if (!isActive && (pending === "" || !isSameSecret(pending, shown))) {
    return refused("permissionDenied", "invalid peering stream secret");
  }

  if (peering.PeerID !== "") {
    const wrongEnd = "expected PeerID to be empty; the wrong end of peering is being dialed";
    return refused("invalidArgument", wrongEnd);
  }
  return { kind: "admitted", peering, promoted: isActive ? "" : pending };
}

function refused(status: keyof typeof grpcStatus, text: string, shouldNotifyPeer = false): Admission {
  return { kind: "refused", error: new GrpcError(grpcStatus[status], text), shouldNotifyPeer };
}
