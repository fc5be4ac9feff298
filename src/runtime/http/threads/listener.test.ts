/** Runs the listener's tests again, with every connection on an HTTP thread. */
import { afterAll, beforeAll } from "bun:test";
import { bundledThreadProgram } from "../../../../tools/build/thread-plugin.ts";
import { canHandOffSockets } from "../../net/socket-handoff.ts";
import { threadProgram } from "./program-source.ts";

// Each test starts a thread, which loads faster from the bundle that the builds have.
const fromSources = { ...threadProgram };
beforeAll(async () => void Object.assign(threadProgram, await bundledThreadProgram()));
afterAll(() => void Object.assign(threadProgram, fromSources));

for (const name of canHandOffSockets() ? ["listener", "listener-tls", "limits", "slow-reader", "http2"] : [])
  await import(`../${name}.test.ts?threads`);
