/** Unicast messages: query responses, and copies of them relayed through other members. */
import type { Member } from "../../../ports/members.ts";
import { packIp, unpackIp } from "../../../lib/ip.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type { RelayHeader } from "../../../wire/gossip/serf-messages.ts";
import { copyBytes, type SerfContext } from "./context.ts";

/** Lowest protocol version that supports relaying. Compared against the memberlist version, as serf does. */
const relayProtocolMin = 5;

export interface Addressee {
  readonly to: NetAddress;
  readonly node: string;
}

/** Sends `bytes` to one node by UDP. */
export function sendDirect(context: SerfContext, { to, node }: Addressee, bytes: Uint8Array): void {
  context.push({ kind: "send", to, node, bytes });
}

/**
 * Relays copies of a response through up to `relayFactor` random alive members, in case the direct packet is lost.
 *
 * Returns an error message or `undefined`. Does nothing if the pool has no more than `relayFactor` members.
 */
export function relay(
  context: SerfContext,
  { to, node }: Addressee,
  options: { readonly relayFactor: number; readonly inner: Uint8Array; readonly members: readonly Member[] },
): string | undefined {
  const { relayFactor, inner, members } = options;
  if (relayFactor === 0 || members.length < relayFactor + 1) return undefined;

  const bytes = context.encode({
    kind: "relay",
    body: { DestAddr: { IP: packIp(to.host) ?? null, Port: to.port, Zone: "" }, DestName: node },
    inner,
  });
  const { queryResponseBytesMax } = context.options;
  if (bytes.length > queryResponseBytesMax) {
    return `relayed response exceeds limit of ${queryResponseBytesMax} bytes`;
  }

  const able = members.filter(
    ({ name, status, protocolMax }) =>
      status === "alive" && protocolMax >= relayProtocolMin && name !== context.nodeName,
  );
  for (let left = Math.min(relayFactor, able.length); left > 0; left -= 1) {
    const [member] = able.splice(context.rng.below(able.length), 1);
    if (member === undefined) break;
    sendDirect(context, { to: { host: member.address, port: member.port }, node: member.name }, bytes);
  }
  return undefined;
}

/** Forwards a message that another node asked this one to relay. */
export function forwardRelayed(context: SerfContext, header: RelayHeader, inner: Uint8Array): void {
  const { IP, Port } = header.DestAddr;
  const host = IP === null ? undefined : unpackIp(IP);
  if (host === undefined || Port < 1 || Port > 0xffff || inner.length === 0) {
    return context.log("error", "Error decoding relay header: no address");
  }
  sendDirect(context, { to: { host, port: Port }, node: header.DestName }, copyBytes(inner));
}
