/** The node of a seeded history: both cores and the snapshot file, used only as `gossip/node` uses them. */
import { monotonicMs } from "../../../lib/clock.ts";
import { seededRng, type Rng } from "../../../lib/rng.ts";
import type { Draw } from "../../../lib/testing/recorded.ts";
import { encodeMessage } from "../../../wire/gossip/bodies.ts";
import type { GossipMessage } from "../../../wire/gossip/messages.ts";
import { serfCodec } from "../../../wire/gossip/serf-codec.ts";
import type { SerfEffect } from "../serf/effects.ts";
import { serfLanDefaults, type SerfOptions } from "../serf/options.ts";
import { Serf } from "../serf/serf.ts";
import { lastAddressOf, SerfSnapshot } from "../serf/snapshot.ts";
import type { SwimInput } from "../swim/effects.ts";
import { consulLanOptions, type SwimOptions } from "../swim/options.ts";
import { Swim } from "../swim/swim.ts";

type CallOf<T> = {
  [Name in keyof T]: T[Name] extends (...args: infer Args) => unknown ? readonly [Name, ...Args] : never;
}[keyof T];

/** One step's input: a method's name with its arguments, or inputs for SWIM. Time passes first. */
export interface Stimulus {
  readonly afterMs?: number;
  readonly serf?: CallOf<Serf>;
  readonly snapshot?: CallOf<SerfSnapshot>;
  readonly swim?: readonly SwimInput[];
}

export const self = "a";
export const blockedHost = "10.6.6.6";
const peers = [self, "b", "c", "d", "e"];

export function homeOf(name: string): { readonly host: string; readonly port: number } {
  return { host: name === "e" ? "fd00::5" : `10.0.0.${(name.codePointAt(0) ?? 0) % 250}`, port: 8301 };
}

export function drawSettings({ below, chance, oneOf, mostly }: Draw) {
  const serf: Partial<SerfOptions> = {
    reconnectTimeoutMs: oneOf([20_000, 90_000]),
    tombstoneTimeoutMs: oneOf([10_000, 60_000]),
    recentIntentTimeoutMs: oneOf([5_000, 300_000]),
    recentIntentsMax: oneOf([2, 100]),
    reapIntervalMs: oneOf([1_000, 15_000]),
    reconnectIntervalMs: oneOf([2_000, 30_000]),
    flapTimeoutMs: oneOf([200, 1_000, 60_000]),
    queueDepthMin: mostly(4_096, [1]),
    bufferSlots: oneOf([2, 4, 8]),
    perSlotMax: oneOf([2, 256, 256]),
    queriesMax: oneOf([2, 1_024]),
    userEventBytesMax: oneOf([512, 512, 20_000]),
    queryBytesMax: oneOf([1_024, 1_024, 1_024, 60, 125 + below(40)]),
    queryResponseBytesMax: oneOf([1_024, 1_024, 1_024, 50, 100, 150 + below(200)]),
  };
  const swim: Partial<SwimOptions> = {
    suspicionMult: oneOf([4, 4, 4, 1, 2, 3, 6]),
    awarenessMultiplierMax: oneOf([8, 8, 1, 3]),
    deadNodeReclaimMs: oneOf([30_000, 1_000, 200, undefined]),
    nodesMax: mostly(1_000, [3]),
  };
  return {
    serf,
    swim,
    seed: below(1e9),
    tags: mostly<Record<string, string>>({ id: self }, [{}]),
    isEncrypted: chance(7, 8),
    resolveNameConflicts: chance(2, 3),
    coordinates: chance(7, 8),
    hasCheck: chance(1, 2),
    hasSnapshot: chance(7, 8),
    rejoinAfterLeave: chance(1, 3),
    incarnationBefore: mostly(0, [5]),
  };
}
export type Settings = ReturnType<typeof drawSettings>;

export class HistoryNode {
  readonly serf: Serf;
  readonly swim: Swim;
  readonly snapshot: SerfSnapshot;
  /** The snapshot file's contents. */
  file: string;
  nowMs = monotonicMs(0);
  wakeAtMs = 0;
  readonly #messages = new WeakMap<Uint8Array, GossipMessage>();
  #draws: string[] = [];
  #invalidVotes: string[] = [];

  constructor(settings: Settings, file: string) {
    const { tags, isEncrypted, resolveNameConflicts, coordinates, rejoinAfterLeave } = settings;
    this.file = file;
    this.snapshot = new SerfSnapshot({ text: file, rejoinAfterLeave });

    this.serf = new Serf({
      tags,
      isEncrypted,
      resolveNameConflicts,
      coordinates,
      nodeName: self,
      options: { ...serfLanDefaults, ...settings.serf },
      codec: serfCodec,
      rng: this.#recordedRng(settings.seed, "serf"),
      nowMs: this.nowMs,
      matches: (expression, text) => (expression === "(" ? undefined : text.includes(expression)),
      ...(settings.hasCheck && { check }),
      ...(settings.hasSnapshot && { snapshot: this.snapshot }),
    });

    this.swim = new Swim({
      name: self,
      address: homeOf(self),
      options: { ...consulLanOptions, ...settings.swim },
      rng: this.#recordedRng(settings.seed, "swim"),
      delegate: this.serf,
      encode: (message) => {
        const bytes = encodeMessage(message);
        this.#messages.set(bytes, message);
        return bytes;
      },
      incarnationBefore: settings.incarnationBefore,
      allowsHost: (host) => host !== blockedHost,
    });
  }

