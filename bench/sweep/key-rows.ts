/** Rows of keys, transactions, sessions and locks. */
import { randomBytes } from "node:crypto";
import { transact, type HttpClient } from "../support/http-client.ts";
import { jsonOf } from "../support/cluster.ts";
import type { Datacenter } from "./datacenter.ts";
import { each, populate, putKey, requireText, type Operation, type Row } from "./row.ts";

async function createSession(app: HttpClient): Promise<string> {
  return (await jsonOf<{ ID: string }>(app.put("/v1/session/create", { TTL: "1h" }))).ID;
}

function setKeys(length: number, valueOf: (at: number) => string): Row["prepare"] {
  return each(({ app }, at) => {
    const Value = btoa(valueOf(at));
    const operations = Array.from({ length }, (_, key) => ({ KV: { Verb: "set", Key: `t/${key}`, Value } }));
    return app.put("/v1/txn", operations);
  });
}

async function prepareHandover({ app }: Datacenter): Promise<Operation> {
  const sessions = [await createSession(app), await createSession(app)];
  await putKey(app, `lock?acquire=${sessions[0]}`, "x");
  return async (at) => {
    const { index } = await app.get("/v1/kv/lock");
    await Promise.all([app.wait("/v1/kv/lock", index), putKey(app, `lock?release=${sessions[at % 2]}`, "x")]);
    await putKey(app, `lock?acquire=${sessions[(at + 1) % 2]}`, "x");
  };
}

/** Returns a function that stores a new random value under `large/AT`. `cleanup` deletes those keys. */
function largeValueWriter(app: HttpClient, bytes: number, cleanup: AsyncDisposableStack): Operation {
  cleanup.defer(async () => void (await app.send("DELETE", "/v1/kv/large/?recurse")));
  return (at) => app.send("PUT", `/v1/kv/large/${at}`, randomBytes(bytes));
}

function largeValueRows(kilobytes: number, count: number): readonly Row[] {
  const bytes = kilobytes * 1_000;
  return [
    {
      name: `kv put, ${kilobytes} kB`,
      count,
      prepare: ({ app }, cleanup) => {
        const write = largeValueWriter(app, bytes, cleanup);
        return (at) => write(at % 8);
      },
    },
    {
      name: `kv get, ${kilobytes} kB, each key once`,
      count,
      prepare: async ({ app }, cleanup) => {
        await populate(2 * count, largeValueWriter(app, bytes, cleanup));
        return (at) => app.get(`/v1/kv/large/${at}`);
      },
    },
  ];
}

export const keyRows: readonly Row[] = [
  { name: "kv put", count: 400, prepare: each(({ app }, at) => putKey(app, `a/${at}`, "v".repeat(200))) },
  // Reads the keys of the previous row.
  { name: "kv get, each key once", count: 400, prepare: each(({ app }, at) => app.get(`/v1/kv/a/${at}`)) },
  {
    name: "kv cas and delete",
    count: 200,
    prepare: each(async ({ app }, at) => {
      await putKey(app, `c/${at}?cas=0`, "v");
      await app.send("DELETE", `/v1/kv/c/${at}`);
    }),
  },
  {
    name: "kv get, missing key",
    count: 400,
    prepare: each(({ app }, at) => app.getError(`/v1/kv/none/${at}`, 404)),
  },
  { name: "txn of 10 sets", count: 200, prepare: setKeys(10, (at) => `${at}`) },
  { name: "txn of 64 sets", count: 100, prepare: setKeys(64, (at) => `${at}`.padEnd(100)) },
  {
    name: "session create and destroy",
    count: 200,
    prepare: each(async ({ app }) => app.put(`/v1/session/destroy/${await createSession(app)}`)),
  },
  {
    name: "session renew",
    count: 400,
    prepare: async ({ app }) => {
      const session = await createSession(app);
      return () => app.put(`/v1/session/renew/${session}`);
    },
  },
  {
    name: "acquire by the holder",
    count: 200,
    prepare: async ({ app }) => {
      const session = await createSession(app);
      return (at) => putKey(app, `own?acquire=${session}`, `${at}`);
    },
  },
  { name: "lock handover", count: 150, concurrency: 1, prepare: prepareHandover },
];

export const largeKeyRows: readonly Row[] = [
  {
    name: "kv list, 3,000, after a change",
    count: 15,
    concurrency: 1,
    prepare: async ({ app }) => {
      const Value = btoa("v".repeat(100));
      await transact(app, 3_000, (at) => [{ KV: { Verb: "set", Key: `tree/${at}`, Value } }]);
      return async (at) => {
        await putKey(app, "tree/0", `${at}`);
        await app.get("/v1/kv/tree/?recurse");
      };
    },
  },
  {
    name: "session list, 1,000, after a change",
    count: 15,
    concurrency: 1,
    prepare: async ({ app }) => {
      await populate(1_000, () => createSession(app));
      return async () => {
        const session = await createSession(app);
        await requireText(app.get("/v1/session/list"), session);
      };
    },
  },
  ...largeValueRows(50, 100),
  ...largeValueRows(500, 20),
];
