/** Runs the tests of RPC TLS again, with every connection on an RPC thread. */
import { canHandOffSockets } from "../socket-handoff.ts";

for (const name of canHandOffSockets() ? ["agent-tls"] : [])
  await import(`../../tls/${name}.test.ts?threads`);
