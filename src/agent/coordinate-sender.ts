/**
 * Periodically sends this node's network coordinates to the servers.
 *
 * The interval grows with the pool size, so that the total update rate stays constant. Source: Consul's
 * Agent.sendCoordinate.
 */
import type { Clock } from "../lib/clock.ts";
import { messageOf } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import type { Member, MemberPool } from "../ports/members.ts";
import { PermissionDeniedError, type Rpc } from "../wire/rpc/method.ts";
import { coordinateUpdate } from "../wire/rpc/operator-methods.ts";
import type { Coordinate } from "../wire/structs/operator.ts";

/** First protocol version with coordinates. */
const serverProtocolMin = 3;

export interface CoordinateSenderDeps {
  readonly rpc: Rpc;
  readonly clock: Clock;
  readonly log: Log;
  readonly pool: MemberPool;
  readonly datacenter: string;
  readonly nodeName: string;
  /** Minimum interval between this node's updates. */
  readonly intervalMinMs: number;
  /** Target updates per second for the whole pool. */
  readonly rateTarget: number;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
  /** Returns this node's coordinate by network segment ("" is the default). Empty until gossip has one. */
  coordinates(): Readonly<Record<string, NonNullable<Coordinate["Coord"]>>>;
  /** Returns the agent token, or "". */
  token(): string;
}

/** Sends until disposed. */
export function startCoordinateSender(deps: CoordinateSenderDeps): Disposable {
  let timer: Disposable | undefined;
  let ended = false;
  const again = (): void => {
    if (ended) return;
    const intervalMs = sendIntervalMs(deps, deps.pool.members().length);
    timer = deps.clock.after(intervalMs + deps.random(Math.max(1, Math.floor(intervalMs))), () => {
      void sendCoordinates(deps).then(again);
    });
  };
  again();
  return {
    [Symbol.dispose]: () => {
      ended = true;
      timer?.[Symbol.dispose]();
    },
  };
}

/** Returns the update interval for a pool of `poolSize`, before jitter. */
export function sendIntervalMs(
  { intervalMinMs, rateTarget }: Pick<CoordinateSenderDeps, "intervalMinMs" | "rateTarget">,
  poolSize: number,
): number {
  // A target below one update per day disables scaling.
  const rateMin = 1 / 86_400;
  if (rateTarget <= rateMin) return intervalMinMs;
  return Math.max(intervalMinMs, (1_000 * poolSize) / rateTarget);
}

/** Sends once. Never rejects. */
async function sendCoordinates(deps: CoordinateSenderDeps): Promise<void> {
  const { rpc, log, pool, datacenter, nodeName } = deps;
  if (!serversUnderstand(pool.members())) {
    log.debug("Skipping coordinate updates until servers are upgraded");
    return;
  }
  try {
    for (const [segment, coord] of Object.entries(deps.coordinates())) {
      const request = { Datacenter: datacenter, Node: nodeName, Segment: segment, Coord: coord };
      await rpc.call(coordinateUpdate, { ...request, Token: deps.token() });
    }
  } catch (error) {
    const text = messageOf(error);
    if (error instanceof PermissionDeniedError) log.warn("Coordinate update blocked by ACLs");
    else log.error("Coordinate update error", { error: text });
  }
}

/** Reports whether there are servers and all of them support coordinates. */
function serversUnderstand(members: readonly Member[]): boolean {
  const servers = members.filter(({ tags }) => tags["role"] === "consul");
  const understands = ({ tags }: Member): boolean =>
    Number(tags["vsn_min"]) <= serverProtocolMin && serverProtocolMin <= Number(tags["vsn_max"]);
  return servers.length > 0 && servers.every(understands);
}
