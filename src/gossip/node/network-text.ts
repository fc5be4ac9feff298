/** Formats network errors like Go's `net` package, because Consul operators search for those messages. */
import { messageOf } from "../../lib/errors.ts";
import { lookupReason, NetworkError } from "../../lib/errors/network-error.ts";
import { hostPort, type Connection, type NetAddress } from "../../lib/net.ts";

const dialTexts: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connect: connection refused",
  ECONNRESET: "connect: connection reset by peer",
  EHOSTUNREACH: "connect: no route to host",
  ENETUNREACH: "connect: network is unreachable",
  EACCES: "connect: permission denied",
  EADDRNOTAVAIL: "connect: cannot assign requested address",
  ETIMEDOUT: "i/o timeout",
};

export function dialText(to: NetAddress, error: unknown): string {
  const known = error instanceof NetworkError ? dialTexts[error.errno] : undefined;
  return `dial tcp ${hostPort(to)}: ${known ?? messageOf(error)}`;
}

export function readText({ local, remote }: Connection, error: unknown): string {
  const route = `read tcp ${hostPort(local)}->${hostPort(remote)}`;
  if (error === "timeout") return `${route}: i/o timeout`;
  if (error instanceof NetworkError && error.errno === "ECONNRESET") {
    return `${route}: read: connection reset by peer`;
  }
  return error === undefined ? "EOF" : `${route}: ${messageOf(error)}`;
}

/** Formats a DNS lookup error. */
export function lookupText(host: string, error: unknown): string {
  const known = error instanceof NetworkError ? lookupReason(error.errno) : undefined;
  return `lookup ${host}: ${known ?? messageOf(error)}`;
}
