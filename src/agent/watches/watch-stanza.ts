/** Parses the `watches` stanzas of the configuration. Messages match Consul's. */
import { ProconsulError } from "../../lib/errors.ts";
import {
  parseWatch,
  WatchSpecError,
  type HttpHandlerConfig,
  type Watch,
  type WatchParams,
} from "../../domain/watches/watch-spec.ts";

/** The handler to invoke on a change. */
export type WatchHandler =
  /** Program and arguments, without a shell. */
  | { readonly kind: "args"; readonly argv: readonly string[] }
  /** A shell command line. Deprecated. */
  | { readonly kind: "script"; readonly line: string }
  | { readonly kind: "http"; readonly config: HttpHandlerConfig };

export interface AgentWatch {
  readonly watch: Watch;
  readonly handler: WatchHandler;
}

/** Throws `WatchSpecError` for the first invalid stanza. */
export function readAgentWatches(stanzas: readonly WatchParams[]): readonly AgentWatch[] {
  return stanzas.map(readAgentWatch);
}

function readAgentWatch(stanza: WatchParams): AgentWatch {
  const { handler_type: handlerType = "script", type } = stanza;
  if (handlerType !== "http" && handlerType !== "script") {
    throw new WatchSpecError(`Handler type '${String(handlerType)}' not recognized`);
  }
  // A leaf certificate includes its private key, which must not reach a handler by accident.
  if (typeof type === "string" && type.startsWith("connect_")) {
    throw new WatchSpecError(`Watch type ${type} is not allowed in agent config`);
  }
  const watch = parse(stanza, handlerType);
  return { watch, handler: readHandler(watch) };
}

function parse(stanza: WatchParams, handlerType: string): Watch {
  try {
    return parseWatch({ ...stanza, handler_type: handlerType }, ["handler", "args"]);
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    // Omits the parameters, which may include a token.
    throw new WatchSpecError(`Failed to parse watch: ${error.message}`);
  }
}

function readHandler({ httpHandler, exempt }: Watch): WatchHandler {
  const { handler: line, args } = exempt;
  if (line !== undefined && typeof line !== "string") {
    throw new WatchSpecError("Watch handler must be a string");
  }
  const argv = args === undefined ? undefined : readArgs(args);
  const given = [line, argv, httpHandler].filter((one) => one !== undefined);
  if (given.length > 1) throw new WatchSpecError("Only one watch handler allowed");
  if (httpHandler !== undefined) return { kind: "http", config: httpHandler };
  if (argv !== undefined) return { kind: "args", argv };
  if (line !== undefined) return { kind: "script", line };
  throw new WatchSpecError("Must define a watch handler");
}

function readArgs(args: unknown): readonly string[] {
  const list: unknown = typeof args === "string" ? [args] : args;
  if (!Array.isArray(list) || !list.every((item): item is string => typeof item === "string")) {
    throw new WatchSpecError("Watch args must be a list of strings");
  }
  return list;
}
