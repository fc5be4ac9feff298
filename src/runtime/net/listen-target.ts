/** Binds client-facing servers to a TCP address or a Unix socket. */
import { rmSync, statSync } from "node:fs";
import type { Server } from "node:net";
import { bindErrorMessage } from "../../lib/text/bind-text.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { renderHostPort } from "../../lib/ip.ts";
import { setOwner, type SocketOwner } from "./socket-owner.ts";

/** The address cannot be bound. The message matches Go's. */
export class ListenError extends ProconsulError {
  readonly code = "listen";
}

export type ListenTarget =
  | { readonly kind: "tcp"; readonly host: string; readonly port: number }
  | { readonly kind: "unix"; readonly path: string; readonly owner?: SocketOwner };

/** Rejects with `ListenError` or `SocketOwnerError`, leaving the server closed. */
export function bindServer(server: Server, target: ListenTarget): Promise<void> {
  if (target.kind === "unix") removeStaleSocket(target.path);
  return new Promise((resolve, reject) => {
    server.once("error", (error) => reject(toListenError(target, error)));
    const done = (): void => {
      server.removeAllListeners("error");
      try {
        if (target.kind === "unix" && target.owner !== undefined) setOwner(target.path, target.owner);
        resolve();
      } catch (error) {
        server.close();
        reject(error instanceof Error ? error : new Error(String(error)));
      }
    };
    if (target.kind === "unix") server.listen(target.path, done);
    else server.listen(target.port, target.host, done);
  });
}

function toListenError(target: ListenTarget, error: Error): ListenError {
  const errno = "code" in error ? String(error.code) : "";
  const failure = { errno, message: error.message };
  const text =
    target.kind === "unix"
      ? bindErrorMessage("unix", target.path, failure)
      : bindErrorMessage("tcp", renderHostPort(target.host, target.port), failure);
  return new ListenError(text, { cause: error });
}

/** A socket file left by an earlier run would fail the bind. An empty file is replaced too, but no data. */
function removeStaleSocket(path: string): void {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found !== undefined && (found.isSocket() || (found.isFile() && found.size === 0))) rmSync(path);
}
