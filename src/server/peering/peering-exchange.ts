/**
 * Exchanges a peering token's single-use establishment secret for a stream secret. No ACL token is required.
 *
 * Source: ExchangeSecret in Consul's peerstream service.
 */
import { peeringSecretsWrite } from "../../fsm/peering/peering-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { isSameSecret } from "../../lib/bytes/same-secret.ts";
import { getPeeringSecrets, isSecretFree } from "../../state/peering/peerings.ts";
import { SecretsWriteRequest } from "../../wire/peering/structs.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { peeringExchangeSecret } from "../../wire/peering/methods.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";

const exchange = endpoint({
  method: peeringExchangeSecret,
  handle: async ({ clock, consensus, metrics, uuid }, { PeerID, EstablishmentSecret }, { scope }) => {
    const startMs = clock.monotonicMs();
    const known = getPeeringSecrets(scope, PeerID)?.Establishment?.SecretID ?? "";
    if (known === "" || !isSameSecret(known, EstablishmentSecret)) {
      throw PermissionDeniedError.relayed("invalid peering establishment secret");
    }
    let StreamSecret = uuid();
    while (!isSecretFree(scope, StreamSecret)) StreamSecret = uuid();
    // The FSM checks the secret again, since a concurrent caller may have used it.
    const ExchangeSecret = { EstablishmentSecret, PendingStreamSecret: StreamSecret };
    const refusal = await propose(
      consensus,
      peeringSecretsWrite,
      SecretsWriteRequest.make({ PeerID, ExchangeSecret }),
    );
    if (refusal !== undefined) throw new RpcError(`failed to persist peering secret: ${refusal.text}`);
    metrics.timer("peering.exchange_secret", clock.monotonicMs() - startMs);
    return { StreamSecret };
  },
});

export const peeringExchangeEndpoints: readonly AnyEndpoint[] = [exchange];
