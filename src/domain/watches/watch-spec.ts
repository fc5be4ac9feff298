/**
 * Parses a watch definition from command-line or configuration parameters.
 *
 * Source: https://developer.hashicorp.com/consul/docs/dynamic-app-config/watches. The error messages and their
 * precedence are Consul's.
 */
import { DecodeError, ProconsulError } from "../../lib/errors.ts";
import { parseGoDurationMs } from "../../lib/go/duration.ts";

/** The target of a watch. "" means that a parameter is unset. */
export type WatchSpec =
  | { readonly kind: "key"; readonly key: string; readonly stale: boolean }
  | { readonly kind: "keyprefix"; readonly prefix: string; readonly stale: boolean }
  | { readonly kind: "services"; readonly stale: boolean; readonly filter: string }
  | { readonly kind: "nodes"; readonly stale: boolean; readonly filter: string }
  | {
      readonly kind: "service";
      readonly service: string;
      /** Instances must have all of these tags. */
      readonly tags: readonly string[];
      readonly passingOnly: boolean;
      readonly stale: boolean;
      readonly filter: string;
    }
  | {
      readonly kind: "checks";
      /** Checks of this service, or, if "", checks in `state`. */
      readonly service: string;
      readonly state: string;
      readonly stale: boolean;
      readonly filter: string;
    }
  | { readonly kind: "event"; readonly name: string }
  | { readonly kind: "connect_roots" }
  | { readonly kind: "connect_leaf"; readonly service: string }
  | { readonly kind: "agent_service"; readonly serviceId: string };

export interface HttpHandlerConfig {
  readonly url: string;
  readonly method: string;
  readonly timeoutMs: number;
  readonly headers: Readonly<Record<string, readonly string[]>>;
  readonly tlsSkipVerify: boolean;
}

/** Parameters by name, as flags or files give them. */
export type WatchParams = Readonly<Record<string, unknown>>;

/** A watch, ready to run. */
export interface Watch {
  readonly spec: WatchSpec;
  /** "" for the agent's own. */
  readonly datacenter: string;
  /** "" for the agent's default token. */
  readonly token: string;
  readonly httpHandler: HttpHandlerConfig | undefined;
  /** Unparsed parameters that the caller handles. */
  readonly exempt: WatchParams;
}

/** Invalid watch parameters. */
export class WatchSpecError extends ProconsulError {
  readonly code = "watch-spec";
}

/** Parses the value of a parameter. Absent and `null` mean the zero value. */
type Parser<Value> = (value: unknown, name: string) => Value;

/** The parser of each field, and the parameter's name if it differs. The first invalid field is reported. */
type Schema<Shape> = {
  readonly [Field in keyof Shape]: readonly [parse: Parser<Shape[Field]>, name?: string];
};

const commonSchema = { datacenter: [text], token: [text], type: [watchType], handler_type: [text] } as const;

const schemas: { readonly [Spec in WatchSpec as Spec["kind"]]: Schema<Omit<Spec, "kind">> } = {
  agent_service: { serviceId: [text, "service_id"] },
  checks: { stale: [flag], service: [text], state: [text], filter: [text] },
  connect_leaf: { service: [text] },
  connect_roots: {},
  event: { name: [text] },
  key: { stale: [flag], key: [subject] },
  keyprefix: { stale: [flag], prefix: [subject] },
  nodes: { stale: [flag], filter: [text] },
  service: {
    stale: [flag],
    filter: [text],
    service: [subject],
    tags: [list, "tag"],
    passingOnly: [flag, "passingonly"],
  },
  services: { stale: [flag], filter: [text] },
};

const handlerParameter = "http_handler_config";
const handlerSchema: Schema<HttpHandlerConfig> = {
  url: [(value, name) => text(value, name) || fail("Requires 'path' to be set"), "path"],
  method: [(value, name) => text(value, name) || "POST"],
  timeoutMs: [timeoutMs, "timeout"],
  headers: [headers, "header"],
  tlsSkipVerify: [flag, "tls_skip_verify"],
};

