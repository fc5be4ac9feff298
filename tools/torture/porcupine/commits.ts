/** Reads the order of writes from the servers' key history, which is independent of the change stream. */
import { until } from "../../../src/runtime/testing/until.ts";
import { exchange, httpPort, type Request } from "../http.ts";
import { fenceKey, keys, type Commit } from "./history.ts";

const timeoutMs = 5_000;

interface KeyVersion {
  readonly Version: number;
  readonly Value?: string | null;
}

/** Retries until the status is 200 or 404. Returns the body. */
function send(address: string, request: Request): Promise<string> {
  return until(request.path, async () => {
    const reply = await exchange({ address, port: httpPort }, request, timeoutMs);
    if (reply.kind !== "answer") throw new Error(reply.why);
    if (reply.status !== 200 && reply.status !== 404) throw new Error(reply.body);
    return reply.body;
  });
}

/** Keeps the most versions that the servers allow, whatever their clocks say. */
export async function keepVersions(address: string): Promise<void> {
  const body = JSON.stringify({ Rules: [{ Prefix: "", MaxVersions: 1_000, MaxAge: "0s" }] });
  await send(address, { method: "PUT", path: "/v1/kv-history/limits", body });
}

/** Stops at `lastIndex`, since an abandoned write may still arrive between the reads of two keys. */
export async function readCommits(address: string, prefix: string, lastIndex: number): Promise<Commit[]> {
  const byIndex = new Map<number, Commit["changes"]>();
  const readKey = async (key: string): Promise<void> => {
    const body = await send(address, {
      method: "GET",
      path: `/v1/kv/${prefix}${key}?versions&values&consistent`,
    });
    for (const { Version, Value } of (JSON.parse(body || "[]") as readonly KeyVersion[]).toReversed())
      if (Version <= lastIndex) byIndex.set(Version, { ...byIndex.get(Version), [key]: atob(Value ?? "") });
  };
  await Promise.all([...keys, fenceKey].map(readKey));
  return Array.from(byIndex, ([index, changes]) => ({ index, changes })).toSorted(
    (a, b) => a.index - b.index,
  );
}
