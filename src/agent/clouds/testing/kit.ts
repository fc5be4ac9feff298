/** Fake clouds for tests. Unknown requests fail, and none reaches the network. */
import { assert, AssertionError } from "../../../lib/assert.ts";
import { FileError } from "../../../lib/errors/file-error.ts";
import type { HttpReply } from "../../../lib/http-retry.ts";
import { silentLog } from "../../../lib/log.ts";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import { seededRng } from "../../../lib/rng.ts";
import type { ProgramCall } from "../../../ports/vendor-host.ts";
import type { CloudCall, CloudHost } from "../host.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";

export interface CloudWorld {
  readonly env?: Readonly<Record<string, string>>;
  /** Binary content is given in Latin-1. */
  readonly files?: Readonly<Record<string, string>>;
  /** Keyed by "METHOD URL", or by "METHOD URL ACTION" if the query, a header or the body names an action. */
  readonly answers?: Readonly<Record<string, Answer>>;
  /** Headers of every response. Names are lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Output by command line. */
  readonly programs?: Readonly<Record<string, string>>;
}

/** A string, a JSON value, or a function of the request that returns one. */
type Answer = string | object | ((call: CloudCall) => string | object);

export interface FakeCloudHost extends CloudHost {
  /** All requests so far. */
  readonly calls: readonly CloudCall[];
  readonly runs: readonly ProgramCall[];
  /** Delays that were slept; each advances `wallMs` at once. */
  readonly sleptMs: readonly number[];
}

export function fakeCloudHost({
  env = {},
  files = {},
  answers: responses = {},
  headers = {},
  programs = {},
}: CloudWorld): FakeCloudHost {
  const calls: CloudCall[] = [];
  const readFile = async (path: string): Promise<string> => {
    const text = files[path];
    if (text === undefined) throw new FileError(`open ${path}: no such file or directory`);
    return text;
  };

  const runs: ProgramCall[] = [];
  const sleptMs: number[] = [];
  const clock = new ManualClock();
  clock.after = (delayMs, fire) => {
    sleptMs.push(delayMs);
    queueMicrotask(fire);
    return { [Symbol.dispose]: () => undefined };
  };

  return {
    calls,
    runs,
    sleptMs,
    sleeper: { rng: seededRng(1), clock },
    environment: (name) => env[name] ?? "",
    readFile,
    readBytes: async (path) => Buffer.from(await readFile(path), "latin1"),
    call: async (call) => {
      calls.push(call);
      const requestLine = `${call.method} ${call.url}`;
      if (!URL.canParse(call.url)) throw new FileError(`invalid address ${JSON.stringify(call.url)}`);
      const bare = requestLine.replace(/\?.*$/su, "");
      const response = responses[requestLine] ?? responses[`${bare} ${actionOf(call)}`];
      if (response === undefined) {
        throw new NetworkError(`no answer for ${requestLine}`, {
          errno: "EHOSTUNREACH",
          address: undefined,
          cause: undefined,
        });
      }

      const given =
        typeof response === "function"
          ? (response as (request: CloudCall) => string | object)(call)
          : response;
      return { ...replyOf(given), headers };
    },
    run: async (program) => {
      runs.push(program);
      const { argv } = program;
      const printed = programs[argv.join(" ")];
      if (printed === undefined) throw new FileError(`exec: ${argv[0]}: not found`);
      return printed;
    },
    wallMs: () => sleptMs.reduce((sum, one) => sum + one, Date.UTC(2026, 0, 2, 3, 4, 5)),
    log: silentLog,
  };
}

function actionOf({ url, headers, body }: CloudCall): string {
  const target = Object.entries(headers).find(([name]) => name.toLowerCase() === "x-amz-target")?.[1];
  const named = target?.split(".")[1] ?? new URL(url).searchParams.get("Action");
  return named ?? new URLSearchParams(body).get("Action") ?? "";
}

/** An error response. */
export class Refused {
  readonly status: number;
  readonly body: string;
  constructor(status: number, body: string | object) {
    this.status = status;
    this.body = typeof body === "string" ? body : JSON.stringify(body);
  }
}

function replyOf(response: string | object): Omit<HttpReply, "headers"> {
  if (response instanceof Refused) return { status: response.status, body: response.body };
  return { status: 200, body: typeof response === "string" ? response : JSON.stringify(response) };
}

/** Restricts `host` to stub servers on 127.0.0.1. */
export function loopbackOnly(host: CloudHost): CloudHost {
  return {
    ...host,
    call: async (call) => {
      assert(
        new URL(call.url).hostname === "127.0.0.1",
        `a test asks only its own stand-ins, not ${call.url}`,
      );
      return host.call(call);
    },
    run: () => Promise.reject(new AssertionError("a test runs no program of a cloud")),
  };
}
