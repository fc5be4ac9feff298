/** One cluster of a leader and a follower: rounds of writes, each followed by comparisons of the whole state. */
import { seededRng } from "../../../src/lib/rng.ts";
import { MixedServer } from "../intentions/servers.ts";
import { differences, differenceText, type Difference } from "./compare.ts";
import { isExpected, isWithheld, type Across } from "./expected.ts";
import { stateOf, type State } from "./state.ts";
import { Writes, type Write } from "./writes.ts";

export interface Program {
  readonly path: string;
  readonly isConsul: boolean;
}

export interface DifferentialOptions {
  readonly leader: Program;
  readonly follower: Program;
  readonly seed: number;
  readonly requests: number;
  /** Writes between two comparisons. */
  readonly roundSize: number;
  /** Every Nth round ends in a restart or a restore. */
  readonly roundsPerTrial: number;
  /** Concurrent writes. With more than one, their order in the log varies from run to run. */
  readonly parallel: number;
  /** First of 14 ports; free ones by default. */
  readonly port?: number | undefined;
  /** Receives each write with its response. */
  readonly trace?: (line: string) => void;
  readonly report: (difference: string) => void;
}

export interface Counts {
  requests: number;
  accepted: number;
  comparisons: number;
  differences: number;
}

const secret = "11111111-1111-4111-8111-111111111111";
const flags = [
  `-hcl=acl { enabled = true, tokens { initial_management = "${secret}", default = "${secret}" } }`,
  "-hcl=autopilot { cleanup_dead_servers = false }, connect { enabled = true }",
];
/** Its timeouts are shorter than the follower's, so it wins elections. */
const leaderFlags = [...flags, "-hcl=performance { raft_multiplier = 3 }"];
const shownMax = 30;
/** Reads are not atomic, so one of the leader's background writes may fall between them. */
const attemptsMax = 3;

export async function runDifferential(options: DifferentialOptions): Promise<Counts> {
  const { port } = options;
  await using leader = await MixedServer.start({
    name: "leader",
    path: options.leader.path,
    flags: leaderFlags,
    port,
  });
  await using follower = await MixedServer.start({
    name: "follower",
    path: options.follower.path,
    flags,
    port: port && port + 7,
  });
  try {
    return await new DifferentialRun(options, leader, follower).run();
  } catch (error) {
    throw new Error(`the run broke off\nleader:\n${leader.logEnd()}\nfollower:\n${follower.logEnd()}`, {
      cause: error,
    });
  }
}

async function appliedIndex(server: MixedServer): Promise<number> {
  const { text } = await server.send("GET", "/v1/agent/self");
  return Number(
    (JSON.parse(text) as { Stats: { raft: { applied_index: string } } }).Stats.raft.applied_index,
  );
}

class DifferentialRun {
  readonly #options: DifferentialOptions;
  readonly #leader: MixedServer;
  readonly #follower: MixedServer;
  readonly #writes: Writes;
  readonly #isMixed: boolean;
  readonly #counts: Counts = { requests: 0, accepted: 0, comparisons: 0, differences: 0 };
  #markerCount = 0;

  constructor(options: DifferentialOptions, leader: MixedServer, follower: MixedServer) {
    this.#options = options;
    this.#leader = leader;
    this.#follower = follower;
    this.#writes = new Writes(seededRng(options.seed));
    this.#isMixed = options.leader.isConsul !== options.follower.isConsul;
  }

