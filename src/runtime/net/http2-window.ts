import type { Http2Session } from "node:http2";

/** HTTP/2 receive window. The default of 64 KiB allows only 640 kB/s between continents. */
export const windowBytes = 1024 * 1024;
/** Counted for each buffered DATA frame, so that tiny frames fill a budget too. */
export const frameOverheadBytes = 128;

/** Raises the connection's window to the stream window. With a larger one, calls stall on Bun 1.4. */
export function widenWindow(session: Http2Session): void {
  session.setLocalWindowSize(windowBytes);
}
