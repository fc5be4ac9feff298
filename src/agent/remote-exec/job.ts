/** Parses remote exec events and job specifications. */
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { DecodeError } from "../../lib/errors.ts";
import { stringMember } from "../../lib/text/json-path.ts";
import { parseFirstJson } from "../../wire/schema/parse-json.ts";

/** A shell command line, an executable with arguments, or a script. */
export type RemoteProgram =
  | { readonly kind: "shell"; readonly line: string }
  | { readonly kind: "program"; readonly argv: readonly string[] }
  | { readonly kind: "script"; readonly bytes: Uint8Array };

/** Location of the job in the KV store. */
export interface RemoteJobLocation {
  readonly prefix: string;
  readonly session: string;
}

export interface RemoteJob {
  readonly program: RemoteProgram;
  /** Heartbeat interval. The client gives up after about twice this time without output. */
  readonly heartbeatMs: number;
}

type Members = Readonly<Record<string, unknown>>;

const defaultHeartbeatMs = 2_000;
const heartbeatMinMs = 100;
const decoder = new TextDecoder();

function members(bytes: Uint8Array): Members | undefined {
  try {
    const value = parseFirstJson(decoder.decode(bytes));
    return typeof value === "object" && value !== null && !Array.isArray(value)
      ? (value as Members)
      : undefined;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/** Parses an event payload. Returns `undefined` if it names no job. */
export function parseJobLocation(payload: Uint8Array | null): RemoteJobLocation | undefined {
  const found = members(payload ?? new Uint8Array(0));
  if (found === undefined) return undefined;
  const order = { prefix: stringMember(found, "Prefix"), session: stringMember(found, "Session") };
  return order.session === "" ? undefined : order;
}

/** Parses a job specification. Returns `undefined` if it is invalid. */
export function readJob(value: Uint8Array): RemoteJob | undefined {
  const found = members(value);
  const program = found === undefined ? undefined : parseProgram(found);
  if (found === undefined || program === undefined) return undefined;
  const waitMs = Number(found["Wait"] ?? 0) / 1e6;
  const lifeSignMs = waitMs > 0 ? Math.max(waitMs, heartbeatMinMs) : defaultHeartbeatMs;
  return { program, heartbeatMs: lifeSignMs };
}

function parseProgram(found: Members): RemoteProgram | undefined {
  const script = stringMember(found, "Script");
  try {
    if (script !== "") return { kind: "script", bytes: fromBase64(script) };
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
  const args: unknown = found["Args"];
  if (Array.isArray(args) && args.length > 0) return { kind: "program", argv: args.map(String) };
  const line = stringMember(found, "Command");
  return line === "" ? undefined : { kind: "shell", line };
}
