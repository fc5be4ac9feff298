/** Test client that fills a TLS connection to the port in its argument, and resets it. Prints `closed` afterwards. */
import { createSecureContext } from "node:tls";
import { SocketConnection } from "../../net/socket-connection.ts";
import { connect } from "node:net";
import { once } from "node:events";
import { secureClient } from "../handshakes.ts";

const socket = connect({ host: "127.0.0.1", port: Number(process.argv[2]), allowHalfOpen: true });
await once(socket, "connect");
const request = { context: createSecureContext(), serverName: undefined, verifies: false, timeoutMs: 30_000 };
const { connection } = await secureClient(new SocketConnection(socket).release(new Uint8Array()), request);

connection.handle({
  // The server's greeting shows that its handshake has ended too.
  data: () => {
    for (let count = 0; count < 200; count += 1) connection.write(new Uint8Array(100_000));
    connection.reset?.();
    connection.end();
    connection.write(new Uint8Array(1));
  },
  ended: () => undefined,
  closed: () => void process.stdout.write("closed"),
});
