/** One server with sessions and the leader's timeouts, for the tests of locks, queues and barriers. */
import { silentLog } from "../../lib/log.ts";
import { contenderTimeouts } from "../../server/locks/timeouts.ts";
import { withFeatureGate } from "../../server/mixed-cluster.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { Server } from "../../server/server.ts";
import { clientOf, type Answer } from "./in-process.ts";
import { HttpWorld } from "./world.ts";
import { itemDelays } from "../../server/queues/delays.ts";

/** A request that may still be waiting. */
export interface Pending {
  text?: string;
  index?: number;
  disconnect(): Promise<void>;
}

export const indexOf = ({ headers }: Answer): number => Number(headers["X-Proconsul-Index"]);

interface Listed {
  readonly Holders: readonly { readonly Session: string; readonly LockDelay?: string }[];
  readonly Waiters: Listed["Holders"];
}

export class CoordinationWorld extends HttpWorld {
  #nextId = "";
  override readonly rpc: Server;
  override readonly send: HttpWorld["send"];

  private constructor() {
    super();
    const consensus = withFeatureGate(this.context.consensus, this.context);
    this.rpc = new Server({ ...this.context, consensus, uuid: () => this.#nextId }, serverEndpoints());
    this.send = clientOf(this.rpc);
    for (const routine of [contenderTimeouts, itemDelays]) routine(this.context, silentLog).start();
  }

  /** Starts with the sessions `a` to `e`. */
  static async open(session: object = {}): Promise<CoordinationWorld> {
    const world = new CoordinationWorld();
    await world.send("PUT catalog/register", { Node: "n", Address: "127.0.0.1" });
    for (const id of "abcde") await world.createSession(id, session);
    return world;
  }

  async createSession(id: string, fields: object = {}): Promise<void> {
    this.#nextId = id;
    await this.send("PUT session/create", { Name: id, NodeChecks: [], LockDelay: "0s", ...fields });
  }

  /** Returns the body, after the status unless that is 200. The requests that it wakes have responded by then. */
  async text(line: string, body: unknown = "", token = ""): Promise<string> {
    const { status, text } = await this.send(line, body, token);
    await this.clock.pass(1);
    return status === 200 ? text : `${status} ${text}`;
  }

  async start(line: string, body = ""): Promise<Pending> {
    const connection = new AbortController();
    const pending: Pending = {
      disconnect: () => {
        connection.abort();
        return this.clock.pass(1);
      },
    };
    void clientOf(this.rpc, connection.signal)(line, body).then((answer) =>
      Object.assign(pending, { text: answer.text, index: indexOf(answer) }),
    );
    await this.clock.pass(1);
    return pending;
  }

  /** Renders a lock as `holders | waiters`, with the sessions in a lock delay in parentheses. */
  async queue(key = "k"): Promise<string> {
    const [lock] = JSON.parse(await this.text(`GET locks/${key}`)) as Listed[];
    const render = (parties: Listed["Holders"] = []): string =>
      parties.map(({ Session, LockDelay }) => (LockDelay === undefined ? Session : `(${Session})`)).join("");
    return `${render(lock?.Holders)}|${render(lock?.Waiters)}`;
  }

  async entry(key = "k"): Promise<Record<string, unknown> | undefined> {
    const { status, text } = await this.send(`GET kv/${key}`);
    return status === 200 ? (JSON.parse(text) as Record<string, unknown>[])[0] : undefined;
  }
}
