/** Endpoints that create and delete peerings. Source: Consul's agent/rpc/peering/service.go. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { peeringWrite } from "../../fsm/peering/peering-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { peeringState } from "../../domain/peering-state.ts";
import { getPeering, getPeeringById, isSecretFree } from "../../state/peering/peerings.ts";
import type { EstablishRequest, GenerateTokenRequest } from "../../wire/peering/requests.ts";
import { Peering, PeeringWriteRequest, SecretsWriteRequest } from "../../wire/peering/structs.ts";
import { PeeringToken, renderPeeringToken } from "../../wire/peering/token.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/peering/methods.ts";
import { type AnyEndpoint, type ServerContext, type ScopedContext, unusedId } from "../context.ts";
import { hasOwnServers, ownAddresses } from "./own-addresses.ts";
import { ownTrust } from "./own-trust.ts";
import { peeringEndpoint, type PeeringCall } from "./peering-endpoint.ts";
import { checkDirection, checkNewPeer, readToken } from "./peering-rules.ts";
import { awaitCa } from "../authority/await-ca.ts";
import { enforce } from "../../acl/declared-checks.ts";
import { peerWrite } from "../../wire/acl/row-checks.ts";
import { requireDiskSpace } from "../space/admission.ts";

/** Throws `GrpcError` without the service mesh, whose certificates a new peering needs. */
function requireAuthority({ authority }: ServerContext): void {
  if (authority === undefined) {
    throw new GrpcError(
      "failedPrecondition",
      `${codes.connectOff.text}: connect.enabled must be set to true`,
    );
  }
}

const generateToken = peeringEndpoint({
  method: methods.peeringGenerateToken,
  timer: "generate_token",
  validate: checkNewPeer,
  handle: async ({ server, caller, deps }, request) => {
    requireAuthority(server);
    if (deps.grpcTlsPort <= 0) {
      throw new RpcError("TLS for gRPC must be enabled when generating peering tokens");
    }
    const { settings } = server;
    await awaitCa(server, caller, hasOwnServers);
    const { serverName, rootPems } = ownTrust(caller.scope, settings.datacenter);
    const ServerAddresses = ownAddresses(caller.scope);
    const { id, secret } = await writeAccepting({ server, scope: caller.scope }, request);
    const token = PeeringToken.make({
      CA: rootPems,
      ManualServerAddresses: request.ServerExternalAddresses,
      ServerAddresses,
      ServerName: serverName,
      PeerID: id,
      EstablishmentSecret: secret,
      Remote: { Partition: "", Datacenter: settings.datacenter, Locality: settings.locality ?? null },
    });
    return { PeeringToken: renderPeeringToken(token) };
  },
});

/** Stores a new establishment secret for a new or existing peering, invalidating earlier tokens. */
async function writeAccepting(
  { server, scope }: ScopedContext,
  { PeerName, Meta }: GenerateTokenRequest,
): Promise<{ readonly id: string; readonly secret: string }> {
  for (let isRetry = false; ; isRetry = true) {
    const existing = getPeering(scope, PeerName).value;
    checkDirection(existing, false);
    const isOver = existing?.State === peeringState.terminated;
    const peering = Peering.make({
      ...(existing ?? { ID: freshPeeringId({ server, scope }), Name: PeerName, Meta }),
      // Reset the state: the FSM ignores writes to a terminated peering, so the token would be rejected.
      ...(isOver ? { State: peeringState.pending } : {}),
    });

    const secret = unusedId(server, (id) => isSecretFree(scope, id));
    const problem = await propose(
      server.consensus,
      peeringWrite,
      PeeringWriteRequest.make({
        Peering: peering,
        SecretsRequest: SecretsWriteRequest.make({
          PeerID: peering.ID,
          GenerateToken: { EstablishmentSecret: secret },
        }),
      }),
    );

    if (problem === undefined) return { id: peering.ID, secret };
    if (isRetry || !hasCode(problem.text, codes.peeringNameTaken)) {
      throw new RpcError(`failed to write peering: ${problem.text}`);
    }
  }
}

