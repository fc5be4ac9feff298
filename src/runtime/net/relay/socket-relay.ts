/** An RPC thread's side of a connection: relays it to and from its `RelayedConnection`. */
import type { Connection } from "../../../lib/net.ts";
import {
  acknowledgedBytesMin,
  fromPayload,
  toPayload,
  windowBytes,
  type ToConnection,
  type ToMain,
} from "./messages.ts";

export class SocketRelay {
  readonly #number: number;
  readonly #connection: Connection;
  readonly #send: (message: ToMain) => void;
  #undeliveredBytes = 0;
  #unacknowledgedBytes = 0;

  /** Takes ownership of the connection. Its last message is `closed`. */
  constructor(number: number, connection: Connection, send: (message: ToMain) => void) {
    this.#number = number;
    this.#connection = connection;
    this.#send = send;
    connection.handle({
      data: (bytes) => {
        send(["data", number, toPayload(bytes)]);
        this.#undeliveredBytes += bytes.length;
        if (this.#undeliveredBytes >= windowBytes) connection.pause();
      },
      drained: () => this.#acknowledge(),
      ended: () => send(["ended", number]),
      closed: (error) => send(["closed", number, error?.message]),
    });
  }

  receive(message: ToConnection): void {
    const connection = this.#connection;
    switch (message[0]) {
      case "write":
        this.#unacknowledgedBytes += message[2].length;
        if (connection.write(fromPayload(message[2]))) this.#acknowledge();
        return;
      case "delivered":
        this.#undeliveredBytes -= message[2];
        if (this.#undeliveredBytes < windowBytes) connection.resume();
        return;
      case "end":
        return connection.end();
      case "destroy":
        return connection.destroy();
    }
  }

  #acknowledge(): void {
    if (this.#unacknowledgedBytes < acknowledgedBytesMin) return;
    this.#send(["written", this.#number, this.#unacknowledgedBytes]);
    this.#unacknowledgedBytes = 0;
  }
}
