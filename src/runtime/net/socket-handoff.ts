/** Moves an open plaintext socket between threads as a file descriptor. Needs Bun on Linux. */
import { Socket } from "node:net";
import { cFunctions } from "../host/c-library.ts";

const library = cFunctions({ fcntl: { args: ["i32", "i32", "i32"], returns: "i32" } });
const duplicateCloseOnExec = 1030;

export interface NativeSocket {
  readonly _handle?: { readonly fd?: number; close(): void } | null;
}

export function canHandOffSockets(): boolean {
  return process.platform === "linux" && library() !== undefined;
}

/**
 * Destroys `socket` but keeps its connection open, and returns the descriptor. Returns `undefined`, changing nothing,
 * if data is buffered or descriptors are exhausted.
 */
export function detachSocket(socket: Socket): number | undefined {
  const { _handle: handle } = socket as NativeSocket;
  if (handle?.fd === undefined || socket.destroyed) return undefined;
  if (socket.writableLength > 0 || socket.readableLength > 0) return undefined;
  const fd = library()?.fcntl(handle.fd, duplicateCloseOnExec, 0) ?? -1;
  if (fd < 0) return undefined;
  socket.destroy();
  // `destroy` may close later, and input that is read until then would be lost.
  handle.close();
  return fd;
}

/** Takes ownership of a descriptor from `detachSocket`. */
export function attachSocket(fd: number): Socket {
  const socket = new Socket({ allowHalfOpen: true });
  // `close` follows.
  socket.on("error", () => undefined);
  // A Bun extension.
  return socket.connect({ fd } as unknown as { readonly path: string });
}
