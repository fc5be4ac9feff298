/** Validates peering names, metadata and tokens. Source: Consul's agent/rpc/peering/validate.go. */
import { addressesToDial, isDialer } from "../../domain/peering-state.ts";
import { DecodeError, decodeProblem, withErrorPrefix } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { parseHostPort } from "../../lib/net.ts";
import { metaProblem } from "../../domain/metadata-rules.ts";
import type { Peering } from "../../wire/peering/structs.ts";
import { parsePeeringToken, type PeeringToken } from "../../wire/peering/token.ts";
import { RpcError } from "../../wire/rpc/method.ts";

const peerName = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/u;

/** Validates the name and metadata of a new peering, on either side. Throws `RpcError`. */
export function checkNewPeer({
  PeerName,
  Meta,
}: {
  readonly PeerName: string;
  readonly Meta: Readonly<Record<string, string>> | null;
}): void {
  if (!peerName.test(PeerName)) {
    const rule = "must consist of lower case alphanumeric characters or '-', and must start and end with";
    const text = `a valid peering name ${rule} an alphanumeric character`;
    throw new RpcError(`${PeerName} is not a valid peer name: ${text}`);
  }
  const problem = metaProblem(Meta);
  if (problem !== undefined) throw new RpcError(`meta tags failed validation: ${problem}`);
}

/** Rejects a change of direction: the side that received the token dials. Throws `RpcError`. */
export function checkDirection(existing: Peering | undefined, shouldDial: boolean): void {
  if (existing === undefined || isDialer(existing) === shouldDial) return;
  const reason = shouldDial
    ? "there is an existing peering expecting to be dialed"
    : "there is already an established peering";
  throw new RpcError(`cannot create peering with name: ${quoteGo(existing.Name)}; ${reason}`);
}

/** Parses and validates a peering token. Rejects with `RpcError`. */
export async function readToken(text: string): Promise<PeeringToken> {
  const token = parsed(text);
  // Imported lazily, because the ASN.1 library takes milliseconds to load.
  const { readCertificate } = await import("../../wire/x509/issue.ts");
  for (const pem of token.CA ?? []) {
    const problem = decodeProblem(() => readCertificate(pem));
    if (problem !== undefined) throw new RpcError(`peering token invalid CA: ${problem}`);
  }
  const { ServerAddresses, ManualServerAddresses, ServerName, CA, PeerID } = token;
  const addressFields = { ManualServerAddresses, PeerServerAddresses: ServerAddresses };
  if (addressesToDial(addressFields).length === 0) {
    throw new RpcError("peering token server addresses value is empty");
  }
  for (const address of [...(ManualServerAddresses ?? []), ...(ServerAddresses ?? [])]) {
    if ((parseHostPort(address)?.port ?? 0) === 0) {
      throw new RpcError(`${address} is not a valid peering server address`);
    }
  }
  if ((CA ?? []).length > 0 && ServerName === "") {
    throw new RpcError("peering token server name value is empty");
  }
  if (PeerID === "") throw new RpcError("peering token peer ID value is empty");
  return token;
}

function parsed(text: string): PeeringToken {
  return withErrorPrefix("failed to decode token", { from: DecodeError, to: RpcError }, () =>
    parsePeeringToken(text),
  );
}
