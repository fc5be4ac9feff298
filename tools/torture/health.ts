/** Connects the workload of the health history and the minimum healthy share to real servers. */
import {
  flappingService as Service,
  HealthClients,
  minHealthyPercent,
  type Indexed,
  type SeenCheck,
  type SeenTransition,
} from "../../sim/histories/health-clients.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { exchange, httpPort, type Answer, type Request } from "./http.ts";
import type { Servers } from "./servers.ts";

const timeoutMs = 3_000;
const thinkMs = 150;

interface Instance {
  readonly Checks: readonly (SeenCheck & { readonly LastTransition?: string })[];
}

function indexed<T>(response: Answer | undefined): Indexed<T> | undefined {
  const index = Number(/^x-consul-index: *(\d+)/imu.exec(response?.head ?? "")?.[1]);
  return response && { index, rows: JSON.parse(response.body) as T[] };
}

/** Starts the clients, which use the servers' default token. */
export function startHealthClients(servers: Servers, rng: Rng): HealthClients {
  const ways = rng.fork("ways");
  const send = async (request: Request): Promise<Answer | undefined> => {
    const { address } = servers.endpoint(1 + ways.below(servers.count));
    const response = await exchange({ address, port: httpPort }, request, timeoutMs);
    return response.kind === "answer" && response.status === 200 ? response : undefined;
  };
  const put = (path: string, body: unknown): Promise<unknown> =>
    send({ method: "PUT", path, body: JSON.stringify(body) });
  const get = (path: string): Promise<Answer | undefined> =>
    send({ method: "GET", path: path + (ways.chance(1, 2) ? "&stale" : "") });
  return new HealthClients(
    {
      sleep: (ms) => Bun.sleep(ms),
      setStatus: (Node, Status) =>
        put("/v1/catalog/register", {
          Node,
          Address: "127.0.0.1",
          Service: { Service },
          Check: { CheckID: "c", ServiceID: Service, Status },
        }),
      setFloor: () => put(`/v1/health/floor/${Service}`, { MinHealthyPercent: minHealthyPercent }),
      checks: async (index) => {
        const seen = indexed<Instance>(
          await get(`/v1/health/service/${Service}?timestamps&wait=1s&index=${index}`),
        );
        const rows = (seen?.rows ?? []).flatMap(({ Checks }) =>
          Checks.map((check) => ({ ...check, time: check.LastTransition })),
        );
        return seen && { ...seen, rows };
      },
      passing: async () => indexed(await get(`/v1/health/service/${Service}?passing`)),
      history: async () => {
        const response = await get(`/v1/health/history?service=${Service}`);
        return /^x-proconsul-history: *on/imu.test(response?.head ?? "")
          ? indexed<SeenTransition>(response)
          : undefined;
      },
    },
    rng,
    thinkMs,
  );
}
