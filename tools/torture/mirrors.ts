/** The run of `--mirrors on`: a mirror between two clusters of three real servers, checked by `SourceHistory`. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isSameKeys, mirroredPrefix, SourceHistory, stepOf, type Keys } from "../../sim/histories/mirror.ts";
import { must } from "../../src/lib/assert.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../harness/cluster.ts";
import { network } from "../harness/server-cluster.ts";
import type { AvailabilityOptions } from "./availability.ts";
import { exchange } from "./http.ts";

const hostsOf = { source: [1, 2, 3], copy: [4, 5, 6] } as const;
type Side = keyof typeof hostsOf;
const faults = ["kill", "freeze", "isolate", "partition", "restore"] as const;
const requestTimeoutMs = 2_000;
const settling = { timeoutMs: 180_000 };
const shownMax = 5;

/** Returns true if the copy showed only states of the source, in order. Rejects if it does not converge. */
export async function tortureMirrors(options: AvailabilityOptions): Promise<boolean> {
  const { seconds, rounds, folder, signal, say } = options;
  const rng = seededRng(options.seed);
  mkdirSync(folder, { recursive: true });
  await using run = new MirroredClusters(options, rng);
  await run.start();
  const possible = faults.filter((fault) => run.canCut || (fault !== "isolate" && fault !== "partition"));
  const endMs = performance.now() + seconds * 1_000;
  for (let round = 0; round < rounds && performance.now() < endMs && !signal.aborted; round += 1) {
    const fault = must(possible[round % possible.length], "there are faults");
    const side = fault === "restore" || rng.chance(1, 2) ? "source" : "copy";
    const durationMs = 1_000 + rng.below(8_000);
    say(`${fault} at the ${side} for ${durationMs} ms`);
    await run.inject(fault, side, durationMs);
  }
  await run.converge();
  const { violations, shownSteps } = run;
  for (const text of violations.slice(0, shownMax)) say(`VIOLATION ${text}`);
  const verdict = violations.length === 0 ? "good" : "BAD";
  say(
    `${verdict}: ${shownSteps.size} states seen, ${violations.length} violations; the logs are in ${folder}`,
  );
  return violations.length === 0;
}

class MirroredClusters implements AsyncDisposable {
  readonly violations: string[] = [];
  readonly shownSteps = new Set<number | undefined>();
  readonly #cluster = new Cluster(network(6));
  readonly #agents = new Map<number, ClusterAgent>();
  readonly #options: AvailabilityOptions;
  readonly #rng: Rng;
  readonly #history: SourceHistory;
  #loops: readonly Promise<void>[] = [];
  #isWriting = true;
  #isObserving = true;

  constructor(options: AvailabilityOptions, rng: Rng) {
    this.#options = options;
    this.#rng = rng.fork("servers");
    this.#history = new SourceHistory(rng.fork("writes"));
  }

  get canCut(): boolean {
    return this.#cluster.network.canCut;
  }

  async start(): Promise<void> {
    for (const side of ["source", "copy"] as const)
      for (const host of hostsOf[side]) this.#launch(side, host);
    await this.#leaderOf("source");
    const body = JSON.stringify({
      From: this.#agentsOf("source").map(({ url }) => url),
      Prefix: mirroredPrefix,
    });
    const { status, text } = await (
      await this.#leaderOf("copy")
    ).send("/v1/mirror/app", { method: "PUT", body });
    if (status !== 200) throw new Error(`the mirror was refused: ${text}`);
    this.#loops = [this.#write(), this.#observe()];
    await until("the first copy", () => [...this.shownSteps].some((step) => step !== undefined), settling);
  }

  /** Applies a fault to a side's leader, and heals it. */
  async inject(fault: (typeof faults)[number], side: Side, durationMs: number): Promise<void> {
    const { network: links } = this.#cluster;
    const leader = await this.#leaderOf(side);
    if (fault === "restore") return this.#restore(leader, durationMs);
    if (fault === "kill") await leader.end("SIGKILL");
    if (fault === "freeze") leader.signal("SIGSTOP");
    if (fault === "partition") links.cut(hostsOf.source, hostsOf.copy);
    if (fault === "isolate")
      links.cut(
        [leader.host],
        hostsOf[side].filter((host) => host !== leader.host),
      );
    await Bun.sleep(durationMs);
    links.heal();
    if (fault === "kill") this.#launch(side, leader.host);
    else leader.signal("SIGCONT");
    await Bun.sleep(2_000);
  }

