/** Probes of a simulated host. They touch no socket and start no program. */
import type { CheckIo } from "../../../src/agent/checks/io.ts";
import { pause } from "../../../src/lib/async/pause.ts";
import type { Clock } from "../../../src/lib/clock.ts";
import { TailBuffer } from "../../../src/lib/collections/tail-buffer.ts";

const probeMs = 2;

/** A TCP or HTTP probe succeeds if its port is healthy. Other kinds fail. */
export function simCheckIo(clock: Clock, healthyPorts: ReadonlySet<number>): CheckIo {
  const connect = async (url: string, signal: AbortSignal): Promise<void> => {
    await pause(clock, probeMs, signal);
    if (!healthyPorts.has(Number(new URL(url).port || 80))) throw new Error("connection refused");
  };
  const refuse = (): Promise<never> =>
    Promise.reject(new Error("a simulated host has only TCP and HTTP probes"));
  return {
    tcp: ({ address }, signal) => connect(`tcp://${address}`, signal),
    http: async ({ url, outputBytesMax }, signal) => {
      await connect(url, signal);
      return { status: 200, statusText: "OK", output: new TailBuffer(outputBytesMax).captured() };
    },
    udp: refuse,
    h2ping: ({ tls }) =>
      Promise.reject(new Error(`a simulated host has no ${tls === undefined ? "h2c" : "h2"}`)),
    grpc: refuse,
    docker: refuse,
    run: refuse,
  };
}
