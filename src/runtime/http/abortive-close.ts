/** Makes the kernel reset a TCP connection on any close, also if the process is killed. Needs Bun on Linux. */
import { isIP, type Socket } from "node:net";
import { cFunctions } from "../host/c-library.ts";
import type { NativeSocket } from "../net/socket-handoff.ts";

const library = cFunctions({ setsockopt: { args: ["i32", "i32", "i32", "ptr", "u32"], returns: "i32" } });
const solSocket = 1;
const soLinger = 13;

/** Sets `SO_LINGER` with a timeout of 0, or clears it. Returns false if that is impossible, as on a Unix socket. */
export function setAbortiveClose(socket: Socket, isOn: boolean): boolean {
  const { _handle: handle } = socket as NativeSocket;
  if (process.platform !== "linux" || handle?.fd === undefined) return false;
  if (isIP(socket.remoteAddress ?? "") === 0) return false;

  const linger = Int32Array.of(Number(isOn), 0);
  return library()?.setsockopt(handle.fd, solSocket, soLinger, linger, linger.byteLength) === 0;
}
