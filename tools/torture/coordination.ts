/** Connects the workload of locks, queues and counters to real servers. */
import { CoordinationClients, type CoordinationTransport } from "../../sim/histories/coordination-clients.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { exchange, httpPort } from "./http.ts";
import type { Servers } from "./servers.ts";

const timeoutMs = 4_000;

/** Starts the clients, which use the servers' default token. */
export function startCoordinationClients(servers: Servers, rng: Rng): CoordinationClients {
  const routing = rng.fork("routing");
  const send: CoordinationTransport["send"] = async (method, path, body = "") => {
    const { address } = servers.endpoint(1 + routing.below(servers.count));
    const response = await exchange(
      { address, port: httpPort },
      { method, path: `/v1/${path}`, body },
      timeoutMs,
    );
    if (response.kind !== "answer" || response.status !== 200) return undefined;
    return {
      body: response.body,
      index: Number(/^x-proconsul-index: *(\d+)/imu.exec(response.head ?? "")?.[1]),
    };
  };
  return new CoordinationClients({ send, sleep: (ms) => Bun.sleep(ms), nowMs: () => performance.now() }, rng);
}