  async run(): Promise<Counts> {
    await this.#leader.run();
    await this.#follower.run(this.#leader);
    await this.#caughtUp();
    const trials = [
      () => this.#afterRestart(this.#follower),
      () => this.#afterRestore(this.#follower),
      () => this.#afterRestart(this.#leader),
      () => this.#afterRestore(this.#leader),
    ];
    for (let round = 0; this.#counts.requests < this.#options.requests; round += 1) {
      const known = this.#counts.differences;
      const startMs = performance.now();
      await this.#write();
      const writtenMs = performance.now();
      const trial = (round + 1) / this.#options.roundsPerTrial - 1;
      if (Number.isInteger(trial)) await trials[trial % trials.length]?.();
      else await this.#sideBySide("after writes");
      const [writing, comparing] = [writtenMs - startMs, performance.now() - writtenMs].map(Math.round);
      this.#options.trace?.(`round ${round}: ${writing} ms of writes, ${comparing} ms of comparisons`);
      // The next round starts from one state, so that a difference is reported once.
      if (this.#counts.differences > known) await this.#align();
    }
    return this.#counts;
  }

  async #write(): Promise<void> {
    const { roundSize, requests, parallel } = this.#options;
    const counts = this.#counts;
    const end = Math.min(requests, counts.requests + roundSize);
    const sender = async (): Promise<void> => {
      while (counts.requests < end) {
        const write = this.#writes.next();
        if (this.#isMixed && isWithheld(write, this.#options.leader.isConsul)) continue;
        counts.requests += 1;
        await this.#send(counts.requests, write);
      }
    };
    await Promise.all(Array.from({ length: parallel }, sender));
    await this.#caughtUp();
    await this.#dropGossipChecks();
  }

  async #send(number: number, write: Write): Promise<void> {
    const { method, path, body } = write;
    const { status, text } = await this.#leader
      .send(method, path, body === undefined ? undefined : Buffer.from(body))
      // Consul's HTTP handler panics on some bodies, and closes the connection.
      .catch((error: unknown) => {
        if (!this.#options.leader.isConsul || (error as Error).name === "TimeoutError") throw error;
        return { status: 0, text: String(error) };
      });
    this.#options.trace?.(
      `${number} ${method} ${path} ${body ?? ""} -> ${status} ${JSON.stringify(text.slice(0, 300))}`,
    );
    if (status !== 200) return;
    this.#counts.accepted += 1;
    this.#writes.learn(write, text);
  }

