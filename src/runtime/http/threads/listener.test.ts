/** Runs the listener's tests again, with every connection on an HTTP thread. */
import { afterAll, beforeAll } from "bun:test";
import { bundledThreadProgram } from "../../../../tools/build/thread-plugin.ts";
import { canHandOffSockets } from "../../net/socket-handoff.ts";
import { threadProgram } from "./program-source.ts";

// Each test starts a thread, which loads faster from the bundle that the builds have.
const fromSources = { ...threadProgram };
beforeAll(async () => void Object.assign(threadProgram, await bundledThreadProgram()));
afterAll(() => void Object.assign(threadProgram, fromSources));

const names = [
  "listener",
  "listener-tls",
  "limits",
  "slow-reader",
  "reply-room",
  "http2",
  "transfers",
  "download",
];
for (const name of canHandOffSockets() ? names : []) await import(`../${name}.test.ts?threads`);
