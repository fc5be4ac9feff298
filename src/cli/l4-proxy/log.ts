/** Logger of the built-in proxy, in the agent's log format. */
import type { Clock } from "../../lib/clock.ts";
import { jsonLogTime, logTimeNow, textLogTime } from "../../lib/log-time.ts";

const levels = ["trace", "debug", "info", "warn", "error"] as const;
export type ProxyLevel = (typeof levels)[number];
export type ProxyLog = (
  level: ProxyLevel,
  message: string,
  fields?: Readonly<Record<string, unknown>>,
) => void;

/** Parses a level name case-insensitively; `undefined` if unknown. */
export function parseLogLevel(name: string): ProxyLevel | undefined {
  const wanted = name.toLowerCase();
  return levels.find((level) => level === (wanted === "err" ? "error" : wanted));
}

export function proxyLog(o: {
  readonly clock: Clock;
  readonly least: ProxyLevel;
  readonly isJson: boolean;
  write(line: string): void;
}): ProxyLog {
  return (level, message, fields = {}) => {
    if (levels.indexOf(level) < levels.indexOf(o.least)) return;

    const time = logTimeNow(o.clock);
    if (o.isJson) {
      return o.write(
        JSON.stringify({
          "@level": level,
          "@message": message,
          "@module": "proxy",
          "@timestamp": jsonLogTime(time),
          ...fields,
        }),
      );
    }

    const facts = Object.entries(fields).map(([name, value]) => {
      const text = String(value);
      return `${name}=${/[\s"=]/u.test(text) || text === "" ? JSON.stringify(text) : text}`;
    });
    const label = `[${level.toUpperCase()}]`.padEnd(7);
    o.write(
      `${textLogTime(time)} ${label} proxy: ${message}${facts.length === 0 ? "" : `: ${facts.join(" ")}`}`,
    );
  };
}
