/** The heaviest callers and the slow requests. */
import * as wireLoad from "../../wire/load/structs.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { read } from "../http/indexed-read.ts";
import { apiRoute } from "../http/route.ts";
import { readerOf } from "../json/derive.ts";
import type { Read } from "../json/reader.ts";

const toReport = readerOf(wireLoad.LoadReport);
export type LoadReport = Read<typeof toReport>;
export type CallerLoad = LoadReport["Callers"][number];
export type SlowRequest = LoadReport["Slow"][number];

export const groupings = ["operation", "node", "token"] as const;
export type Grouping = (typeof groupings)[number];

export interface LoadSelector {
  /** Selects the agent's own HTTP and DNS clients instead of the callers of all servers. */
  readonly isLocal: boolean;
  readonly by: readonly Grouping[];
  /** Maximum length of each list. */
  readonly limit: number;
}

/** Needs no leader. A server that does not answer has an `Error` in `Agents`. */
export function readLoad(
  client: HttpClient,
  { isLocal, by, limit }: LoadSelector,
  options: ReadOptions = {},
): Promise<Reading<LoadReport>> {
  const route = isLocal ? apiRoute("GET /v1/agent/load") : apiRoute("GET /v1/operator/load");
  const query = { by: by.join(","), top: String(limit) };
  return read(client, { ...route, query }, { ...options, to: toReport });
}

/** Returns the phases that took a twentieth of the time or more, longest first, named as in `Phase`. */
export function mainPhases({
  Phases,
  DurationMs,
}: SlowRequest): readonly (readonly [name: string, ms: number])[] {
  return Object.entries<number>(Phases)
    .filter(([, ms]) => ms > 0 && ms * 20 >= DurationMs)
    .toSorted(([, one], [, other]) => other - one)
    .map(([field, ms]) => [field.replace(/Ms$/u, "").toLowerCase(), ms] as const);
}

/** Returns the key or service, with its namespace; "" if there is none or the token may not read it. */
export function subjectOf({ Key, Service, Namespace }: SlowRequest): string {
  const name = Key || Service;
  return name === "" || Namespace === "" || Namespace === "default" ? name : `${name} (${Namespace})`;
}

/** Reports whether the row sums up the callers that are not listed. */
export function isRemainder({ Address }: Pick<CallerLoad, "Address">): boolean {
  return Address === "(other)";
}