/** Throws `WatchSpecError`, also for an unknown parameter that `exempt` does not name. */
export function parseWatch(params: WatchParams, exempt: readonly string[] = []): Watch {
  const { datacenter, token, type, handler_type: handlerType } = parseFields(commonSchema, params);
  const httpHandler = handlerType === "http" ? parseHandler(params[handlerParameter]) : undefined;

  if (!Object.hasOwn(schemas, type)) fail(`Unsupported watch type: ${type}`);
  const schema: Schema<WatchParams> = schemas[type as WatchSpec["kind"]];
  const spec = withCheckState({ kind: type, ...parseFields(schema, params) } as WatchSpec);

  const known = [
    ...Object.keys(commonSchema),
    ...Object.entries(schema).map(([field, [, name]]) => name ?? field),
  ];
  if (httpHandler !== undefined) known.push(handlerParameter);
  const others = Object.entries(params).filter(([name]) => !known.includes(name));
  const invalid = others.map(([name]) => name).filter((name) => !exempt.includes(name));
  if (invalid.length > 0) fail(`Invalid parameters: [${invalid.toSorted().join(" ")}]`);

  const defined = others.filter(([, value]) => value !== undefined);
  return { spec, datacenter, token, httpHandler, exempt: Object.fromEntries(defined) };
}

function parseFields<Shape>(schema: Schema<Shape>, params: WatchParams): Shape {
  const fields = Object.entries(schema as Schema<WatchParams>);
  return Object.fromEntries(
    fields.map(([field, [parse, name = field]]) => [field, parse(params[name], name)]),
  ) as Shape;
}

/** Selects checks either by service or by state. */
function withCheckState(spec: WatchSpec): WatchSpec {
  if (spec.kind !== "checks") return spec;
  if (spec.service === "") return { ...spec, state: spec.state || "any" };
  return spec.state === "" ? spec : fail("Cannot specify service and state");
}

function parseHandler(value: unknown): HttpHandlerConfig {
  if (value === undefined) fail(`Handler type 'http' requires '${handlerParameter}' to be set`);
  return withPrefix(`Failed to parse '${handlerParameter}'`, () => {
    const lowered = mapEntries(value, handlerParameter).map(
      ([name, one]) => [name.toLowerCase(), one] as const,
    );
    return parseFields(handlerSchema, Object.fromEntries(lowered));
  });
}

function text(value: unknown, name: string): string {
  const given = value ?? "";
  return typeof given === "string" ? given : fail(`Expecting ${name} to be a string`);
}

function flag(value: unknown, name: string): boolean {
  const given = value ?? false;
  return typeof given === "boolean" ? given : fail(`Expecting ${name} to be a boolean`);
}

/** Accepts a single string too, since the decoding of files unwraps a list of one. */
function list(value: unknown, name: string): readonly string[] {
  const items = typeof value === "string" ? [value] : (value ?? []);
  if (!Array.isArray(items)) fail(`Expecting ${name} to be a string or []string`);
  return items.map((item: unknown, at) =>
    typeof item === "string" ? item : fail(`Index ${at} of ${name} expected to be string`),
  );
}

/** Accepts a list of one object too, which is how HCL decodes a block. */
function mapEntries(value: unknown, name: string): readonly (readonly [string, unknown])[] {
  const map: unknown = Array.isArray(value) && value.length === 1 ? value[0] : value;
  if (typeof map !== "object" || map === null || Array.isArray(map)) fail(`Expecting ${name} to be a map`);
  return Object.entries(map);
}

function watchType(value: unknown, name: string): string {
  return text(value, name) || fail("Watch type must be specified");
}

function subject(value: unknown, name: string): string {
  return text(value, name) || fail(`Must specify a single ${name} to watch`);
}

function timeoutMs(value: unknown, name: string): number {
  const duration = text(value, name) || "10s";
  return withPrefix("Failed to parse timeout", () => parseGoDurationMs(duration));
}

function headers(value: unknown, name: string): HttpHandlerConfig["headers"] {
  return Object.fromEntries(
    mapEntries(value ?? {}, name).map(([header, values]) => [header, list(values, header)]),
  );
}

function withPrefix<Value>(prefix: string, parse: () => Value): Value {
  try {
    return parse();
  } catch (error) {
    if (error instanceof WatchSpecError || error instanceof DecodeError) fail(`${prefix}: ${error.message}`);
    throw error;
  }
}

function fail(message: string): never {
  throw new WatchSpecError(message);
}
