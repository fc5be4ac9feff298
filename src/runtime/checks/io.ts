/**
 * Implements `CheckIo` on `node:*`, for both Bun and Node.
 *
 * The HTTP/1 and HTTP/2 clients are loaded on first use, to save memory in agents without such checks.
 */
import type { CheckIo } from "../../agent/checks/io.ts";
import { once } from "../../lib/once.ts";
import { runCommand } from "./command.ts";
import { probeTcp, probeUdp } from "./sockets.ts";
import { contextOf } from "./dial.ts";
import type { TlsMaterial } from "./tls.ts";
import { serviceState } from "../windows/services.ts";
import { isWindows } from "../windows/system.ts";

export interface CheckIoOptions {
  /** Client certificate and CAs for TLS checks. Default: the system roots and no certificate. */
  readonly tls?: () => TlsMaterial;
  /** Docker daemon address in `DOCKER_HOST` syntax. "" selects the default socket. */
  readonly dockerHost?: string;
  /** Source of the proxy variables. Default: `process.env`. */
  readonly env?: Readonly<Record<string, string | undefined>>;
}

/** Parses the certificates once, at the first handshake. */
function withContext(material: TlsMaterial): TlsMaterial {
  return { ...material, context: once(() => contextOf(material)) };
}

export function systemCheckIo(options: CheckIoOptions = {}): CheckIo {
  let cached: { readonly given: TlsMaterial | undefined; readonly material: TlsMaterial } | undefined;
  const tls = (): TlsMaterial => {
    const given = options.tls?.();
    if (cached === undefined || cached.given !== given)
      cached = { given, material: withContext(given ?? {}) };
    return cached.material;
  };
  const env = options.env ?? process.env;
  const dockerHost = options.dockerHost ?? "";
  return {
    http: async (probe, signal) => (await import("./http.ts")).probeHttp(probe, { tls: tls(), env }, signal),
    tcp: (probe, signal) => probeTcp(probe, tls(), signal),
    udp: probeUdp,
    h2ping: async (probe, signal) => (await import("./http2.ts")).probeH2Ping(probe, tls(), signal),
    grpc: async (probe, signal) => (await import("./http2.ts")).probeGrpc(probe, { tls: tls(), env }, signal),
    docker: async (request, signal) =>
      (await import("./docker.ts")).requestDocker(request, dockerHost, signal),
    run: runCommand,
    ...(isWindows ? { serviceState } : {}),
  };
}