  /** Returns what the driver reads from the snapshot before it starts the cores. */
  readSnapshot() {
    return {
      previousNodes: this.snapshot.previousNodes(seededRng(1), self),
      hasStayed: this.snapshot.hasStayed(self),
      lastAddresses: [...peers, "x"].map((name) => lastAddressOf(this.file, name)),
    };
  }

  /** Applies a stimulus, and returns all that the driver can observe. Logs and metrics are sorted. */
  step(stimulus: Stimulus) {
    const { serf, swim } = this;
    this.nowMs = monotonicMs(this.nowMs + (stimulus.afterMs ?? 0));
    serf.clock(this.nowMs);
    const result = call(serf, stimulus.serf) ?? call(this.snapshot, stimulus.snapshot);
    const { logs, metrics, datagrams, wakeAtMs, ...streams } = swim.step(this.nowMs, stimulus.swim ?? []);

    const all: SerfEffect[] = [];
    let taken = serf.takeEffects();
    for (; taken.list.length > 0; taken = serf.takeEffects()) all.push(...taken.list);
    this.wakeAtMs = Math.min(swim.wakeAtMs(), taken.wakeAtMs);

    const effects: SerfEffect[] = [];
    const lines = logs.map(({ level, text }) => `${level}: ${text}`);
    const figures = metrics.map((metric) => Object.values(metric).join(" "));
    for (const effect of all) {
      if (effect.kind === "log") lines.push(...this.#logLines(`${effect.level}: ${effect.message}`));
      else if (effect.kind === "count") figures.push(`count ${effect.name}`);
      else if (effect.kind === "sample") figures.push(`sample ${effect.name} ${rounded(effect.value)}`);
      else effects.push(effect);

      if (effect.kind === "snapshotAppend") this.file += effect.text;
      if (effect.kind === "snapshotReplace") this.file = effect.text;
    }

    return {
      result,
      draws: this.#draws.splice(0),
      effects,
      logs: lines.toSorted(),
      metrics: figures.toSorted(),
      ...this.#view(),
      datagrams: datagrams.map((one) => ({
        ...one,
        messages: one.messages.map((bytes) => this.#messages.get(bytes) ?? bytes),
      })),
      ...streams,
      wakeAtMs: { swim: wakeAtMs, serf: taken.wakeAtMs },
    };
  }

  #view() {
    const { serf, swim } = this;
    return {
      nodes: swim.nodes(),
      status: swim.status(),
      members: serf.members(),
      stats: serf.stats(),
      state: serf.state,
      local: [serf.localMember()?.status, serf.member("b")?.status, serf.coordinate() !== undefined],
      nameConflict: serf.nameConflict,
      measured: peers.filter((name) => serf.measurements?.of(name) !== undefined),
      ignored: [...this.snapshot.ignored],
    };
  }

  /** Defers the errors about invalid votes to the vote's end, since they may be logged at either time. */
  #logLines(line: string): readonly string[] {
    if (line.includes("in name conflict resolution")) return [line, ...this.#invalidVotes.splice(0)];
    if (!line.includes("conflict query response")) return [line];
    this.#invalidVotes.push(line);
    return [];
  }

  #recordedRng(seed: number, label: string): Rng {
    const rng = seededRng(seed).fork(label);
    const recorded = <T>(text: string, value: T): T => {
      this.#draws.push(`${label} ${text}`);
      return value;
    };
    return {
      ...rng,
      below: (limit) => recorded(`below(${limit})`, rng.below(limit)),
      chance: (some, all) => recorded(`chance(${some}, ${all})`, rng.chance(some, all)),
    };
  }
}
export type Observation = ReturnType<HistoryNode["step"]>;

const check: NonNullable<ConstructorParameters<typeof Serf>[0]["check"]> = (members, known) => {
  const refused = members.find(({ tags }) => tags["dc"] === "other");
  return refused && `refused ${refused.name}, ${refused.status}, known as ${known(refused.name)?.status}`;
};

function call(target: object, named: readonly unknown[] | undefined): unknown {
  if (named === undefined) return undefined;
  const [name, ...args] = named;
  return Reflect.apply(Reflect.get(target, String(name)) as () => unknown, target, args);
}

/** Coordinates use functions whose last digits may differ between platforms. */
function rounded(value: number): number {
  return Math.round(value * 1_000) / 1_000;
}
