/** Checks a subscription against the commits of its history, by the change stream's guarantees. */
import { isDeepStrictEqual } from "node:util";
import { unreachable } from "../../../src/lib/assert.ts";
import type { Commit, History, Row, StreamEvent, Subscription } from "./history.ts";

export interface StreamVerdict {
  /** The first violation, which begins with the name of its guarantee. */
  readonly violation: string | undefined;
  readonly counts: Readonly<Record<string, number>>;
}

export function checkStream(
  { prefix, events }: Subscription,
  { commits, fenceIndex }: Pick<History, "commits" | "fenceIndex">,
): StreamVerdict {
  const replay = new Replay(commits.flatMap(rowsOf).filter(({ key }) => key.startsWith(prefix)));
  const { counts } = replay;
  for (const [at, event] of events.entries()) {
    const violation = replay.apply(event);
    if (violation !== undefined) return { violation: `${violation} (event ${at})`, counts };
  }
  const stalled = `completeness: the stream stalled at ${replay.appliedIndex}, before ${fenceIndex}`;
  return { violation: replay.appliedIndex < fenceIndex ? stalled : undefined, counts };
}

function rowsOf({ index, changes }: Commit): readonly Row[] {
  return Object.entries(changes).map(([key, value]) => ({ key, value, index }));
}

function describeDifference(received: readonly Row[], expected: readonly Row[]): string | undefined {
  const render = (rows: readonly Row[]): readonly string[] =>
    rows.map(({ key, value, index }) => `${key}=${value}@${index}`).toSorted();
  if (isDeepStrictEqual(render(received), render(expected))) return undefined;
  return `received [${render(received).join(" ")}], expected [${render(expected).join(" ")}]`;
}

/** Methods return a violation, or `undefined`. */
class Replay {
  readonly counts: Record<string, number> = { "streamed writes": 0, snapshots: 0, resets: 0, resumptions: 0 };
  /** Index of the subscriber's last complete state. A reset at a lagging server may lower it. */
  appliedIndex = 0;
  #agent = 0;
  /** All changes of the topic, in log order. */
  readonly #changes: readonly Row[];
  /** 0 while the subscriber needs a snapshot. */
  #position = 0;
  /** Rows of the unfinished write or snapshot. */
  #pending: Row[] = [];
  #isInSnapshot = false;
  /** True until a resumed connection delivers its first write or a reset. */
  #isResuming = false;

  constructor(changes: readonly Row[]) {
    this.#changes = changes;
  }

  apply(event: StreamEvent): string | undefined {
    const violation = this.#check(event);
    this.#position = event.id ?? this.#position;
    if (this.#position > 0) this.appliedIndex = this.#position;
    return violation;
  }

  #count(...names: readonly string[]): void {
    for (const name of names) this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  #check(event: StreamEvent): string | undefined {
    switch (event.kind) {
      case "connect":
        this.#agent = event.agent;
        this.#pending = [];
        this.#isInSnapshot = false;
        this.#isResuming = this.#position > 0;
        return undefined;
      case "snapshot-begin":
        if (!event.isReset && (this.appliedIndex > 0 || this.#isInSnapshot))
          return "resumption: a further snapshot is not marked as a reset";
        if (event.isReset) this.#count("resets");
        this.#pending = [];
        this.#isInSnapshot = true;
        this.#isResuming = false;
        return this.#checkProgress(event.id);
      case "snapshot-row":
        this.#pending.push(event.row);
        return this.#isInSnapshot ? this.#checkProgress(event.id) : "snapshot: a row precedes its beginning";
      case "snapshot-end":
        return this.#endSnapshot(event.index, event.id);
      case "change":
        return this.#change(event.row, event.id);
      case "heartbeat":
      case "error":
        return this.#checkProgress(event.id);
      default:
        return unreachable(event);
    }
  }

  #endSnapshot(index: number, id: number | undefined): string | undefined {
    if (!this.#isInSnapshot || id !== index) return `snapshot: ${index} lacks its beginning or its ID`;
    this.#isInSnapshot = false;
    this.#count("snapshots");
    if (index < this.appliedIndex) this.#count("resets to an earlier index");
    const latest = new Map(this.#changes.filter((row) => row.index <= index).map((row) => [row.key, row]));
    const expected = [...latest.values()].filter(({ value }) => value !== "");
    const difference = describeDifference(this.#pending.splice(0), expected);
    return difference && `snapshot: at ${index}, ${difference}`;
  }

  #change(row: Row, id: number | undefined): string | undefined {
    const { index } = row;
    const unfinished = this.#pending[0]?.index ?? index;
    if (!this.#isInSnapshot && unfinished !== index) return `atomicity: ${index} interrupts ${unfinished}`;
    const gap = this.#checkGap(index - 1, `write ${index}`);
    this.#pending.push(row);
    if (gap !== undefined || id === undefined) return gap;
    if (id !== index) return `atomicity: write ${index} has the ID ${id}`;
    this.#count("streamed writes", `streamed writes at agent ${this.#agent}`);
    if (this.#isResuming) this.#count("resumptions", `resumptions at agent ${this.#agent}`);
    this.#isResuming = false;
    const expected = this.#changes.filter((one) => one.index === index);
    const difference = describeDifference(this.#pending.splice(0), expected);
    return difference && `atomicity: ${difference}`;
  }

  /** An ID promises that all changes up to it were delivered. The ID 0 only forces a reset. */
  #checkProgress(id: number | undefined): string | undefined {
    return id === undefined || id === 0 ? undefined : this.#checkGap(id, `ID ${id}`);
  }

  /** Checks that the subscriber can advance to `through` without receiving a change. */
  #checkGap(through: number, subject: string): string | undefined {
    const position = this.#position;
    if (position === 0 || this.#isInSnapshot) return `snapshot: ${subject} precedes its end`;
    if (through < position)
      return `${this.#isResuming ? "resumption" : "order"}: ${subject} follows ${position}`;
    const missed = this.#changes.find(({ index }) => index > position && index <= through);
    return missed && `${this.#isResuming ? "resumption" : "completeness"}: ${subject} skips ${missed.index}`;
  }
}
