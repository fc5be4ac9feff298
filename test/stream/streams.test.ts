/** Change streams and blocking queries across failures, restores and shutdowns. */
import { expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast, startServers, write } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

const servers = 3;
const writes = 40;
/** Longer than the writes before the leader is killed, and longer than an election. */
const ttlSeconds = 5;

interface StreamEvent {
  readonly op?: string;
  readonly key?: string;
  readonly error?: string;
  readonly reset?: boolean;
  readonly snapshot?: boolean;
  readonly row?: { readonly Value: string };
}

/** A subscriber that reconnects with the last event id, as browsers do. */
class Subscriber {
  readonly values: string[] = [];
  readonly deleted: string[] = [];
  readonly errors: string[] = [];
  resets = 0;
  #lastId = "";
  readonly #url: string;
  readonly #end = new AbortController();

  constructor(url: string) {
    this.#url = url;
    void this.#run();
  }

  stop(): void {
    this.#end.abort();
  }

  async #run(): Promise<void> {
    while (!this.#end.signal.aborted) {
      try {
        await this.#once();
      } catch {
        await new Promise((resolve) => setTimeout(resolve, 100));
      }
    }
  }

  async #once(): Promise<void> {
    const headers: Record<string, string> = this.#lastId === "" ? {} : { "Last-Event-ID": this.#lastId };
    const reply = await fetch(this.#url, { headers, signal: this.#end.signal });
    if (!reply.ok) throw new Error(await reply.text());
    let text = "";
    const utf8 = new TextDecoder();
    for await (const part of reply.body as ReadableStream<Uint8Array>) {
      text += utf8.decode(part, { stream: true });
      for (let end = text.indexOf("\n\n"); end >= 0; end = text.indexOf("\n\n")) {
        this.#consume(text.slice(0, end));
        text = text.slice(end + 2);
      }
    }
  }

  #consume(event: string): void {
    const field = (name: string): string | undefined => new RegExp(`^${name}: (.*)$`, "m").exec(event)?.[1];
    const data = field("data");
    if (data !== undefined) {
      const told = JSON.parse(data) as StreamEvent;
      if (told.op === "delete") this.deleted.push(told.key ?? "");
      if (told.error !== undefined) this.errors.push(told.error);
      if (told.reset === true) this.resets += 1;
      if (told.row !== undefined && told.snapshot === false) this.values.push(atob(told.row.Value));
    }
    this.#lastId = field("id") ?? this.#lastId;
  }
}

async function leaderOf(agents: readonly ClusterAgent[]): Promise<ClusterAgent> {
  return until("a leader", async () => {
    for (const agent of agents.filter((one) => one.isRunning())) {
      const leader = (await agent.json<string>("/v1/status/leader")).split(":")[0];
      const found = agents.find(({ address, isRunning }) => address === leader && isRunning());
      if (found !== undefined) return found;
    }
    return undefined;
  });
}

test("every write is delivered once and in order across leader changes", async () => {
  await using cluster = new Cluster(loopbackNetwork(servers + 1));
  const agents = await startServers(cluster, servers, ["-grpc-port=-1"]);
  const join = agents.map(({ address }) => `-retry-join=${address}`);
  const client = cluster.start({
    name: "c1",
    host: servers + 1,
    args: ["-grpc-port=-1", ...join, ...fast(cluster)],
  });
  await until(
    "the client works",
    async () => (await client.send("/v1/kv/app/x", { method: "PUT", body: "ready" })).text === "true",
  );
  // A slow election disconnects the subscribers. Without a history, they would get a reset instead of replaced values.
  const rule = JSON.stringify({ Prefix: "app/", MaxVersions: 2 * writes });
  expect((await client.send("/v1/kv-history/rule", { method: "PUT", body: rule })).text).toBe("true");
  const leader = await leaderOf(agents);
  const other = agents.find((one) => one !== leader) as ClusterAgent;
  const followers = [client, other].map((agent) => new Subscriber(`${agent.url}/v1/stream?topic=kv:app/`));
  await until("both follow", async () => {
    await client.send("/v1/kv/app/x", { method: "PUT", body: `hello ${Math.random()}` });
    return followers.every(({ values }) => values.length > 0);
  });
  // Taken before the write: the TTL starts when the server accepts it, and a busy host delays the response.
  const expiresAtMs = performance.now() + ttlSeconds * 1000;
  const ttl = await client.send(`/v1/kv/app/short?ttl=${ttlSeconds}s`, { method: "PUT", body: "short" });
  expect(ttl.text).toBe("true");
  const wanted: string[] = [];
  for (let at = 0; at < writes; at += 1) {
    if (at === writes / 2) await leader.end("SIGKILL");
    const value = `write ${at}`;
    wanted.push(value);
    // Retrying is safe even if only the response was lost: writing the same value is a no-op.
    await until(
      value,
      async () => (await other.send("/v1/kv/app/y", { method: "PUT", body: value })).text === "true",
    );
  }
  const heardOf = ({ values }: Subscriber): string[] => values.filter((value) => value.startsWith("write"));
  await until("all is heard", () => followers.every((one) => heardOf(one).at(-1) === wanted.at(-1)));
  // The expiry timer was on the leader that died.
  await until("the key is gone", async () => (await other.send("/v1/kv/app/short")).status === 404);
  expect(performance.now()).toBeGreaterThan(expiresAtMs - 1);
  await until("followers hear that it is gone", () => followers.every(({ deleted }) => deleted.length > 0));
  for (const follower of followers) {
    expect(follower.resets).toBe(0);
    expect(follower.deleted).toEqual(["app/short"]);
    expect(heardOf(follower)).toEqual(wanted);
  }
  // The last server loses its quorum. It may be the leader or a follower.
  const errorCounts = followers.map(({ errors }) => errors.length);
  await agents.find((one) => one !== other && one.isRunning())?.end("SIGKILL");
  await until("the streams end", () =>
    followers.every(({ errors }, at) => errors.length > (errorCounts[at] ?? 0)),
  );
  expect(followers[1]?.errors.at(-1)).toBe("No cluster leader");
  for (const follower of followers) follower.stop();
}, 180_000);

