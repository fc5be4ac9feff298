/** Notifies systemd of the agent's state. Source: sd_notify(3). */
import { every } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { openUnixDatagrams, systemMonotonicUs } from "../net/unix-datagram.ts";

export type ServiceState = "ready" | "reloading" | "stopping" | "alive";

/** Never rejects. Does nothing if no service manager is listening. */
export async function notifyService(
  state: ServiceState,
  socketPath = process.env["NOTIFY_SOCKET"] ?? "",
): Promise<void> {
  if (socketPath === "") return;
  using socket = await openUnixDatagrams(socketPath);
  socket?.send(await messageOf(state));
}

/** Sends systemd watchdog pings every WATCHDOG_USEC / 2 until disposed, if the watchdog is enabled for this process. */
export function startWatchdog(clock: Clock, env: Readonly<NodeJS.ProcessEnv> = process.env): Disposable {
  const watchdogMs = Number(env["WATCHDOG_USEC"] ?? "") / 1000;
  const isSelected = (env["WATCHDOG_PID"] ?? String(process.pid)) === String(process.pid);
  if (!isSelected || !(watchdogMs > 0)) return { [Symbol.dispose]: () => undefined };
  const ping = (): void => void notifyService("alive", env["NOTIFY_SOCKET"]);
  ping();
  return every(clock, watchdogMs / 2, ping);
}

async function messageOf(state: ServiceState): Promise<string> {
  switch (state) {
    case "ready":
      return "READY=1";
    case "reloading": {
      // systemd compares this with the time of its reload request.
      const nowUs = await systemMonotonicUs();
      return nowUs === undefined ? "RELOADING=1" : `RELOADING=1\nMONOTONIC_USEC=${nowUs}`;
    }
    case "stopping":
      return "STOPPING=1";
    case "alive":
      return "WATCHDOG=1";
    default:
      return state satisfies never;
  }
}