  /** Stops the writes, and waits until all six servers have equal keys. */
  async converge(): Promise<void> {
    this.#isWriting = false;
    await this.#loops[0];
    const areEqual = async (): Promise<boolean> => {
      const [first, ...others] = await Promise.all(
        [...this.#agents.values()].map((one) => read(one, "stale")),
      );
      return first !== undefined && others.every((keys) => isSameKeys(first, keys));
    };
    await until("the copy equals the source", areEqual, settling);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    [this.#isWriting, this.#isObserving] = [false, false];
    await Promise.all(this.#loops);
    for (const agent of this.#agents.values())
      writeFileSync(join(this.#options.folder, `${agent.name}.log`), agent.output());
    await this.#cluster[Symbol.asyncDispose]();
  }

  #launch(side: Side, host: number): void {
    const { program } = this.#options;
    const args = [
      "-server",
      "-bootstrap-expect=3",
      ...hostsOf[side].map((one) => `-retry-join=${this.#cluster.network.address(one)}`),
      "-retry-interval=1s",
      "-hcl=disable_update_check = true performance { raft_multiplier = 1 }",
    ];
    const chosen = program === undefined ? {} : { program };
    this.#agents.set(host, this.#cluster.start({ name: `${side}-${host}`, host, args, ...chosen }));
  }

  /** Retries the snapshot until no write falls between it and the reads of its step. */
  async #restore(leader: ClusterAgent, ageMs: number): Promise<void> {
    const url = `${leader.url}/v1/snapshot`;
    this.#isWriting = false;
    await this.#loops[0];
    const { step, body } = await until("a snapshot of a known step", async () => {
      const before = await readStep(leader);
      const response = await fetch(url);
      const archive = await response.bytes();
      const isKnown = response.ok && before !== undefined && before === (await readStep(leader));
      return isKnown && { step: before, body: archive };
    });
    this.#isWriting = true;
    this.#loops = [this.#write(), ...this.#loops.slice(1)];
    await Bun.sleep(ageMs);
    this.#history.restore(step);
    const { status, text } = await leader.send("/v1/snapshot", { method: "PUT", body, timeoutMs: 60_000 });
    if (status !== 200) throw new Error(`the restore failed: ${text}`);
  }

  async #write(): Promise<void> {
    while (this.#isWriting) {
      const server = this.#pick("source");
      const keys = await read(server, "stale");
      const body = keys && this.#history.plan(stepOf(keys));
      if (body !== undefined)
        await exchange(endpointOf(server), { method: "PUT", path: "/v1/txn", body }, requestTimeoutMs);
      await Bun.sleep(30);
    }
  }

  /** Consistent reads, one after the other, see the copy's states in its own order. */
  async #observe(): Promise<void> {
    const observe = this.#history.observer();
    while (this.#isObserving) {
      const keys = await read(this.#pick("copy"), "consistent");
      const violation = keys && observe(keys);
      if (violation !== undefined) this.violations.push(violation);
      if (keys !== undefined) this.shownSteps.add(stepOf(keys));
      await Bun.sleep(10);
    }
  }

  /** Waits until a side has three voters and a leader. */
  #leaderOf(side: Side): Promise<ClusterAgent> {
    const find = async (): Promise<ClusterAgent | undefined> => {
      const path = "/v1/operator/raft/configuration";
      const outcome = await exchange(endpointOf(this.#pick(side)), { method: "GET", path }, requestTimeoutMs);
      if (outcome.kind !== "answer" || outcome.status !== 200) return undefined;
      const { Servers } = JSON.parse(outcome.body) as {
        Servers: Record<"Node" | "Leader" | "Voter", unknown>[];
      };
      const leader = Servers.find(({ Leader }) => Leader === true)?.Node;
      const isWhole = Servers.filter(({ Voter }) => Voter === true).length === hostsOf[side].length;
      return isWhole ? this.#agentsOf(side).find(({ name }) => name === leader) : undefined;
    };
    return until(`a leader of the ${side}`, find, settling);
  }

  #agentsOf(side: Side): readonly ClusterAgent[] {
    return hostsOf[side].flatMap((host) => this.#agents.get(host) ?? []);
  }

  #pick(side: Side): ClusterAgent {
    return must(this.#agentsOf(side)[this.#rng.below(hostsOf[side].length)], "each host has an agent");
  }
}

function endpointOf({ address }: ClusterAgent): Parameters<typeof exchange>[0] {
  return { address, port: 8500 };
}

/** Returns `undefined` if the read fails. */
async function read(agent: ClusterAgent, mode: "stale" | "consistent"): Promise<Keys | undefined> {
  const path = `/v1/kv/${mirroredPrefix}?recurse&${mode}`;
  const outcome = await exchange(endpointOf(agent), { method: "GET", path }, requestTimeoutMs);
  if (outcome.kind !== "answer" || ![200, 404].includes(outcome.status)) return undefined;
  const rows = outcome.status === 404 ? [] : (JSON.parse(outcome.body) as Record<"Key" | "Value", string>[]);
  return new Map(rows.map(({ Key, Value }) => [Key, atob(Value)]));
}

async function readStep(agent: ClusterAgent): Promise<number | undefined> {
  const keys = await read(agent, "consistent");
  return keys && stepOf(keys);
}
