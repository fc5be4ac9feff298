/** Warns of settings that an auto-join provider ignores. */
import { secretBefore, type JoinQuery } from "../../config/join-query.ts";
import { knownSettings } from "../../domain/auto-join.ts";
import type { Log } from "../../lib/log.ts";

/** Omits the value of an unknown key, which may be a secret. */
export function warnOfUnknownSettings(provider: string, settings: JoinQuery, log: Log): void {
  const rows = `provider ${knownSettings[provider]}`.split(" ").map((row) => row.split(/[=|]/u));
  let last = "";
  for (const [key, value] of settings) {
    const values = rows.find(([name]) => name === key)?.slice(1);
    const after = secretBefore(key, last);
    last = after ?? key;
    if (after !== undefined) log.warn("unknown auto-join key: ignoring it", { provider, after });
    else if (values === undefined) log.warn("unknown auto-join key: ignoring it", { provider, key });
    else if (values.length > 0 && value !== "" && !values.includes(value)) {
      log.warn(`unknown ${key}: taking ${values[0]}`, { [key]: value, known: values.join(" ") });
    }
  }
}
