/** The first line of the output of a damped check. The agent writes it, and the web UI reads it. */

export interface HoldNotice {
  /** The status that the check is held at. */
  readonly status: string;
  readonly penalty: number;
  /** End of the hold without another change, in Unix milliseconds. */
  readonly untilMs: number;
  /** End of the hold in any case. */
  readonly latestMs: number;
}

const form = /^Flapping: held at (\w+) until (\S+), at the latest (\S+) \(penalty (\d+)\)\n?/u;

const timeText = (ms: number): string =>
  // oxlint-disable-next-line no-restricted-globals -- formats the given time and reads no clock.
  new Date(Math.ceil(ms / 1000) * 1000).toISOString().replace(".000", "");

export function withHoldNotice({ status, penalty, untilMs, latestMs }: HoldNotice, output: string): string {
  const end = `until ${timeText(untilMs)}, at the latest ${timeText(latestMs)}`;
  return `Flapping: held at ${status} ${end} (penalty ${Math.round(penalty)})${output === "" ? "" : `\n${output}`}`;
}

/** Splits an output into its note, if it has one, and the check's own output. */
export function splitHoldNotice(output: string): {
  readonly notice: HoldNotice | undefined;
  readonly rest: string;
} {
  const [matched = "", status = "", until = "", latest = "", penalty = ""] = form.exec(output) ?? [];
  // oxlint-disable-next-line no-restricted-globals -- parses timestamps and reads no clock.
  const [untilMs, latestMs] = [Date.parse(until), Date.parse(latest)];
  const notice = { status, penalty: Number(penalty), untilMs, latestMs };
  const isNotice = !Number.isNaN(untilMs + latestMs);
  return isNotice ? { notice, rest: output.slice(matched.length) } : { notice: undefined, rest: output };
}
