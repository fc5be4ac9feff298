/** Types and text builders for the requests of the sweep. */
import type { RouteName } from "../../src/wire/api/table.ts";

/**
 * A method with a target below `/v1/`, and a body, which is sent as JSON unless it is text. `<name>` in either
 * stands for a value of `base.ts`, and `<id>` for the ID in the last reply that had one.
 */
export type Step = readonly [line: string, body?: unknown];

/** Requests around a write. */
export interface Context {
  /** Creates what the write needs. */
  readonly before?: readonly Step[];
  /** Targets that read or use what was written. */
  readonly reads?: readonly string[];
  readonly removal?: Step;
}

/** A valid write, whose `path`, `query` and `body` are stretched field by field. */
export interface Sample extends Context {
  readonly route: RouteName;
  /** Tells the samples of one route apart. */
  readonly name?: string;
  readonly path?: Readonly<Record<string, string>>;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  /** Fields of the body that stay as they are. Each address that an agent dials belongs here. */
  readonly fixed?: object;
}

/** One case of the sweep. It is tried at falling sizes, until all its requests are accepted. */
export interface Row extends Context {
  readonly title: string;
  readonly steps: (bytes: number) => readonly Step[];
  /** No size needs to be accepted. */
  readonly mayBeInvalid?: boolean;
  /** The server also restarts with what was stored, which takes seconds. */
  readonly restarts?: boolean;
}

export const times = <Item>(count: number, item: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => item(at));

/** Returns short, distinct names. */
export const names = (count: number, prefix = "x"): string[] =>
  times(count, (at) => prefix + at.toString(36));

/** Repeats `unit` until it takes so many bytes in JSON. */
export const fill = (unit: string, bytes: number): string =>
  unit.repeat(bytes / (Buffer.byteLength(JSON.stringify(unit)) - 2));

export const nest = ([open, middle, close]: readonly [string, string, string], depth: number): string =>
  open.repeat(depth) + middle + close.repeat(depth);

export const entry = (Kind: string, Name: string, fields: object = {}): Step => [
  "PUT config",
  { Kind, Name, ...fields },
];

export const Meta = { m: "v" };
