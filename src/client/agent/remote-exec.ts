/**
 * Remote exec: runs a command on Consul agents that have it enabled.
 *
 * The protocol uses KV keys under a session: the job, and per node `NODE/ack`, `NODE/out/HEX` (empty for a
 * heartbeat) and `NODE/exit`. A user event notifies the nodes. Source: observed behaviour of Consul.
 */
import type { BaseClock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { pause } from "../../lib/async/pause.ts";
import { eventFire } from "./event.ts";
import type { HttpClient } from "../http/http-client.ts";
import { kvDelete, kvGet, kvPut, kvReadKeys } from "../kv/kv.ts";
import { RenewedSession, type NewSession } from "../sessions/session.ts";
import { joinKey } from "../locks/shared-lock.ts";

/** A shell line, an argv, or a script. */
export type RemoteCommand =
  | { readonly kind: "shell"; readonly line: string }
  | { readonly kind: "program"; readonly argv: readonly string[] }
  | { readonly kind: "script"; readonly bytes: Uint8Array };

/** A command and its target nodes. Filters are regular expressions; "" matches everything. */
export interface RemoteJob {
  readonly command: RemoteCommand;
  readonly nodeFilter: string;
  readonly serviceFilter: string;
  readonly tagFilter: string;
  /** Prefix of the keys. */
  readonly prefix: string;
  /** Idle timeout that ends the job; doubled while a node is still running it. */
  readonly quietMs: number;
  /** Delay between storing the job and firing the event. */
  readonly replicationMs: number;
  /** Node in a remote datacenter to bind the session to; the agent's own node if absent. */
  readonly sessionNode: string | undefined;
}

/** Progress of the request, or a message from a node. */
export type RemoteExecEvent =
  | { readonly kind: "session" | "stored" | "fired"; readonly id: string }
  | { readonly kind: "acknowledged" | "alive"; readonly node: string }
  | { readonly kind: "output"; readonly node: string; readonly bytes: Uint8Array }
  | { readonly kind: "exit"; readonly node: string; readonly code: number };

/** A step of the request that failed; the message says which. */
export class RemoteExecError extends ProconsulError {
  readonly code = "client-remote-exec";
}

export interface RemoteExecDeps {
  readonly client: HttpClient;
  readonly clock: BaseClock;
  /** Aborting cancels the job and ends the event stream. */
  readonly stop: AbortSignal;
}

/** Runs a job and yields its events until the idle timeout. Rejects with `RemoteExecError`. */
export async function* remoteExec(deps: RemoteExecDeps, job: RemoteJob): AsyncGenerator<RemoteExecEvent> {
  const { client, clock, stop } = deps;
  const wanted: NewSession = {
    name: "Remote Exec",
    ttl: "15s",
    behavior: "delete",
    ...(job.sessionNode === undefined ? {} : { node: job.sessionNode }),
  };
  const session = await step("create session", RenewedSession.open({ client, clock }, wanted));
  const folder = joinKey(job.prefix, session.id);

  try {
    yield { kind: "session", id: session.id };
    await step("create job file", store(client, { folder, session: session.id, job }));
    yield { kind: "stored", id: session.id };
    await pause(clock, job.replicationMs, stop);
    if (stop.aborted) return;

    const { nodeFilter, serviceFilter, tagFilter } = job;
    const payload = encoded({ Prefix: job.prefix, Session: session.id });
    const event = { name: "_rexec", payload, nodeFilter, serviceFilter, tagFilter };
    yield { kind: "fired", id: await step("fire event", eventFire(client, event)) };
    yield* follow(deps, folder, job.quietMs);
  } finally {
    // End the session first, so no node can write after the keys are deleted.
    await session.end();
    await step("delete the job's keys", kvDelete(client, { kind: "tree", prefix: `${folder}/` }));
  }
}

async function store(
  client: HttpClient,
  { folder, session, job }: { readonly folder: string; readonly session: string; readonly job: RemoteJob },
): Promise<void> {
  const key = `${folder}/job`;
  const value = encoded({ ...commandFields(job.command), Wait: Math.round(job.quietMs * 1e6) });
  const done = await kvPut(client, { key, value, flags: 0n, condition: { kind: "acquire", session } });
  if (!done) throw new RemoteExecError(`failed to acquire key ${key}`);
}

function commandFields(command: RemoteCommand): object {
  switch (command.kind) {
    case "shell":
      return { Command: command.line };
    case "program":
      return { Args: command.argv };
    case "script":
      return { Script: command.bytes.toBase64() };
  }
}

async function* follow(
  { client, clock, stop }: RemoteExecDeps,
  folder: string,
  quietMs: number,
): AsyncGenerator<RemoteExecEvent> {
  const seen = new Set([`${folder}/job`]);
  const working = new Set<string>();
  let index = "0";
  let lastEventMs = clock.monotonicMs();

  while (!stop.aborted) {
    const limitMs = working.size > 0 ? quietMs * 2 : quietMs;
    const restMs = lastEventMs + limitMs - clock.monotonicMs();
    if (restMs <= 0) return;

    const reading = await step(
      "read results",
      unlessStopped(kvReadKeys(client, `${folder}/`, { index, waitMs: restMs, signal: stop }), stop),
    );
    if (reading === undefined) return;
    index = reading.index;

    for (const key of exitsLast(reading.found)) {
      if (seen.has(key)) continue;
      seen.add(key);
      const execEvent = await readEvent(client, folder, key);
      if (execEvent === undefined) continue;
      if (execEvent.kind === "acknowledged") working.add(execEvent.node);
      if (execEvent.kind === "exit") working.delete(execEvent.node);
      lastEventMs = clock.monotonicMs();
      yield execEvent;
    }
  }
}

/** Orders exit keys last, so output is reported before exit codes. */
function exitsLast(keys: readonly string[]): readonly string[] {
  const isExit = (key: string): boolean => key.endsWith("/exit");
  return [...keys.filter((key) => !isExit(key)), ...keys.filter(isExit)];
}

/** Awaits `work`; `undefined` if it failed because `stop` aborted. */
async function unlessStopped<Value>(work: Promise<Value>, stop: AbortSignal): Promise<Value | undefined> {
  try {
    return await work;
  } catch (error) {
    if (stop.aborted) return undefined;
    throw error;
  }
}

/** Decodes a result key; `undefined` for an unknown key. */
async function readEvent(
  client: HttpClient,
  folder: string,
  key: string,
): Promise<RemoteExecEvent | undefined> {
  const [, node = "", what = ""] =
    /^(.+)\/(ack|exit|out\/[0-9a-f]+)$/u.exec(key.slice(folder.length + 1)) ?? [];
  if (what === "") return undefined;
  if (what === "ack") return { kind: "acknowledged", node };
  const pair = await step(`read key '${key}'`, kvGet(client, key));
  const bytes = pair?.Value ?? new Uint8Array(0);
  if (what === "exit") return { kind: "exit", node, code: Number(new TextDecoder().decode(bytes)) };
  return bytes.length === 0 ? { kind: "alive", node } : { kind: "output", node, bytes };
}

function encoded(value: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

/** Awaits `work`. Errors name the step, in Consul's wording. */
async function step<Value>(what: string, work: Promise<Value>): Promise<Value> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    throw new RemoteExecError(`Failed to ${what}: ${error.message}`, { cause: error });
  }
}
