/**
 * Distributes log records to sinks, and renders them in Consul's format:
 *
 *     2026-01-31T12:00:00.000Z [INFO]  agent.server: something happened: key=value
 */
import type { Clock } from "../../lib/clock.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { jsonLogTime, logTimeNow, textLogTime, type LogTime } from "../../lib/log-time.ts";
import type { Log, LogFields, LogLevel } from "../../lib/log.ts";
import { withoutUrlSecrets } from "../../lib/text/secret-text.ts";
import { unexpectedErrorLogger } from "../../lib/errors/unexpected.ts";
import { stringifyLine } from "../../lib/text/characters.ts";

const rank: Readonly<Record<LogLevel, number>> = { trace: 0, debug: 1, info: 2, warn: 3, error: 4 };
const label: Readonly<Record<LogLevel, string>> = {
  trace: "[TRACE]",
  debug: "[DEBUG]",
  info: "[INFO] ",
  warn: "[WARN] ",
  error: "[ERROR]",
};

/** One record, before it is rendered. */
export interface LogRecord extends LogTime {
  readonly level: LogLevel;
  readonly component: string;
  readonly message: string;
  readonly fields: LogFields;
}
type Sink = (record: LogRecord) => void;

/** Creates an agent's loggers and fans their records out to subscribers by level. */
export class LogHub {
  readonly #clock: Clock;
  readonly #sinks = new Map<Sink, number>();
  #lowest = Number.POSITIVE_INFINITY;
  #isReporting = false;
  readonly #logUnexpected: (error: unknown) => void;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#logUnexpected = unexpectedErrorLogger(this.logger("agent"), { sink: "log" });
  }

  /** Logs the unexpected error of a sink. A sink that fails on that record too only loses it. */
  readonly sinkFailed = (error: unknown): void => {
    if (this.#isReporting) return;
    this.#isReporting = true;
    this.#logUnexpected(error);
    this.#isReporting = false;
  };

  /** Sends records of `level` and above to `sink` until disposed. A throw of `sink` reaches no logger's caller. */
  subscribe(level: LogLevel, sink: Sink): Disposable {
    this.#sinks.set(sink, rank[level]);
    this.#relevel();
    return {
      [Symbol.dispose]: () => {
        this.#sinks.delete(sink);
        this.#relevel();
      },
    };
  }

  logger(component: string): Log {
    const at =
      (level: LogLevel) =>
      (message: string, fields: LogFields = {}): void => {
        if (rank[level] < this.#lowest) return;
        const { wallMs, utcOffsetMinutes } = logTimeNow(this.#clock);
        this.#emit({ wallMs, utcOffsetMinutes, level, component, message, fields });
      };
    return {
      trace: at("trace"),
      debug: at("debug"),
      info: at("info"),
      warn: at("warn"),
      error: at("error"),
      wants: (level) => rank[level] >= this.#lowest,
      named: (name) => this.logger(component === "" ? name : `${component}.${name}`),
    };
  }

  #emit(record: LogRecord): void {
    const level = rank[record.level];
    for (const [sink, wanted] of this.#sinks) {
      try {
        if (level >= wanted) sink(record);
      } catch (error) {
        this.sinkFailed(error);
      }
    }
  }

  #relevel(): void {
    this.#lowest = Math.min(Number.POSITIVE_INFINITY, ...this.#sinks.values());
  }
}

/** Renders a text line, without a newline. */
export function renderText(record: LogRecord): string {
  const { level, component, message, fields } = record;
  let text = `${textLogTime(record)} ${label[level]} ${component}: ${message}`;
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  if (given.length > 0) text += ":";
  for (const [key, value] of given) {
    text += ` ${key}=${shownValue(withoutUrlSecrets(String(value)))}`;
  }
  return text;
}

/** Quotes the value only if needed, so that it can be grepped. The result is always one line. */
function shownValue(value: string): string {
  if (/^[\x2d-\x7e]*$/u.test(value)) return value;
  const escaped = value.replaceAll(/["\p{C}\p{Z}]/gu, (one) =>
    one === " " ? one : quoteGo(one).slice(1, -1),
  );
  return `"${escaped}"`;
}

/** Renders a JSON line, without a newline. */
export function renderJsonLine({ level, component, message, fields, ...time }: LogRecord): string {
  return stringifyLine(
    {
      "@level": level,
      "@message": message,
      "@module": component,
      "@timestamp": jsonLogTime(time),
      ...fields,
    },
    (_, value: unknown) => (typeof value === "string" ? withoutUrlSecrets(value) : value),
  );
}
