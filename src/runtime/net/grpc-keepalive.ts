import type { Http2Session } from "node:http2";
import { startTimer } from "../timer.ts";
import { every } from "../../lib/async/pause.ts";

export interface GrpcKeepalive {
  readonly intervalMs: number;
  readonly timeoutMs: number;
}

/** Pings the peer periodically, and destroys the session if a ping times out. */
export function keepAlive(session: Http2Session, { intervalMs, timeoutMs }: GrpcKeepalive): void {
  let late: Disposable | undefined;
  const pingTimer = every({ after: startTimer }, intervalMs, () => {
    if (late !== undefined || session.destroyed) return;
    late = startTimer(timeoutMs, () => session.destroy());
    session.ping(() => {
      late?.[Symbol.dispose]();
      late = undefined;
    });
  });
  session.on("close", () => {
    pingTimer[Symbol.dispose]();
    late?.[Symbol.dispose]();
  });
}
