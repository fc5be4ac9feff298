/**
 * The records of `serf/local.snapshot`, one on each line: their parser, their printer and their reducer.
 *
 * Source: the file format of Serf 0.10.1, and its warnings. Our own records start with `#`, so Consul skips them.
 */
import { unreachable } from "../../../lib/assert.ts";
import { lamportMax } from "./lamport-time.ts";

/** The clocks' keys in the file, and their names in warnings. */
const clockNouns = { clock: "clock", "event-clock": "event", "query-clock": "query" } as const;
export type ClockKey = keyof typeof clockNouns;

export type SnapshotRecord =
  | { readonly kind: "alive"; readonly name: string; readonly address: string }
  | { readonly kind: "not-alive"; readonly name: string }
  | { readonly kind: "time"; readonly clock: ClockKey; readonly time: number }
  | { readonly kind: "leave" }
  /** `peer` is `NAME/ADDRESS`. */
  | { readonly kind: "ignore"; readonly peer: string }
  | { readonly kind: "accept-all" };

export interface SnapshotState {
  /** If true, a leave keeps the peers and the times. */
  readonly rejoinAfterLeave: boolean;
  /** Addresses by name. */
  readonly peers: Map<string, string>;
  /** Ignored peers by address. */
  readonly ignored: Map<string, string>;
  /** The latest Lamport time seen on each clock. */
  times: Record<ClockKey, number>;
}

const ignorePrefix = "# ignore: ";
const acceptAllLine = "# accept-all";

export function zeroTimes(): Record<ClockKey, number> {
  return { clock: 0, "event-clock": 0, "query-clock": 0 };
}

/** Splits a file into lines. Drops torn writes: the text after the last newline, and lines with zero bytes. */
export function completeLines(text: string): readonly string[] {
  return text
    .split("\n")
    .slice(0, -1)
    .filter((line) => !line.includes("\0"));
}

/** Returns a line's record, a warning if the line is invalid, or `undefined` if it has no meaning. */
export function parseRecord(line: string): SnapshotRecord | string | undefined {
  if (line === "leave") return { kind: "leave" };
  if (line === acceptAllLine) return { kind: "accept-all" };
  if (line.startsWith(ignorePrefix)) return { kind: "ignore", peer: line.slice(ignorePrefix.length) };
  if (/^(?:$|#|coordinate:)/.test(line)) return undefined;

  const [, key = "", value = ""] = /^([a-z-]+): ?(.*)$/s.exec(line) ?? [];
  if (key === "not-alive") return { kind: key, name: value };
  if (key === "alive") {
    const space = value.lastIndexOf(" ");
    if (space < 0) return `Failed to parse address: ${line}`;
    return { kind: key, name: value.slice(0, space), address: value.slice(space + 1) };
  }
  if (!isClockKey(key)) return `Unrecognized snapshot line: ${line}`;

  if (/^\d{1,16}$/.test(value) && Number(value) <= lamportMax) {
    return { kind: "time", clock: key, time: Number(value) };
  }
  return `Failed to convert ${clockNouns[key]} time: ${value}`;
}

function isClockKey(key: string): key is ClockKey {
  return Object.hasOwn(clockNouns, key);
}

/** Returns a record's line, without the newline. */
export function printRecord(record: SnapshotRecord): string {
  switch (record.kind) {
    case "alive":
      return `alive: ${record.name} ${record.address}`;
    case "not-alive":
      return `not-alive: ${record.name}`;
    case "time":
      return `${record.clock}: ${record.time}`;
    case "leave":
      return "leave";
    case "ignore":
      return ignorePrefix + record.peer;
    case "accept-all":
      return acceptAllLine;
    default:
      return unreachable(record);
  }
}

/** Changes the state by one record, whether it is replayed or written. */
export function applyRecord(state: SnapshotState, record: SnapshotRecord): void {
  switch (record.kind) {
    case "alive":
      state.peers.set(record.name, record.address);
      state.ignored.delete(record.address);
      return;
    case "not-alive":
      state.peers.delete(record.name);
      return;
    case "time":
      state.times[record.clock] = record.time;
      return;
    case "leave":
      if (state.rejoinAfterLeave) return;
      state.peers.clear();
      state.times = zeroTimes();
      return;
    case "ignore": {
      // Without a slash the key is the whole line, which equals no address.
      const line = printRecord(record);
      state.ignored.set(line.slice(line.lastIndexOf("/") + 1), record.peer);
      return;
    }
    case "accept-all":
      return state.ignored.clear();
    default:
      return unreachable(record);
  }
}

/** Returns records whose replay gives this state. */
export function recordsOf({ peers, ignored, times }: SnapshotState): readonly SnapshotRecord[] {
  const clocks = Object.keys(times).filter(isClockKey);
  return [
    ...Array.from(peers, ([name, address]) => ({ kind: "alive", name, address }) as const),
    ...Array.from(ignored.values(), (peer) => ({ kind: "ignore", peer }) as const),
    ...clocks.map((clock) => ({ kind: "time", clock, time: times[clock] }) as const),
  ];
}
