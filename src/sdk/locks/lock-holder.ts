import type { RoutePath } from "../../client/http/route.ts";
import { kvGet } from "../../client/kv/kv.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import type { LockOptions } from "../held.ts";
import type { Session } from "../routes.schema.ts";

const lookup = { timeoutMs: 5_000, retries: 0 };

/** Describes the holder of a lock for an error message. Omits the key's value, which may be a secret. */
export async function describeHolder(exchange: Exchange, key: string, options: LockOptions): Promise<string> {
  const settings = { ...options, ...lookup };
  let description = "its holder is unknown";
  try {
    const id =
      (await exchange.query(`kv.get ${key}`, settings, (client) => kvGet(client, key)))?.Session ?? "";
    if (id === "") return "nobody holds it now; the lock delay of a lost holder may be in force";
    description = `held by session ${id}`;
    const routeCall = {
      method: "GET",
      path: "/v1/session/info/{id}" satisfies RoutePath,
      parameters: { id },
    } as const;
    const [session] = ((await exchange.request(routeCall, settings)).value ?? []) as readonly Session[];
    return session === undefined
      ? description
      : `held by "${session.Name}" on node ${session.Node} (session ${id})`;
  } catch (error) {
    if (error instanceof ConsulError) return description;
    throw error;
  }
}
