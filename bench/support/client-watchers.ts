/** The load `measureFanOut` of `interop/beside-etcd`, through the client library. */
import { Consul } from "../../src/sdk/consul.ts";

const watcherCount = 1_000;
const key = "app/watched";

/** Returns the changes per second, each of which must reach all watchers before the next. */
export async function measureClientWatchers(address: string, seconds: number): Promise<number> {
  const { kv } = new Consul({ address });
  await kv.put(key, "first");
  const watches = Array.from({ length: watcherCount }, () => kv.watch(key));
  const receive = async (expected: string): Promise<void> => {
    const results = await Promise.all(watches.map((watch) => watch.next()));
    if (results.some(({ value }) => value !== expected)) throw new Error(`a watcher missed ${expected}`);
  };
  await receive("first");
  const startMs = performance.now();
  let count = 0;
  for (; performance.now() - startMs < seconds * 1_000; count += 1)
    await Promise.all([receive(String(count)), kv.put(key, String(count))]);
  const rate = (count * 1_000) / (performance.now() - startMs);
  await Promise.all(watches.map((watch) => watch.return()));
  return rate;
}