const establish = peeringEndpoint({
  method: methods.peeringEstablish,
  timer: "establish",
  handle: async (call, request) => {
    const { server, caller, deps } = call;
    requireAuthority(server);
    checkNewPeer(request);
    const token = await readToken(request.PeeringToken);
    enforce(caller.authorizer, peerWrite, "");
    requireDiskSpace(server.consensus, () => true);

    await awaitCa(server, caller);
    const { serverName } = ownTrust(caller.scope, server.settings.datacenter);
    if (serverName === token.ServerName) {
      const text = `cannot create a peering within the same cluster "${serverName}"`;
      throw new RpcError(`${text}: use the token in another cluster`);
    }

    const existing = getPeering(caller.scope, request.PeerName).value;
    checkDirection(existing, true);
    const peering = dialingPeering(call, { request, token, existing });
    // Write the peering first, because mesh gateways need it to route to the peer. Keep it on failure: it may be a
    // working peering that is being given a new token.
    await writePeering(server, { Peering: peering });

    const ActiveStreamSecret = await deps.dialer.exchangeSecret(peering, token.EstablishmentSecret);
    // Meanwhile an operator may have deleted or replaced the peering, and its stream may have brought new addresses.
    const present = getPeeringById(caller.scope, peering.ID).value;
    if (present?.PeerID !== peering.PeerID || present.State === peeringState.deleting) {
      throw new RpcError(
        "failed to write peering: it was deleted or replaced while it was being established",
      );
    }

    await writePeering(server, {
      Peering: { ...present, State: peeringState.establishing },
      SecretsRequest: SecretsWriteRequest.make({ PeerID: peering.ID, Establish: { ActiveStreamSecret } }),
    });
    return {};
  },
});

function dialingPeering(
  { server, caller, deps }: PeeringCall,
  given: {
    readonly request: EstablishRequest;
    readonly token: PeeringToken;
    readonly existing: Peering | undefined;
  },
): Peering {
  const { request, token, existing } = given;
  // Addresses received over the stream are newer than the token's.
  const isConnected = existing !== undefined && deps.streams.stateOf(existing.ID)?.isConnected === true;
  return Peering.make({
    ID: existing?.ID ?? freshPeeringId({ server, scope: caller.scope }),
    Name: request.PeerName,
    Meta: request.Meta,
    PeerID: token.PeerID,
    PeerCAPems: token.CA,
    PeerServerName: token.ServerName,
    PeerServerAddresses: isConnected ? existing.PeerServerAddresses : token.ServerAddresses,
    ManualServerAddresses: token.ManualServerAddresses,
    Remote: token.Remote,
  });
}

const remove = peeringEndpoint({
  method: methods.peeringDelete,
  timer: "delete",
  handle: async ({ server, caller }, request) => {
    const existing = getPeering(caller.scope, request.Name).value;
    if (existing === undefined || existing.State === peeringState.deleting) return {};
    const { ID, Name, ManualServerAddresses, PeerServerAddresses } = existing;
    // The leader deletes the peering after removing all its imported data.
    const marked = { State: peeringState.deleting, DeletedAt: server.clock.wallMs() };
    await writePeering(server, {
      Peering: Peering.make({ ID, Name, ManualServerAddresses, PeerServerAddresses, ...marked }),
    });
    return {};
  },
});

/** Rejects with `RpcError` if the FSM refuses the write, or with a Raft proposal error. */
async function writePeering(server: ServerContext, write: Partial<PeeringWriteRequest>): Promise<void> {
  const problem = await propose(server.consensus, peeringWrite, PeeringWriteRequest.make(write));
  if (problem !== undefined) throw new RpcError(`failed to write peering: ${problem.text}`);
}

function freshPeeringId({ server, scope }: ScopedContext): string {
  return unusedId(server, (id) => getPeeringById(scope, id).value === undefined);
}

export const peeringWriteEndpoints: readonly AnyEndpoint[] = [generateToken, establish, remove];
