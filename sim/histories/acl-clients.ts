/**
 * ACL workload for simulated and real clusters: an administrator grants and revokes permissions while users exercise
 * them.
 */
import type { Rng } from "../../src/lib/rng.ts";
import type { FaultRecord } from "./history.ts";
import { checkAclHistory, type Grant, type Level, type Use } from "./acl.ts";

/** A user's policy. `ID` is set once it has been created. */
export interface UserPolicy {
  readonly ID?: string;
  readonly Name: string;
  readonly Rules: string;
}

export interface UserToken {
  readonly AccessorID: string;
  readonly SecretID: string;
}

/** A request made with a user's token. */
export interface AclRequest {
  readonly key: string;
  readonly secret: string;
  readonly action: Use["action"];
}

/** Cluster access for the workload. `undefined` results mean no response or an unknown outcome. */
export interface AclWorld {
  nowUs(): number;
  sleep(ms: number): Promise<void>;
  writePolicy(policy: UserPolicy): Promise<{ readonly ID: string } | undefined>;
  makeToken(policyId: string): Promise<UserToken | undefined>;
  /** Any result but `undefined` means that the token was deleted. */
  deleteToken(accessor: string): Promise<unknown>;
  /** Resolves with whether the request was authorized. */
  use(request: AclRequest): Promise<boolean | undefined>;
}

export interface AclClientsDeps {
  readonly world: AclWorld;
  readonly rng: Rng;
  /** Number of concurrent users. */
  readonly users: number;
  /** Key prefix. */
  readonly prefix: string;
  /** Maximum think time between operations; `grantMs` is the maximum time between permission changes. */
  readonly thinkMs: number;
  readonly grantMs: number;
}

/** Grants per user, after which a new user with a new token takes over. */
const grantsMax = 8;
const levels: readonly Level[] = ["deny", "read", "write", "write"];
const actions: readonly Use["action"][] = ["write", "write", "consistent", "default", "stale"];

interface User {
  readonly user: string;
  readonly grants: Grant[];
  readonly uses: Use[];
}

/** All users of a run. */
export class AclClients {
  readonly #deps: AclClientsDeps;
  readonly #users: User[] = [];
  readonly #running: readonly Promise<void>[];
  #isStopped = false;
  #isIdle = false;

  constructor(deps: AclClientsDeps) {
    this.#deps = deps;
    this.#running = Array.from({ length: deps.users }, (_, at) => this.#play(deps.rng.fork(`user ${at}`)));
  }

  /** True once stopped with no request in flight. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  /** Number of uses with a known outcome. */
  get useCount(): number {
    return this.#users.reduce((sum, { uses }) => sum + uses.length, 0);
  }

  /** Stops issuing requests and waits for those in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
    this.#isIdle = true;
  }

  judge(faults: readonly FaultRecord[]): readonly string[] {
    return this.#users.flatMap((user) => checkAclHistory(user, faults));
  }

  async #play(rng: Rng): Promise<void> {
    while (!this.#isStopped) await this.#playOne(rng);
  }

  /** Runs one user from its first grant to the token's deletion. An unknown outcome ends it early. */
  async #playOne(rng: Rng): Promise<void> {
    const { world, prefix } = this.#deps;
    const user = `${prefix}${this.#users.length + 1}/`;
    const one: User = { user, grants: [], uses: [] };
    this.#users.push(one);
    const Name = user.replaceAll("/", "-");
    let policy: UserPolicy = { Name, Rules: "" };
    const grant = async (level: Level): Promise<boolean> => {
      policy = { ...policy, Rules: `key_prefix "${user}" { policy = "${level}" }` };
      return this.#grant(one, level, async () => {
        const written = await world.writePolicy(policy);
        if (written !== undefined) policy = { ...policy, ID: written.ID };
        return written;
      });
    };
    await world.sleep(1 + rng.below(this.#deps.thinkMs));
    if (!(await grant("write")) || policy.ID === undefined) return;
    const token = await world.makeToken(policy.ID);
    if (token === undefined) return;
    const life = { isOver: false };
    const using = this.#use(one, { secret: token.SecretID, life, rng: rng.fork(`uses of ${user}`) });
    for (let count = 1; count < grantsMax && !this.#isStopped; count += 1) {
      await world.sleep(1 + rng.below(this.#deps.grantMs));
      if (!(await grant(levels[rng.below(levels.length)] ?? "deny"))) break;
    }
    if (one.grants.at(-1)?.endUs !== Infinity)
      await this.#grant(one, "gone", () => world.deleteToken(token.AccessorID));
    await world.sleep(1 + rng.below(this.#deps.grantMs));
    life.isOver = true;
    await using;
  }

  async #grant({ grants }: User, level: Level, write: () => Promise<unknown>): Promise<boolean> {
    const { world } = this.#deps;
    const startUs = world.nowUs();
    const at = grants.push({ level, startUs, endUs: Infinity }) - 1;
    if ((await write()) === undefined) return false;
    grants[at] = { level, startUs, endUs: world.nowUs() };
    return true;
  }

  async #use(
    { user, uses }: User,
    { secret, life, rng }: { readonly secret: string; readonly life: { isOver: boolean }; readonly rng: Rng },
  ): Promise<void> {
    const { world, thinkMs } = this.#deps;
    while (!life.isOver) {
      await world.sleep(1 + rng.below(thinkMs));
      const action = actions[rng.below(actions.length)] ?? "write";
      const startUs = world.nowUs();
      const wasAllowed = await world.use({ key: `${user}${rng.below(2)}`, secret, action });
      if (wasAllowed !== undefined) uses.push({ action, wasAllowed, startUs, endUs: world.nowUs() });
    }
  }
}
