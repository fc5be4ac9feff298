/** Runs the listener's tests again, with every connection on an HTTP thread. */
import { canHandOffSockets } from "../../net/socket-handoff.ts";

for (const name of canHandOffSockets() ? ["listener", "listener-tls", "limits", "slow-reader", "http2"] : [])
  await import(`../${name}.test.ts?threads`);
