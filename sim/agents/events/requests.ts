/** The kinds of request that applications send during a planned event. Each throws if its outcome is wrong. */
import type { Reply } from "../http.ts";

/** Longer than any event, and short enough to simulate. */
export const defaultWaitMs = 24_000;
export const waitMsMax = 25_000;
/** The servers' jitter, and a retry. */
const lateMsMax = 3_000;

/** `gapless` keeps a request in flight at the start of the event, where a leader steps down within one round trip. */
export type Pace = "random" | "gapless";

export interface Application {
  /** Unique name for its keys and services. */
  readonly name: string;
  /** Resolves when the event is over. */
  readonly ended: Promise<void>;
  nowMs(): number;
  /** Sends a request to the client agent. Rejects unless it gets `status`, by default 200. */
  send(line: string, body?: string | object, status?: number): Promise<Reply>;
  /** Returns the number of DNS answers. */
  resolve(question: string): Promise<number>;
  /** Repeats a step from just before the event until it is over. Rounds count from 1. */
  repeat(step: (round: number) => Promise<unknown>, pace?: Pace): Promise<void>;
}

export interface RequestKind {
  /** Query strings. The kind runs once with each, and once without any. */
  readonly options: readonly string[];
  run(app: Application, option: string): Promise<void>;
}

export function expectText({ text }: Reply, expected: string): void {
  if (!text.includes(expected)) throw new Error(`wrong result: ${text.trim()} lacks ${expected}`);
}

export async function createSession(app: Application, body: object = {}): Promise<string> {
  return (JSON.parse((await app.send("PUT /v1/session/create", body)).text) as { ID: string }).ID;
}

function register(app: Application, Tags: readonly string[] = [], option = ""): Promise<Reply> {
  const Check = { TTL: "1h", Status: "passing" };
  return app.send(`PUT /v1/agent/service/register?${option}`, { Name: app.name, Tags, Check });
}

export async function createKey(app: Application): Promise<Reply> {
  await app.send(`PUT /v1/kv/${app.name}`, "first");
  return app.send(`GET /v1/kv/${app.name}`);
}

/** Expects a waiting request to return `expected` once `trigger` has run after the event. */
async function expectWakeUp(
  app: Application,
  { line, expected }: { readonly line: string; readonly expected: string },
  trigger: () => Promise<unknown>,
): Promise<void> {
  const [reply, triggeredMs] = await Promise.all([
    app.send(line),
    app.ended.then(trigger).then(() => app.nowMs()),
  ]);
  expectText(reply, expected);
  if (app.nowMs() > triggeredMs + lateMsMax) throw new Error("woke late");
}

export const requestKinds = {
  read: {
    options: ["stale", "consistent"],
    run: async (app, option) => {
      await createKey(app);
      await app.repeat(async () =>
        expectText(await app.send(`GET /v1/kv/${app.name}?raw&${option}`), "first"),
      );
    },
  },
  discovery: {
    options: ["cached"],
    run: async (app, option) => {
      await register(app);
      const line = `GET /v1/health/service/${app.name}?passing&${option}`;
      await app.repeat(async () => expectText(await app.send(line), app.name));
    },
  },
  dns: {
    options: [],
    run: async (app) => {
      await register(app);
      await app.repeat(async () => {
        if ((await app.resolve(`A ${app.name}.service.consul`)) !== 1) throw new Error("no instance");
      });
    },
  },
  // A counter shows both a lost write and a repeated one.
  write: {
    options: ["idempotency-key"],
    run: (app, option) => {
      let last = { round: 0, count: 0 };
      return app.repeat(async (round) => {
        const key = option && `${option}=${app.name}-${round}`;
        const count = Number((await app.send(`PUT /v1/kv/${app.name}?add=1&${key}`)).text);
        const [added, sent] = [count - last.count, round - last.round];
        last = { round, count };
        if (!(added > 0)) throw new Error("lost a write");
        if (added > sent) throw new Error("repeated a write");
      });
    },
  },
  transaction: {
    options: [],
    run: (app) =>
      app.repeat((round) =>
        app.send("PUT /v1/txn", [{ KV: { Verb: "cas", Key: `${app.name}/${round}`, Index: 0 } }]),
      ),
  },
  "snapshot save": {
    options: [],
    run: async (app) => {
      // One save outlasts a handover, so several take turns to meet it.
      const saveRepeatedly = () => app.repeat(() => app.send("GET /v1/snapshot"), "gapless");
      await Promise.all(Array.from({ length: 4 }, saveRepeatedly));
    },
  },
  lock: {
    options: ["queue=10s"],
    run: async (app, option) => {
      const session = await createSession(app);
      await app.repeat(async () => {
        for (const query of [`acquire=${session}&${option}`, `release=${session}`])
          expectText(await app.send(`PUT /v1/kv/${app.name}?${query}`), "true");
      });
    },
  },
  renewal: {
    options: [],
    run: async (app) => {
      const session = await createSession(app, { TTL: "15s" });
      await app.repeat(() => app.send(`PUT /v1/session/renew/${session}`));
    },
  },
  registration: {
    options: ["replace-existing-checks"],
    run: async (app, option) => {
      let tag = "";
      await app.repeat((round) => register(app, [(tag = `round-${round}`)], option));
      expectText(await app.send(`GET /v1/health/service/${app.name}?passing`), tag);
    },
  },
  "session on a TTL check": {
    options: ["note=reported"],
    run: async (app, option) => {
      const ID = `service:${app.name}`;
      await register(app);
      if (option !== "") await app.send(`PUT /v1/agent/check/pass/${ID}?${option}`);
      const session = await createSession(app, { ServiceChecks: [{ ID }] });
      await app.ended;
      expectText(await app.send(`GET /v1/session/info/${session}`), session);
    },
  },
  "idle blocking query": {
    options: [`wait=${defaultWaitMs}ms`, "wait=1h", "stale", "consistent"],
    run: async (app, option) => {
      const { index } = await createKey(app);
      const dueMs = app.nowMs() + (option === "wait=1h" ? waitMsMax : defaultWaitMs);
      expectText(await app.send(`GET /v1/kv/${app.name}?raw&index=${index}&${option}`), "first");
      const lateMs = app.nowMs() - dueMs;
      if (lateMs < 0 || lateMs > lateMsMax)
        throw new Error(`returned ${lateMs < 0 ? "early" : "late"}: ${lateMs} ms`);
    },
  },
  "woken blocking query": {
    options: ["wait=1h", "stale", "consistent"],
    run: async (app, option) => {
      const { index } = await createKey(app);
      const line = `GET /v1/kv/${app.name}?raw&index=${index}&${option}`;
      await expectWakeUp(app, { line, expected: "second" }, () =>
        app.send(`PUT /v1/kv/${app.name}`, "second"),
      );
    },
  },
  "wait for a lock": {
    options: ["shared"],
    run: async (app, option) => {
      const [holder, waiter] = [await createSession(app), await createSession(app)];
      const put = `PUT /v1/kv/${app.name}`;
      await app.send(`${put}?acquire=${holder}`);
      const line = `${put}?acquire=${waiter}&queue=60s&${option}`;
      await expectWakeUp(app, { line, expected: "true" }, () => app.send(`${put}?release=${holder}`));
    },
  },
  "wait for a queue item": {
    options: [],
    run: async (app) => {
      const line = `PUT /v1/queue/claim/${app.name}/?session=${await createSession(app)}&wait=60s`;
      await expectWakeUp(app, { line, expected: app.name }, () =>
        app.send(`PUT /v1/kv/${app.name}/?sequence`, "item"),
      );
    },
  },
} satisfies Record<string, RequestKind>;
