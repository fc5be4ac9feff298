import type { Socket } from "node:net";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { readClientHello } from "../../wire/tls/client-hello.ts";
import { startTimer } from "../timer.ts";

/**
 * Peeks at the ClientHello and returns its SNI name, or "" if there is none. Returns `undefined` on disconnect or
 * timeout.
 */
export function peekServerName(socket: Socket, timeoutMs: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const pieces: Uint8Array[] = [];
    const settle = (name: string | undefined): void => {
      late[Symbol.dispose]();
      socket.off("data", read);
      socket.off("close", gone);
      socket.off("end", gone);
      resolve(name);
    };
    const gone = (): void => settle(undefined);
    const late = startTimer(timeoutMs, gone);

    const read = (chunk: Uint8Array): void => {
      pieces.push(chunk);
      const joined = joinBytes(pieces);
      const hello = readClientHello(joined);
      if (hello.kind === "partial") return;
      socket.pause();
      settle(hello.serverName);
      socket.unshift(joined);
    };

    socket.on("data", read);
    socket.on("close", gone);
    socket.on("end", gone);
  });
}
