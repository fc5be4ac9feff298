/** The loads of `main.ts`. Each turn is a fixed number of operations. */
import type { Connection, RawReply } from "./connection.ts";

export type Turn = () => Promise<unknown>;
type Open = () => Connection;
type Step = (connection: Connection, serial: number, at: number) => Promise<unknown>;

export interface Load {
  /** Operations per turn. */
  readonly count: number;
  /** Prepares `turnCount` turns. Its own cost is not measured. */
  start(open: Open, count: number, turnCount: number): Turn | Promise<Turn>;
}

const keyCount = 1_000;
const value = "v".repeat(256);
const put: Step = (one, serial) => one.send("PUT", `kv/k/${serial % keyCount}`, `${value}${serial}`);
const openMany = (open: Open, length: number): Connection[] => Array.from({ length }, open);

export const loads: Readonly<Record<string, Load>> = {
  put64: { count: 1_000, start: (open, count) => turnOf(openMany(open, 64), count, put) },
  put1: { count: 100, start: (open, count) => turnOf([open()], count, put) },
  get64: { count: 1_500, start: startReads },
  wake: { count: 1_000, start: (open, count) => startWatchers(open, count, () => "") },
  wakeDistinct: {
    count: 1_000,
    start: (open, count) => startWatchers(open, count, (at) => `&wait=${300_000 + at}ms`),
  },
  job32: { count: 256, start: startJobs },
  drain32: { count: 256, start: startDrain },
};

function turnOf(connections: readonly Connection[], count: number, step: Step): Turn {
  let next = 0;
  return () => {
    const end = next + count;
    const work = async (one: Connection, at: number): Promise<void> => {
      while (next < end) await step(one, next++, at);
    };
    return Promise.all(connections.map(work));
  };
}

async function startReads(open: Open, count: number): Promise<Turn> {
  const connections = openMany(open, 64);
  await turnOf(connections, keyCount, put)();
  return turnOf(connections, count, (one, serial) => one.send("GET", `kv/k/${serial % keyCount}?consistent`));
}

/** An operation is one woken query and its next request. */
async function startWatchers(open: Open, count: number, queryOf: (at: number) => string): Promise<Turn> {
  const writer = open();
  await writer.send("PUT", "kv/hot", "first");
  const first = await writer.send("GET", "kv/hot");
  const renewals = openMany(open, count).map((one, at) => {
    const watch = ({ head }: RawReply): Promise<RawReply> =>
      one.send("GET", `kv/hot?index=${/X-Consul-Index: (\d+)/iu.exec(head)?.[1]}${queryOf(at)}`);
    let waiting = watch(first);
    return async (): Promise<void> => {
      waiting = watch(await waiting);
    };
  });
  let serial = 0;
  return async () => {
    await writer.send("PUT", "kv/hot", String(serial++));
    await Promise.all(renewals.map((renew) => renew()));
    await writer.send("GET", "kv/hot?consistent");
  };
}

async function createSessions(connections: readonly Connection[]): Promise<readonly string[]> {
  const created = await Promise.all(
    connections.map((one) => one.send("PUT", "session/create", '{"LockDelay":"0s","NodeChecks":[]}')),
  );
  return created.map(({ body }) => (JSON.parse(body) as { ID: string }).ID);
}

/** An operation is a push, a claim and an acknowledgement, each in its own request. */
async function startJobs(open: Open, count: number): Promise<Turn> {
  const connections = openMany(open, 32);
  const sessions = await createSessions(connections);
  const push = turnOf(connections, count, (one, serial) =>
    one.send("PUT", `kv/q/?sequence=&idempotency-key=p${serial}`, `{"id":${serial}}`),
  );
  const work = turnOf(connections, count, async (one, serial, at) => {
    const claimed = await one.send("PUT", `queue/claim/q/?session=${sessions[at]}`);
    const [{ Key }] = JSON.parse(claimed.body) as [{ Key: string }];
    const { body } = await one.send(
      "PUT",
      `queue/ack/${Key}?session=${sessions[at]}&idempotency-key=a${serial}`,
    );
    if (body !== "true") throw new Error(`an acknowledgement returned ${body}`);
  });
  await push();
  return () => push().then(work);
}

/** An operation is one job of a backlog, as a worker takes it: one request, or two if the agent ignores `?next`. */
async function startDrain(open: Open, count: number, turnCount: number): Promise<Turn> {
  const connections = openMany(open, 32);
  const sessions = await createSessions(connections);
  await turnOf(connections, count * turnCount + sessions.length, (one, serial) =>
    one.send("PUT", "kv/backlog/?sequence=", `{"id":${serial}}`),
  )();
  const claim = async (one: Connection, at: number): Promise<string> => {
    const { body } = await one.send("PUT", `queue/claim/backlog/?session=${sessions[at]}`);
    return (JSON.parse(body) as [{ Key: string }])[0].Key;
  };
  const keys = await Promise.all(connections.map(claim));
  return turnOf(connections, count, async (one, serial, at) => {
    const { body } = await one.send(
      "PUT",
      `queue/ack/${keys[at]}?session=${sessions[at]}&idempotency-key=d${serial}&next=`,
    );
    const reply = JSON.parse(body) as boolean | { Acknowledged: boolean; Next: { Key: string } };
    if (reply === true) keys[at] = await claim(one, at);
    else if (reply !== false && reply.Acknowledged) keys[at] = reply.Next.Key;
    else throw new Error(`an acknowledgement returned ${body}`);
  });
}
