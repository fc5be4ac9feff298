/** Implements `CloudHost`: access to cloud APIs, instance metadata and credentials. */
import type { CloudHost, CloudTls } from "../../agent/clouds/host.ts";
import type { StorageHost } from "../../agent/clouds/storage/transfer.ts";
import type { Clock } from "../../lib/clock.ts";
import { environmentValue, type Environment } from "../../lib/environment.ts";
import type { Log } from "../../lib/log.ts";
import { normalizePem } from "../../lib/tls/pem.ts";
import { runCredentialHelper } from "../certificates/credential-helper.ts";
import type { Resolving } from "../outbound/dial.ts";
import { callOutside, transferOutside } from "../outbound/outside-call.ts";
import { outsideHost, readAs } from "../certificates/outside-host.ts";
import type { TlsMaterial } from "../tls/material.ts";
import { systemRng } from "../random.ts";
import { resolveWithSystem } from "./addresses.ts";

const timeoutMs = 30_000;
/** A page of a thousand instances has several megabytes. */
const responseBytesMax = 32 * 1024 * 1024;

export interface CloudHostDeps extends Resolving {
  readonly clock: Clock;
  readonly log: Log;
  /** Cancels all requests. */
  readonly signal: AbortSignal;
  readonly env: Environment;
}

/** Requests carry credentials, so names go to the system's resolver. */
export function cloudHost({
  clock,
  log,
  signal,
  env,
  resolveHost = resolveWithSystem,
}: CloudHostDeps): CloudHost {
  return {
    environment: (name) => environmentValue(env, name),
    readFile: (path) => outsideHost.readFile(path),
    readBytes: (path) => readAs(path, (bytes) => bytes),
    call: ({ tls = {}, bypassProxy: isNear = false, proxy = "", timeoutMs: wantedMs = timeoutMs, ...call }) =>
      callOutside(
        {
          ...call,
          tlsServerName: tls.serverName ?? "",
          tlsSkipVerify: tls.skipsVerify ?? false,
        },
        {
          tls: materialOf(tls),
          env: isNear ? {} : env,
          proxy,
          timeoutMs: wantedMs,
          responseBytesMax,
          signal,
          resolveHost,
        },
      ),
    run: (program) => runCredentialHelper(program, { env, signal }),
    sleeper: { clock, rng: systemRng(), signal },
    wallMs: () => clock.wallMs(),
    log,
  };
}

const partBytes = 8 * 1024 * 1024;
/** Allows one part at 28 kB/s. */
const transferMs = 300_000;
/** A store that ignores ranges sends a whole backup in one response. */
const objectBytesMax = 2 ** 31;

export function storageHost(deps: CloudHostDeps): StorageHost {
  const { resolveHost = resolveWithSystem } = deps;
  const limits = {
    env: deps.env,
    signal: deps.signal,
    resolveHost,
    timeoutMs: transferMs,
    responseBytesMax: objectBytesMax,
  };
  return {
    ...cloudHost(deps),
    run: (program) => runCredentialHelper(program, { ...deps, keepsTerminal: true }),
    partBytes,
    transfer: ({ authority = "", ...call }) =>
      transferOutside(call, { ...limits, tls: materialOf({ authority }) }),
  };
}

function materialOf({ authority = "", certificate = "", key = "" }: CloudTls): TlsMaterial {
  return {
    ...(authority === "" ? {} : { ca: [normalizePem(authority)] }),
    ...(certificate === "" ? {} : { cert: normalizePem(certificate), key: normalizePem(key) }),
  };
}
