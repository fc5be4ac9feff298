/** The faults and checks of servers without a `raft_multiplier`, which replace a silent leader early. */
import { spawnSync } from "node:child_process";
import { drawShortOutageMs, ShortOutages, type OutageWorld } from "../../sim/histories/short-outages.ts";
import { assert } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { featureLevelOf } from "../../src/wire/gossip/agent-tags.ts";
import { features } from "../../src/wire/gossip/features.ts";
import { exchange, httpPort } from "./http.ts";
import { hasStored } from "./raft-files.ts";
import type { Servers } from "./servers.ts";

/** Makes a snapshot's transfer long enough for a pause to precede its end. */
const ballast = { keyCount: 16, valueBytes: 400_000 };
const installedText = "restored user snapshot";
const rejectedText = "rejected an invalid message";

export interface DefaultTimingDeps {
  readonly servers: Servers;
  /** Host numbers. */
  readonly clientAgents: readonly number[];
  readonly rng: Rng;
  readonly say: (line: string) => void;
}

export class DefaultTiming {
  readonly #deps: DefaultTimingDeps;
  readonly #outages: ShortOutages;

  /** Rejects unless gossip shows each server that all have early elections. */
  static async start(deps: DefaultTimingDeps): Promise<DefaultTiming> {
    const timing = new DefaultTiming(deps);
    await timing.#requireEarlyElections();
    return timing;
  }

  private constructor(deps: DefaultTimingDeps) {
    this.#deps = deps;
    this.#outages = new ShortOutages(worldOf(deps));
  }

  get counts(): Record<string, number> {
    return this.#outages.counts;
  }

  async #requireEarlyElections(): Promise<void> {
    const { servers } = this.#deps;
    for (const number of servers.numbers()) {
      await until(`early elections at server ${number}`, async () => {
        const members = (await (await this.#call(number, "agent/members")).json()) as {
          readonly Tags: Record<string, string>;
        }[];
        const able = members.filter(
          ({ Tags: tags }) =>
            tags["role"] === "consul" && featureLevelOf({ tags }) >= features.earlyElections.level,
        );
        return able.length === servers.count;
      });
    }
  }

  /** Waits until all servers work, and injects a short outage of their leader. */
  async interruptLeader(): Promise<void> {
    const { servers, clientAgents, say } = this.#deps;
    await servers.ready();
    const leader = await until("a leader", () => servers.leader());
    const followers = servers.numbers().filter((one) => one !== leader);
    say(`server ${leader}: ${await this.#outages.inject({ leader, followers, clientAgents })}`);
  }

  /** Returns the violations and the gaps in the coverage. Ends with a restore, so no client may be writing. */
  async finish(): Promise<readonly string[]> {
    const violations = await this.#outages.corrections.judge(1);
    const gap = this.#outages.findCoverageGap();
    const restore = await this.#pauseDuringRestore().catch(String);
    return [
      ...violations.map((text) => `VIOLATION ${text}`),
      ...(restore === undefined ? [] : [`VIOLATION ${restore}`]),
      ...(gap === undefined ? [] : [`INCOMPLETE ${gap}`]),
    ];
  }

  /** Pauses the leader once it has installed a backup of the current state. Describes any harm. */
  async #pauseDuringRestore(): Promise<string | undefined> {
    const { servers, rng, say } = this.#deps;
    const leader = await until("a leader", () => servers.leader());
    for (let number = 0; number < ballast.keyCount; number += 1)
      await until("a large write", () =>
        this.#call(leader, `kv/ballast/${number}`, "x".repeat(ballast.valueBytes)),
      );
    const archive = await (await this.#call(leader, "snapshot")).arrayBuffer();
    const offsets = servers.numbers().map((one) => servers.fullOutput(one).length);
    const hasLogged = (number: number, text: string): boolean =>
      servers.fullOutput(number).includes(text, offsets[number - 1]);

    const restored = this.#call(leader, "snapshot", archive).then(() => "succeeded", String);
    while (!hasLogged(leader, installedText)) {
      const outcome = await Promise.race([restored, Bun.sleep(1)]);
      if (outcome !== undefined && outcome !== "succeeded") return `the restore has failed: ${outcome}`;
      if (outcome !== undefined) break;
    }

    const ms = drawShortOutageMs(rng);
    servers.signal(leader, "SIGSTOP");
    await Bun.sleep(ms);
    servers.signal(leader, "SIGCONT");
    say(`server ${leader}: paused for ${ms} ms during a restore: ${await restored}`);

    const findDiverged = (): number | undefined =>
      servers.numbers().find((one) => hasLogged(one, rejectedText));
    await servers.ready();
    for (const number of servers.numbers())
      await until(
        `server ${number} to be ready`,
        async () => findDiverged() ?? this.#call(number, "agent/ready"),
      );
    const diverged = findDiverged();
    return diverged === undefined
      ? undefined
      : `a pause of ${ms} ms in a restore has left server ${diverged} diverged`;
  }

  /** A body makes it a PUT. Rejects unless it succeeds. */
  async #call(number: number, path: string, body?: string | ArrayBuffer): Promise<Response> {
    const url = `http://${this.#deps.servers.network.address(number)}:${httpPort}/v1/${path}`;
    const reply = await fetch(url, body === undefined ? {} : { method: "PUT", body });
    if (!reply.ok) throw new Error(`${path}: ${reply.status} ${await reply.text()}`);
    return reply;
  }
}

function worldOf({ servers, rng }: DefaultTimingDeps): OutageWorld {
  const { network } = servers;
  const cuts: (readonly [number, number])[] = [];
  const route = (verb: "add" | "del", [from, to]: readonly [number, number]): void => {
    const [program, ...args] = network.on(from, ["ip", "route", verb, "blackhole", network.address(to)]);
    const { status, stderr } = spawnSync(program, args, { encoding: "utf8" });
    if (status !== 0) throw new Error(`ip route ${verb}: ${stderr}`);
  };

  return {
    rng,
    sleep: (ms) => Bun.sleep(ms),
    request: async (agent, request, timeoutMs) => {
      const reply = await exchange({ address: network.address(agent), port: httpPort }, request, timeoutMs);
      if (reply.kind === "answer") return { status: reply.status, text: reply.body };
      return reply.why === "timeout" ? undefined : { status: 0, text: reply.why };
    },
    hasStored: (text) =>
      hasStored(
        servers.numbers().map((one) => servers.dataDir(one)),
        text,
      ),
    incarnationOf: (agent) => (agent > servers.count ? 0 : servers.endpoint(agent).incarnation),
    pause: (server) => servers.signal(server, "SIGSTOP"),
    resume: (server) => servers.signal(server, "SIGCONT"),
    cut: (from, to) => {
      // Outside a namespace, the route would be the machine's.
      assert(network.canCut, "each host has a network namespace");
      route("add", [from, to]);
      cuts.push([from, to]);
    },
    heal: () => {
      for (const link of cuts.splice(0)) route("del", link);
    },
  };
}
