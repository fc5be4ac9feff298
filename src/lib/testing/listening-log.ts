import type { Log, LogFields, LogLevel } from "../log.ts";

/** Returns a log that passes every record, also of its named logs, to `listener`. */
export function listeningLog(listener: (level: LogLevel, message: string, fields?: LogFields) => void): Log {
  const at = (level: LogLevel) => (message: string, fields?: LogFields) => listener(level, message, fields);
  const log: Log = {
    trace: at("trace"),
    debug: at("debug"),
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
    wants: () => true,
    named: () => log,
  };
  return log;
}
