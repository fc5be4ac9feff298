/**
 * Row type of the key tables (`keys-*.ts`). File validation, defaults, flags and their help, reloading,
 * `/v1/agent/self` and the reference page all derive from these tables.
 */

/**
 * The JSON form of a key. `duration` is a string with a Go duration, `map` an object of strings, `object`
 * any object, `objects` a list of any objects; `service`, `services`, `check` and `checks` are definitions.
 */
export type KeyType =
  | "string"
  | "duration"
  | "bool"
  | "int"
  | "uint"
  | "float"
  | "strings"
  | "map"
  | "object"
  | "objects"
  | "service"
  | "services"
  | "check"
  | "checks";

/**
 * When a change takes effect: on `reload`, on `restart`, or never (`internal`: the key is accepted, as in Consul, but
 * the agent sets the value itself).
 */
export type KeyReload = "reload" | "restart" | "internal";

/** A key that decides only until the log or the agent has stored a value. See `stored-keys.ts`. */
export interface StoredKey {
  readonly store: "autopilot" | "ca" | "entries" | "keyring" | "node-id" | "tokens";
  /** Applies while nothing is stored. */
  readonly reload: "reload" | "restart";
  /** Changes the stored value: an imperative clause, with commands in backticks. */
  readonly remedy: string;
}

/** No default: the key is absent unless configured. */
export const unset = undefined;

/** The default of a key, in the JSON form that a file would use. */
export type KeyDefault =
  | typeof unset
  | string
  | number
  | boolean
  | readonly []
  | Readonly<Record<string, never>>;

/**
 * One key: path, JSON type, default, reload behavior, name in the `DebugConfig` of `/v1/agent/self` ("" if none), help
 * text and optional flag. In a path, `[]` is any list element and `<name>` any object key.
 */
export type KeyRow = readonly [
  path: string,
  type: KeyType,
  defaultValue: KeyDefault,
  reload: KeyReload | StoredKey,
  debugName: string,
  help: string,
  flag?: string,
];
