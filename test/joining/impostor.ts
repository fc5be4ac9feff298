/** A stand-in for a server, which repeats a cluster's public CA certificate and records what it receives. */
import type { CertificatePair } from "../../src/cli/host.ts";
import { assert } from "../../src/lib/assert.ts";
import type { Connection } from "../../src/lib/net.ts";
import { openJoinChannel } from "../../src/runtime/joining/channel.ts";
import { SocketConnection } from "../../src/runtime/net/socket-connection.ts";
import { systemNet } from "../../src/runtime/net/system-net.ts";
import { HandshakeServer } from "../../src/runtime/tls/handshakes.ts";

const host = "127.0.0.1";

function forward(from: Connection, to: Connection, copies: Uint8Array[] = []): void {
  const data = (bytes: Uint8Array): void => {
    copies.push(bytes);
    to.write(bytes);
  };
  from.handle({ data, ended: () => to.end(), closed: () => to.destroy() });
}

/** Terminates TLS with `pair`, and relays to the real server's RPC port. */
export async function startImpostor(
  pair: CertificatePair,
  port: number,
): Promise<AsyncDisposable & { readonly address: string; received(): string }> {
  const tls = new HandshakeServer({ ...pair, verifies: false });
  const received: Uint8Array[] = [];
  const relay = async (plain: Connection, rest: Uint8Array): Promise<void> => {
    assert(plain instanceof SocketConnection, "TLS requires a native socket");
    const { connection } = await tls.accept(plain.release(rest));
    const upstream = await openJoinChannel({ host, port }, "unverified");
    forward(connection, upstream, received);
    forward(upstream, connection);
  };
  const listener = await systemNet.listen({ host, port: 0 }, (plain) =>
    plain.handle({
      data: (bytes) => void relay(plain, bytes.subarray(1)).catch(() => plain.destroy()),
      ended: () => plain.destroy(),
      closed: () => undefined,
    }),
  );
  return {
    address: `${host}:${listener.address.port}`,
    received: () => Buffer.concat(received).toString("latin1"),
    [Symbol.asyncDispose]: () => listener.close(),
  };
}
