/**
 * Format of conversations recorded with Consul: requests and expected responses.
 *
 * Strings and keys contain variables: `{{name}}`, `{{#name}}` for its numeric value, and `{{@repeat:x:9}}`,
 * `{{@b64:text}}`, `{{@urlenc:text}}`. The agent provides `node`, `nodeid`, `dc`, `version`, `http_host`, `http_port`,
 * `dns_port`, `serf_port` and `server_port`. Each run provides a unique `run`, and `tmp`, the scenario's directory.
 *
 * Expected strings contain patterns: `<<any>>`, `<<str>>` (not empty), `<<int>>`, `<<number>>`, `<<bool>>`, `<<uuid>>`,
 * `<<time>>`, `<<dur>>`, `<<index>>`, `<<opt:text>>`, `<<re:pattern>>` and `<<lit:text>>`. `<<uuid:1>>` and
 * `<<index:1>>` bind to their first match; a higher label requires a higher index. A key whose value is `<<optional>>`
 * may be missing.
 */
import { readFileSync } from "node:fs";
import type { JsonValue } from "../../../src/wire/schema/codec.ts";

export interface Scenario {
  readonly name: string;
  readonly vars?: Variables;
  /** Configuration for a dedicated agent. */
  readonly config?: Readonly<Record<string, unknown>>;
  readonly steps: readonly Step[];
  /** Steps that always run. Their responses are ignored. */
  readonly cleanup?: readonly Step[];
}

export type Variables = Readonly<Record<string, string | number>>;

/**
 * A request (`path`, `dns` or `cli`), or an operation on a running one. Times are in milliseconds.
 *
 * `start` names a request and continues without waiting. `pending` asserts that it does not return `for` this long, and
 * `await` that it returns `within` this time. `stop` ends a command once it has printed `waitFor`.
 */
export interface Step extends Request {
  readonly id?: string;
  readonly sleep?: number;
  readonly start?: string;
  readonly startDelay?: number;
  readonly pending?: string;
  readonly for?: number;
  readonly await?: string;
  readonly within?: number;
  readonly stop?: string;
  readonly signal?: NodeJS.Signals;
  readonly waitFor?: string;
  /** Retries for this long until the response matches. */
  readonly eventually?: number;
  readonly minMs?: number;
  readonly maxMs?: number;
  /** Variable → `body:0.ID`, `header:X-…` or `regex:…`. */
  readonly capture?: Readonly<Record<string, string>>;
  /** Comparisons such as `{{a}} > {{b}}`. */
  readonly assert?: readonly string[];
  readonly expect?: Expectation;
}

export interface Request {
  /** Written to the scenario's directory before the request. */
  readonly files?: Readonly<Record<string, JsonValue>>;
  readonly method?: string;
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly token?: string;
  readonly body?: string;
  readonly json?: JsonValue;
  /** Array of `times` copies of `item`; `{{i}}` is the index. */
  readonly jsonArray?: { readonly times: number; readonly item: JsonValue };
  readonly bodyBase64?: string;
  readonly bodyFile?: string;
  readonly dns?: DnsQuestion;
  /** Arguments of the command line. */
  readonly cli?: readonly string[];
  readonly stdin?: string;
  readonly env?: Readonly<Record<string, string>>;
}

export interface DnsQuestion {
  readonly name: string;
  readonly type: string;
  readonly class?: number;
  readonly tcp?: boolean;
  readonly rd?: boolean;
  readonly edns?: { readonly size?: number; readonly subnet?: string };
}

export interface Expectation {
  /** The exchange fails. */
  readonly error?: string;
  /** Accepted statuses. Headers and body are compared only for the first. */
  readonly status?: number | readonly number[];
  /** `null` means that the header must be absent. */
  readonly headers?: Readonly<Record<string, string | null>>;
  readonly json?: JsonValue;
  readonly text?: string;
  readonly base64?: string;
  readonly bytes?: number;
  readonly empty?: boolean;
  /** Allows extra keys; `true` also allows extra array elements. */
  readonly subset?: boolean | "keys";
  readonly unordered?: boolean;
  readonly rcode?: string;
  /** Compares only the rcode. */
  readonly only?: boolean;
  readonly flags?: string;
  readonly answer?: JsonValue;
  readonly authority?: JsonValue;
  readonly additional?: JsonValue;
  readonly answerCount?: number;
  readonly authorityCount?: number;
  readonly additionalCount?: number;
  readonly types?: readonly string[];
  readonly opt?: { readonly subnet?: string };
  readonly maxBytes?: number;
  readonly exit?: number | string | readonly (number | string)[];
  readonly stdout?: OutputExpectation;
  readonly stderr?: OutputExpectation;
  readonly stdoutJson?: JsonValue;
  /** Text after the program name in the `Usage:` line. */
  readonly usage?: string;
}

type OutputExpectation = string | { readonly contains: readonly string[] };

export function readScenario(file: string): Scenario {
  return JSON.parse(readFileSync(file, "utf8")) as Scenario;
}

/** Counts the steps that can fail. */
export function countSteps({ steps }: Scenario): number {
  return steps.filter(({ path, cli, dns, pending, stop, assert, await: awaited }) =>
    [path, cli, dns, pending, stop, assert, awaited].some((one) => one !== undefined),
  ).length;
}
