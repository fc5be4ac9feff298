/**
 * Remote exec: if enabled, runs commands for callers that may write keys and fire events.
 *
 *     PREFIX/SESSION/job             job specification, written by the client and announced by an event
 *     PREFIX/SESSION/NODE/ack        this node has read it
 *     PREFIX/SESSION/NODE/out/00000  output chunk; an empty one is a heartbeat
 *     PREFIX/SESSION/NODE/exit       exit code
 *
 * The session locks each result key, so all are deleted when it ends. Source: observed behavior of Consul's agent.
 */
import { posix } from "node:path";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { displayText, utf8ByteString } from "../../lib/bytes/byte-string.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { kvsApply, kvsGet } from "../../wire/rpc/methods.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { DirEntry, KeyRequest, KVSRequest } from "../../wire/kv/structs.ts";
import type { UserEvent } from "../events.ts";
import { readJob, parseJobLocation, type RemoteProgram } from "./job.ts";
import { OutputUpload } from "./output-upload.ts";

/**
 * Runs a program and streams its output to `print`, awaiting each chunk. Resolves with the exit code, or -1 after a
 * signal. Rejects if it cannot be started. `cancel` terminates it with its descendants.
 */
export type RunProgram = (
  program: RemoteProgram,
  print: (bytes: Uint8Array) => Promise<void>,
  cancel: AbortSignal,
) => Promise<number>;

export interface RemoteExecDeps {
  readonly rpc: Rpc;
  readonly clock: Clock;
  readonly log: Log;
  readonly run: RunProgram;
  readonly nodeName: string;
  readonly datacenter: string;
  /** Returns the agent token, which needs write access to the keys. */
  readonly token: () => string;
}

const notStartedCode = 255;
const utf8 = new TextEncoder();

/** Handles a remote exec event. Logs failures and never rejects. */
export async function runRemoteJob(deps: RemoteExecDeps, event: UserEvent): Promise<void> {
  const { log, clock, run } = deps;
  log.debug("received remote exec event", { id: event.ID });
  const order = parseJobLocation(event.Payload);
  if (order === undefined) return log.error("failed to decode remote exec event");

  const folder = posix.join(order.prefix, order.session);
  const cancel = new AbortController();
  /** Returns false if the write failed, as it does once the session has ended. */
  const write = async (name: string, value: Uint8Array): Promise<boolean> => {
    const key = posix.join(folder, deps.nodeName, name);
    try {
      return await lockKey(deps, { key, value, session: order.session });
    } catch (error) {
      log.error("failed to write for remote exec job", { key, error: messageOf(error) });
      // The caller has gone. Other failures, such as an election, leave the job running.
      if (hasCode(error, codes.invalidSession)) cancel.abort();
      return false;
    }
  };

  try {
    const job = await findJob(deps, posix.join(folder, "job"));
    if (job === undefined || !(await write("ack", new Uint8Array(0)))) return;

    log.info("remote exec script", { script: shown(job.program) });
    const upload = new OutputUpload({ clock, heartbeatMs: job.heartbeatMs, write });
    let code = notStartedCode;
    try {
      code = await run(job.program, (bytes) => upload.print(bytes), cancel.signal);
    } catch (error) {
      log.error("failed to start remote exec", { error: messageOf(error) });
    }

    const isComplete = await upload.end();
    await write("exit", utf8.encode(String(isComplete ? code : notStartedCode)));
  } catch (error) {
    log.error("failed to get remote exec job", { error: messageOf(error) });
  }
}

function shown(program: RemoteProgram): string {
  switch (program.kind) {
    case "shell":
      return program.line;
    case "program":
      return program.argv.join(" ");
    case "script":
      return `a script of ${program.bytes.length} bytes`;
  }
}

/** Reads the job with a stale read, then from the leader if it is missing. */
async function findJob(deps: RemoteExecDeps, path: string): Promise<ReturnType<typeof readJob>> {
  const { rpc, datacenter, token, log } = deps;
  for (const AllowStale of [true, false]) {
    const wanted = { Datacenter: datacenter, Key: utf8ByteString(path), Token: token(), AllowStale };
    const { Entries } = await rpc.call(kvsGet, KeyRequest.make(wanted));
    const value = Entries?.[0]?.Value;
    if (value === undefined) continue;
    const job = readJob(value ?? new Uint8Array(0));
    if (job === undefined) log.error("failed to decode remote exec spec");
    return job;
  }
  log.debug("remote exec aborted, job spec missing");
  return undefined;
}

async function lockKey(
  { rpc, datacenter, token, log }: RemoteExecDeps,
  { key, value, session }: { readonly key: string; readonly value: Uint8Array; readonly session: string },
): Promise<boolean> {
  const DirEnt = DirEntry.make({ Key: utf8ByteString(key), Value: value, Session: session });
  const request = { Datacenter: datacenter, Op: "lock", DirEnt, Token: token() };
  const done = (await rpc.call(kvsApply, KVSRequest.make(request))) !== false;
  if (!done) {
    log.error("failed to write for remote exec job", { key: displayText(DirEnt.Key), error: "write failed" });
  }
  return done;
}
