import type { Http2Session } from "node:http2";

export interface GrpcKeepalive {
  readonly intervalMs: number;
  readonly timeoutMs: number;
}

/** Pings the peer periodically, and destroys the session if a ping times out. */
export function keepAlive(session: Http2Session, { intervalMs, timeoutMs }: GrpcKeepalive): void {
  let late: NodeJS.Timeout | undefined;
  const pingTimer = setInterval(() => {
    if (late !== undefined || session.destroyed) return;
    late = setTimeout(() => session.destroy(), timeoutMs);
    session.ping(() => {
      clearTimeout(late);
      late = undefined;
    });
  }, intervalMs);
  session.on("close", () => {
    clearInterval(pingTimer);
    clearTimeout(late);
  });
}
