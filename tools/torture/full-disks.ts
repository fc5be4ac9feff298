/** Fills the disks of all servers at once, as equal disks with equal data fill. */
import * as codes from "../../src/domain/errors/codes.ts";
import { hasCode } from "../../src/domain/errors/match.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { exchange, httpPort, type Answer, type Request } from "./http.ts";
import type { Servers } from "./servers.ts";

/** A save may wait for one snapshot, and then writes and compresses another. */
const timeoutMs = 40_000;
const prefix = "/v1/kv/filler/";
const value = "x".repeat(400_000);

/**
 * Fills them with values, and in half of the rounds with another program's file first. Then restarts none, one or all
 * of the servers. Throws unless they refuse new values, go on with the rest, and resume by themselves.
 */
export async function fillAllDisks(servers: Servers, rng: Rng): Promise<void> {
  const all = servers.numbers();
  const isForeign = rng.chance(1, 2);
  const restarted = [[], [1 + rng.below(servers.count)], all][rng.below(3)] ?? [];
  const host = { address: servers.network.address(1 + rng.below(servers.count)), port: httpPort };
  let last = "";
  const send = async (request: Request): Promise<Answer> => {
    const outcome = await exchange(host, request, timeoutMs);
    const answer = outcome.kind === "answer" ? outcome : { status: 0, body: outcome.why };
    last = `${answer.status} ${answer.body.slice(0, 200)}`;
    return answer;
  };
  const options = { explain: () => `${last}\n${servers.output()}` };
  const succeed = (request: Request): Promise<unknown> =>
    until(`${request.method} ${request.path}`, async () => (await send(request)).status === 200, options);

  await servers.ready();
  await until("the reserves", () => all.every((one) => servers.hasReserve(one)), options);
  if (isForeign) for (const one of all) servers.fill(one);
  let count = 0;
  const isRefused = async (): Promise<boolean> => {
    for (;;) {
      const { status, body } = await send({ method: "PUT", path: `${prefix}${count++}`, body: value });
      if (status !== 200) return hasCode(body, codes.shortOfSpace);
    }
  };
  await until("the refusal of new values", isRefused, options);
  await Promise.all(restarted.map((one) => servers.kill(one)));
  for (const one of restarted) servers.start(one);
  await Bun.sleep(rng.below(4_000));
  await succeed({ method: "GET", path: "/v1/kv/ready/1?consistent" });
  await succeed({ method: "PUT", path: "/v1/session/create", body: '{"TTL":"10s"}' });
  await succeed({ method: "GET", path: "/v1/snapshot" });
  await succeed({ method: "DELETE", path: `${prefix}?recurse` });
  for (const one of all) servers.unfill(one);
  await servers.ready();
}
