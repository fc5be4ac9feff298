/** Detects a closed pipe without writing to it. Source: poll(2). */
import { cFunctions } from "../host/c-library.ts";

const library = cFunctions({ poll: { args: ["ptr", "u32", "i32"], returns: "i32" } });

const pollOut = 0x4;
/** POLLERR | POLLHUP. */
const pollClosed = 0x18;

/** Reports whether the reader of a pipe or socket has gone. Returns false without FFI. */
export function isBrokenPipe(fd: number): boolean {
  const pollFd = new Int32Array([fd, 0]);
  const events = new Int16Array(pollFd.buffer, 4).fill(pollOut, 0, 1);
  return library()?.poll(pollFd, 1, 0) === 1 && ((events[1] ?? 0) & pollClosed) !== 0;
}
