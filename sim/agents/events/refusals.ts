/** The kinds of request whose right answer is a refusal. No event may turn it into another error, or into success. */
import { createKey, createSession, expectText, type Application, type RequestKind } from "./requests.ts";

const unknownId = "00000000-0000-4000-8000-00000000dead";

interface Request {
  readonly line: string;
  readonly body?: object;
}

interface Refusal {
  readonly status: number;
  readonly text: string;
  readonly options?: readonly string[];
}

type Prepare = (app: Application) => Request | Promise<Request>;

/** Creates the application's key, and repeats the prepared request. */
function refused({ status, text, options = [] }: Refusal, prepare: Prepare): RequestKind {
  return {
    options,
    run: async (app, option) => {
      await createKey(app);
      const { line, body } = await prepare(app);
      const full = `${line}${line.includes("?") ? "&" : "?"}${option}`;
      await app.repeat(async () => expectText(await app.send(full, body, status), text), "gapless");
    },
  };
}

/** Locks the application's key, and returns another session. */
async function contender(app: Application, LockDelay = "15s"): Promise<string> {
  const holder = await createSession(app, { LockDelay });
  expectText(await app.send(`PUT /v1/kv/${app.name}?acquire=${holder}`), "true");
  return createSession(app);
}

const isFalse = { status: 200, text: "false" };
const readModes = ["stale", "consistent"];

export const refusalKinds = {
  "failed check-and-set": refused(isFalse, ({ name }) => ({ line: `PUT /v1/kv/${name}?cas=0` })),
  "failed conditional delete": refused(isFalse, ({ name }) => ({ line: `DELETE /v1/kv/${name}?cas=1` })),
  // The leader refuses this one without a log entry.
  "held lock": refused(isFalse, async (app) => ({
    line: `PUT /v1/kv/${app.name}?acquire=${await contender(app)}`,
  })),
  "held lock without a delay": refused(isFalse, async (app) => ({
    line: `PUT /v1/kv/${app.name}?acquire=${await contender(app, "0s")}`,
  })),
  "expired wait for a lock": refused(isFalse, async (app) => ({
    line: `PUT /v1/kv/${app.name}?acquire=${await contender(app)}&queue=50ms`,
  })),
  "delayed lock": refused(isFalse, async (app) => {
    const holder = await createSession(app, { LockDelay: "60s" });
    await app.send(`PUT /v1/kv/${app.name}?acquire=${holder}`);
    await app.send(`PUT /v1/session/destroy/${holder}`);
    return { line: `PUT /v1/kv/${app.name}?acquire=${await createSession(app)}` };
  }),
  "release of another's lock": refused(isFalse, async (app) => ({
    line: `PUT /v1/kv/${app.name}?release=${await contender(app)}`,
  })),
  "lock with an unknown session": refused({ status: 500, text: "invalid session" }, ({ name }) => ({
    line: `PUT /v1/kv/${name}?acquire=${unknownId}`,
  })),
  "failed transaction": refused({ status: 409, text: "index is stale" }, ({ name }) => ({
    line: "PUT /v1/txn",
    body: [{ KV: { Verb: "cas", Key: name, Index: 1 } }],
  })),
  "failed read transaction": refused({ status: 409, text: "doesn't exist", options: readModes }, () => ({
    line: "PUT /v1/txn",
    body: [{ KV: { Verb: "get", Key: "missing" } }],
  })),
  "denied write": refused({ status: 403, text: "Permission denied" }, ({ name }) => ({
    line: `PUT /v1/kv/${name}?token=anonymous`,
  })),
  "denied read": refused({ status: 403, text: "Permission denied", options: readModes }, ({ name }) => ({
    line: `GET /v1/kv/${name}?token=anonymous`,
  })),
  "unknown token": refused({ status: 403, text: "ACL not found" }, ({ name }) => ({
    line: `PUT /v1/kv/${name}?token=${unknownId}`,
  })),
  "missing key": refused({ status: 404, text: "", options: readModes }, () => ({
    line: "GET /v1/kv/missing",
  })),
  "unknown session": refused({ status: 404, text: "not found" }, () => ({
    line: `PUT /v1/session/renew/${unknownId}`,
  })),
  "unknown lease": refused({ status: 404, text: "" }, () => ({ line: "PUT /v1/lease/renew/missing/web" })),
  "unknown query": refused({ status: 404, text: "not found", options: ["consistent"] }, () => ({
    line: "GET /v1/query/missing/execute",
  })),
  "unknown invitation": refused({ status: 404, text: "" }, () => ({
    line: "DELETE /v1/operator/invitation/0123456789ab",
  })),
  "drain of an unknown node": refused({ status: 404, text: "" }, () => ({
    line: "PUT /v1/override/node-drain/missing",
  })),
  "removal of an unknown machine": refused({ status: 200, text: '"Changed":false' }, () => ({
    line: "DELETE /v1/operator/machine/missing",
  })),
} satisfies Record<string, RequestKind>;
