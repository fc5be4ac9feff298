/** Rejects a runtime's own timer unless its delay is a short constant: beyond 2^31 - 1 ms, it would fire at once. */
import { Visitor, type Argument, type ParseResult, type Span } from "oxc-parser";
import { timerMsMax } from "../../src/lib/async/timer.ts";
import { lineOf } from "./imports.ts";
import { isTestFile } from "./source-files.ts";

/** Computed delays that cannot exceed the limit, by file. */
const boundedDelays: Readonly<Record<string, readonly string[]>> = {
  "src/runtime/http/connections.ts": ["sweep.sweepMs"],
  "src/runtime/http/threads/pool.ts": ["loadWindowMs"],
  "src/runtime/logging/syslog-socket.ts": ["this.#retryMs"],
  "src/runtime/net/udp-server.ts": ["scanIntervalMs * Math.max(1, all.length / 100)"],
  "src/runtime/process/process-tree.ts": ["delayMs"],
  "src/runtime/raft-store/end-marker.ts": ["this.#restMs"],
  "src/runtime/windows/job-tree.ts": ["pollMs.gone", "pollMs.release"],
  // Nothing disposes of this signal, and only the runtime's own timer is collected with it.
  "src/sdk/exchange.ts": ["Math.min(timerMsMax, this.timeoutMs(options))"],
  // No duration of a user reaches this clock, and `Timer` would add to every page's first load.
  "src/ui/data/web-clock.ts": ["delayMs"],
  "src/ui/pages/overview/changes.tsx": ["absenceMinMs / 4"],
  "src/ui/parts/notices.ts": ["notice.act === undefined ? shownMs : undoMs"],
};

const timerWord = /setTimeout|setInterval|AbortSignal\.timeout|Bun\.sleep/u;
const delaySecond = /^(?:(?:globalThis|window|self)\.)?set(?:Timeout|Interval)$/u;
const delayFirst = /^AbortSignal\.timeout$|^Bun\.sleep$|\.setTimeout$/u;

export function rawTimerProblems(
  path: string,
  { program, module }: ParseResult,
  text: string,
): readonly string[] {
  if (!path.startsWith("src/") || isTestFile(path) || !timerWord.test(text)) return [];
  if (path === "src/lib/async/timer.ts") return [];

  const textOf = ({ start, end }: Span): string => text.slice(start, end);
  const sleeps = module.staticImports
    .filter(({ moduleRequest }) => moduleRequest.value === "node:timers/promises")
    .flatMap(({ entries }) => entries.map(({ localName }) => localName.value));
  const delays: (Argument | undefined)[] = [];
  new Visitor({
    CallExpression: ({ callee, arguments: [first, second] }) => {
      const name = textOf(callee);
      if (sleeps.includes(name)) delays.push(first);
      else if (delaySecond.test(name)) delays.push(second);
      else if (delayFirst.test(name)) delays.push(first);
    },
  }).visit(program);

  const constants = new Map(
    Array.from(text.matchAll(/^(?:export )?const (\w+) = ([\d_]+);/gmu), ([, name, value]) => [name, value]),
  );
  const isBounded = (delay: string): boolean =>
    Number((constants.get(delay) ?? delay).replaceAll("_", "")) <= timerMsMax ||
    boundedDelays[path]?.includes(delay) === true;

  return delays
    .filter((delay) => delay !== undefined)
    .filter((delay) => !isBounded(textOf(delay)))
    .map(
      (delay) =>
        `${path}:${lineOf(text, delay.start)}: raw timer of ${textOf(delay)}: use a clock or startTimer`,
    );
}
