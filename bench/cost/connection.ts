/** One kept HTTP/1.1 connection, which costs the load generator far less than `node:http`. */
import { connect, type Socket } from "node:net";
import { ports } from "../support/cluster.ts";

export interface RawReply {
  readonly head: string;
  readonly body: string;
}

export class Connection implements Disposable {
  readonly #socket: Socket;
  #received = "";
  #waiter: ReturnType<typeof Promise.withResolvers<RawReply>> | undefined;

  constructor(host: string) {
    this.#socket = connect({ host, port: ports.http, noDelay: true })
      .setEncoding("latin1")
      .on("error", (error) => this.#waiter?.reject(error))
      .on("close", () => this.#waiter?.reject(new Error("the server closed the connection")))
      .on("data", (text: string) => this.#receive(text));
  }

  /** `path` is below `/v1/`. Rejects unless the status is 200. */
  send(method: "GET" | "PUT", path: string, body = ""): Promise<RawReply> {
    if (this.#socket.destroyed) return Promise.reject(new Error("the connection is closed"));
    const length = method === "GET" ? "" : `Content-Length: ${body.length}\r\n`;
    this.#waiter = Promise.withResolvers();
    this.#socket.write(
      `${method} /v1/${path} HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip\r\n${length}\r\n${body}`,
    );
    return this.#waiter.promise;
  }

  /** Leaves a request in flight unsettled. */
  [Symbol.dispose](): void {
    this.#waiter = undefined;
    this.#socket.destroy();
  }

  #receive(more: string): void {
    const text = (this.#received += more);
    const end = text.indexOf("\r\n\r\n") + 4;
    if (end < 4 || text.length < end + Number(/Content-Length: (\d+)/iu.exec(text)?.[1])) return;
    this.#received = "";
    if (text.startsWith("HTTP/1.1 200"))
      this.#waiter?.resolve({ head: text.slice(0, end), body: text.slice(end) });
    else this.#waiter?.reject(new Error(text));
  }
}