/** Reads a stream until `isComplete` holds for its text. */
async function readUntil(response: Response, isComplete: RegExp): Promise<string> {
  let text = "";
  for await (const part of response.body as ReadableStream<Uint8Array>) {
    text += new TextDecoder().decode(part);
    if (isComplete.test(text)) break;
  }
  return text;
}

test("a position from another cluster gets a reset, also if that cluster's snapshot was restored", async () => {
  await using first = await startAgent();
  const fill = async ({ httpUrl }: typeof first, count: number): Promise<void> => {
    for (let at = 0; at < count; at += 1)
      await fetch(`${httpUrl}/v1/kv/app/${at}`, { method: "PUT", body: httpUrl });
  };
  const open = async ({ httpUrl }: typeof first, id = ""): Promise<string> =>
    readUntil(await fetch(`${httpUrl}/v1/stream?topic=kv:app/&index=${id}`), /^id: [^]*\n\n/mu);
  await fill(first, 40);
  const archive = await (await fetch(`${first.httpUrl}/v1/snapshot`)).blob();
  await fill(first, 80);
  const id = /^id: (.*)$/mu.exec(await open(first))?.[1];
  expect(await open(first, id)).not.toContain("snapshot-begin");
  for (const isRestored of [false, true]) {
    await using other = await startAgent();
    if (isRestored)
      expect((await fetch(`${other.httpUrl}/v1/snapshot`, { method: "PUT", body: archive })).ok).toBe(true);
    await fill(other, 120);
    expect(await open(other, id)).toContain('"reset":true');
  }
});

test("waiting queries are answered when their agent leaves, and when the only server stops", async () => {
  await using cluster = new Cluster(loopbackNetwork(3));
  const [server] = (await startServers(cluster, 1)) as [ClusterAgent];
  const args = [`-retry-join=${server.address}`, ...fast(cluster)];
  const [leaving, staying] = [2, 3].map((host) => cluster.start({ name: `c${host}`, host, args })) as [
    ClusterAgent,
    ClusterAgent,
  ];
  await write(server, "a", "1");
  const wait = async (agent: ClusterAgent): Promise<{ readonly statuses: Promise<number[]> }> => {
    // The cache's own query outlasts the server, and then fails.
    const paths = [
      "/v1/kv/a?stale",
      "/v1/kv/?recurse",
      `/v1/catalog/services?${agent === staying ? "" : "cached"}`,
    ];
    const waiting = [];
    for (const path of paths) {
      const index = await until(path, async () => {
        const { status, headers } = await agent.send(path);
        return status === 200 && headers.get("X-Consul-Index");
      });
      waiting.push(agent.send(`${path}&index=${index}`, { timeoutMs: 60_000 }));
    }
    // A round trip behind the queries.
    await agent.send("/v1/kv/a?consistent");
    return { statuses: Promise.all(waiting).then((all) => all.map(({ status }) => status)) };
  };
  const atLeaving = await wait(leaving);
  await leaving.send("/v1/agent/leave", { method: "PUT" });
  expect(await atLeaving.statuses).toEqual([200, 200, 200]);
  const [atServer, atStaying] = [await wait(server), await wait(staying)];
  await server.end("SIGTERM");
  expect(await atServer.statuses).toEqual([200, 200, 200]);
  expect(await atStaying.statuses).toEqual([200, 200, 200]);
});
