/** ACL workload: users with limited tokens, and an administrator who grants and revokes their permissions. */
import type { Rng } from "../../src/lib/rng.ts";
import { AclClients, type AclRequest, type UserToken } from "../../sim/histories/acl-clients.ts";
import { exchange, httpPort, type Request } from "./http.ts";
import type { Recorder } from "./recorder.ts";
import type { Servers } from "./servers.ts";

const timeoutMs = 3_000;
const refusal = /Permission denied|ACL not found/u;

export interface UsersDeps {
  readonly servers: Servers;
  readonly recorder: Recorder;
  readonly rng: Rng;
}

/** Starts the ACL clients. */
export function startUsers({ servers, recorder, rng }: UsersDeps): AclClients {
  const ways = rng.fork("ways");
  const send = (request: Request): ReturnType<typeof exchange> => {
    const { address } = servers.endpoint(1 + ways.below(servers.count));
    return exchange({ address, port: httpPort }, request, timeoutMs);
  };
  /** Uses the servers' default token. */
  const manage = async (method: Request["method"], path: string, given?: unknown): Promise<unknown> => {
    const body = given === undefined ? {} : { body: JSON.stringify(given) };
    const response = await send({ method, path: `/v1/acl/${path}`, ...body });
    return response.kind === "answer" && response.status === 200 ? JSON.parse(response.body) : undefined;
  };
  const use = async ({ key, secret, action }: AclRequest): Promise<boolean | undefined> => {
    const path = `/v1/kv/${key}${action === "stale" || action === "consistent" ? `?${action}` : ""}`;
    const request =
      action === "write" ? ({ method: "PUT", body: "x" } as const) : ({ method: "GET" } as const);
    const response = await send({ ...request, path, secret });
    if (response.kind !== "answer") return undefined;
    if (response.status === 403 && refusal.test(response.body)) return false;
    return response.status === 200 || (response.status === 404 && action !== "write") ? true : undefined;
  };
  return new AclClients({
    rng,
    users: 3,
    prefix: "of-",
    thinkMs: 40,
    grantMs: 1_000,
    world: {
      nowUs: () => recorder.nowUs(),
      sleep: (ms) => Bun.sleep(ms),
      writePolicy: async ({ ID, ...policy }) =>
        (await manage("PUT", ID === undefined ? "policy" : `policy/${ID}`, { ID, ...policy })) as
          | { readonly ID: string }
          | undefined,
      makeToken: async (ID) =>
        (await manage("PUT", "token", { Policies: [{ ID }] })) as UserToken | undefined,
      deleteToken: (accessor) => manage("DELETE", `token/${accessor}`),
      use,
    },
  });
}