  /** The leader reaps non-member nodes that have a serfHealth check at unpredictable times, so remove those checks. */
  async #dropGossipChecks(): Promise<void> {
    const { text } = await this.#leader.send("GET", "/v1/health/state/any");
    for (const { Node, CheckID } of JSON.parse(text) as { Node: string; CheckID: string }[]) {
      if (
        CheckID.toLowerCase() === "serfhealth" &&
        Node !== this.#leader.name &&
        Node !== this.#follower.name
      )
        await this.#leader.send("PUT", "/v1/catalog/deregister", { Node, CheckID });
    }
  }

  /** Compares after kill -9. The server is not asked for a snapshot first, so it replays the round's log. */
  async #afterRestart(server: MixedServer): Promise<void> {
    const other = server === this.#leader ? this.#follower : this.#leader;
    await this.#caughtUp();
    // Consul alters rows when it loads a snapshot, so its state is compared before it restarts.
    const isConsul = this.#isConsul(server);
    const before = isConsul ? undefined : await this.#stateOf(other);
    if (isConsul) await this.#sideBySide("after writes");
    await server.stop();
    await server.run(server === this.#leader ? undefined : this.#leader);
    if (before === undefined) return this.#align();
    const what = `after kill -9 of the ${server.name}`;
    const [ofLeader, ofFollower] = await this.#sideBySide(what);
    const after = server === this.#leader ? ofFollower : ofLeader;
    if (!this.#isConsul(other))
      this.#report(`${what}, against before`, this.#compare(before, after, ["time"]));
  }

  /** Restores the snapshot of `source` on both servers, and compares. */
  async #afterRestore(source: MixedServer): Promise<void> {
    const before = (await this.#sideBySide("after writes"))[source === this.#leader ? 0 : 1];
    await this.#restore(before.archive);
    await this.#caughtUp();
    const across: Across[] = this.#isMixed ? ["time", "programs", "consul-restore"] : ["time"];
    for (const server of [this.#leader, this.#follower]) {
      const what = `the ${server.name} has restored a snapshot of the ${source.name}`;
      const after = await this.#stateOf(server);
      this.#report(what, this.#compare(before, after, across));
    }
    if (this.#isMixed) await this.#align();
  }

  /** Resynchronizes both servers from Consul's snapshot, which Consul's restore does not alter further. */
  async #align(): Promise<void> {
    await this.#caughtUp();
    const source = this.#options.follower.isConsul ? this.#follower : this.#leader;
    for (let pass = this.#isMixed ? 2 : 1; pass > 0; pass -= 1) {
      await this.#restore((await this.#stateOf(source)).archive);
      await this.#caughtUp();
    }
  }

  async #restore(archive: Uint8Array, attemptsLeft = attemptsMax): Promise<void> {
    const { status, text } = await this.#leader.send("PUT", "/v1/snapshot", archive);
    if (status === 200) return;
    // A busy machine can cost the leader its lease.
    if (attemptsLeft === 1 || !text.includes("leader"))
      throw new Error(`the snapshot is refused: ${status} ${text}`);
    await this.#caughtUp();
    await this.#restore(archive, attemptsLeft - 1);
  }

  /** Compares leader and follower at one log index, and returns their states. */
  async #sideBySide(what: string): Promise<readonly [State, State]> {
    for (let attempt = 1; ; attempt += 1) {
      await this.#caughtUp();
      const states = await Promise.all([this.#stateOf(this.#leader), this.#stateOf(this.#follower)]);
      const found = this.#compare(...states, this.#isMixed ? ["programs"] : []);
      const isAtOneIndex = states[0].index === states[1].index;
      if (found.length > 0 && attempt < attemptsMax * (isAtOneIndex ? 1 : 5)) continue;
      this.#report(`leader and follower ${what}`, found);
      if (!this.#isMixed && found.length === 0) await this.#verify(what);
      return states;
    }
  }

  /** Checks that `operator verify` raises no false alarm. */
  async #verify(what: string): Promise<void> {
    const { text } = await this.#leader.send("PUT", "/v1/operator/verify");
    if (/"Table"|"LogDiffersFrom": ?[1-9]/u.test(text))
      throw new Error(`operator verify finds a difference ${what}: ${text}`);
  }

  async #stateOf(server: MixedServer): Promise<State> {
    try {
      return await stateOf(server);
    } catch (error) {
      // Raft takes no snapshot while the log ends in a change of its configuration.
      if (!String(error).includes("cannot take snapshot now")) throw error;
      await this.#caughtUp();
      return stateOf(server);
    }
  }

  /** Waits until the follower has applied all that the leader has. */
  async #caughtUp(): Promise<void> {
    await this.#leader.until("the leadership", async () => {
      if ((await this.#leader.send("GET", "/v1/status/leader")).text.includes(`:${this.#leader.rpcPort}"`))
        return true;
      await this.#leader.send("POST", "/v1/operator/raft/transfer-leader");
      return false;
    });
    this.#markerCount += 1;
    const marker = Buffer.from(String(this.#markerCount));
    const path = "/v1/kv/state-differential-mark";
    await this.#leader.until(
      "a write",
      async () => (await this.#leader.send("PUT", path, marker)).status === 200,
    );
    // A server that is catching up forwards stale reads, so the mark alone proves nothing.
    const index = await appliedIndex(this.#leader);
    await this.#follower.until("the log", async () => (await appliedIndex(this.#follower)) >= index);
    await this.#follower.until(
      "the mark",
      async () => (await this.#follower.send("GET", `${path}?stale&raw`)).text === marker.toString(),
    );
  }

  #compare(left: State, right: State, across: readonly Across[]): readonly Difference[] {
    return differences(left.rows, right.rows, across.includes("programs")).filter(
      (one) => !isExpected(one, across),
    );
  }

  #report(what: string, found: readonly Difference[]): void {
    this.#counts.comparisons += 1;
    this.#counts.differences += found.length;
    if (found.length === 0) return;
    // HTTP reads duplicate the differences in snapshot records.
    const records = found.filter(({ path: fieldPath }) => !fieldPath.startsWith("GET "));
    const title = `request ${this.#counts.requests}: ${what}: ${found.length} differences`;
    this.#options.report(
      [title, ...(records.length > 0 ? records : found).slice(0, shownMax).map(differenceText)].join("\n  "),
    );
  }

  #isConsul(server: MixedServer): boolean {
    return this.#options[server === this.#leader ? "leader" : "follower"].isConsul;
  }
}
