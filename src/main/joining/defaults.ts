/** The settings of the node file that yield to the user's files. */
import { join } from "node:path";
import type { SettingTree } from "../../config/settings.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { SetupError, type Machine } from "./machine.ts";

/** Values by dotted key. */
type Defaults = Partial<SettingTree>;
type DefaultsInput = Pick<Machine, "account" | "dataDir" | "user" | "previous" | "securityText"> & {
  readonly flags: Pick<Machine["flags"], "https">;
  readonly probe?: typeof canListen;
};

export interface DefaultsPlan {
  readonly isServer: boolean;
  /** The cluster's value; 0 from a server that does not report it. Absent for a new cluster. */
  readonly raftMultiplier?: number;
}

const ports = { http: 8500, https: 8501, grpc: 8502 };
const polledPaths = ["/v1/health/", "/v1/catalog/", "/v1/status/"];
const writablePaths = ["/v1/catalog/register", "/v1/catalog/deregister", "/v1/health/floor/"];

const excluded = (paths: readonly string[]): readonly string[] => paths.map((path) => `-${path}`);
const isNew = ({ securityText }: DefaultsInput): boolean => securityText === undefined;

function auditDefaults(machine: DefaultsInput): Defaults {
  const { account, dataDir, user, previous } = machine;
  const isEnabled = user.bool("audit.enabled");
  const isUserDefined = isEnabled === false || (isEnabled === true && user.at("audit.sink") !== undefined);
  // A sink alone, or one that the user adds later, leaves these in place.
  if (isUserDefined && previous.at("audit") === undefined) return {};
  const folder = account === undefined ? join(dataDir, "audit") : "/var/log/proconsul";
  const rotation = { rotate_duration: "24h", rotate_bytes: 25_000_000, rotate_max_files: 30 };
  const main = { path: join(folder, "audit.json"), ...rotation };
  const filtered = {
    "audit.sink.main": { ...main, endpoints: ["/", ...excluded(polledPaths), ...writablePaths] },
    "audit.sink.failed_reads": {
      path: join(folder, "failed-reads.json"),
      ...rotation,
      rotate_max_files: 4,
      endpoints: [...polledPaths, ...excluded(writablePaths)],
      statuses: ["error"],
    },
  };
  const isFiltered =
    isNew(machine) ||
    (previous.at("audit.sink.failed_reads") ?? previous.at("audit.sink.main.endpoints")) !== undefined;
  return { "audit.enabled": true, ...(isFiltered ? filtered : { "audit.sink.main": main }) };
}

export async function canListen(host: string, port: number): Promise<boolean> {
  try {
    await (await systemNet.listen({ host, port }, (connection) => connection.destroy())).close();
    return true;
  } catch (error) {
    if (error instanceof NetworkError) return false;
    throw error;
  }
}

async function grpcDefaults(machine: DefaultsInput): Promise<Defaults> {
  const { user, previous, probe = canListen } = machine;
  const isClaimed = Object.values(user.at("ports") ?? {}).includes(ports.grpc);
  if (!isNew(machine)) {
    return {
      "addresses.grpc": previous.text("addresses.grpc"),
      "ports.grpc": isClaimed ? undefined : previous.number("ports.grpc"),
    };
  }
  const isConfigured =
    (user.at("ports.grpc") ?? user.at("ports.grpc_tls") ?? user.at("addresses.grpc")) !== undefined;
  // Agents that share a host differ in their HTTP port or loopback address, and the others may not run yet.
  const hasOwnPorts = (user.number("ports.http") ?? ports.http) !== ports.http;
  const http = user.text("addresses.http") ?? user.text("client_addr") ?? "";
  const host = /^127\.[\d.]+$/u.test(http) ? http : "127.0.0.1";
  if (isClaimed || isConfigured || hasOwnPorts || !(await probe(host, ports.grpc))) return {};
  return { "addresses.grpc": host, "ports.grpc": ports.grpc };
}

function httpsDefaults({ flags, user, previous }: DefaultsInput, node: Defaults): Defaults {
  if (flags.https === true && (user.number("ports.https") ?? ports.https) <= 0) {
    throw new SetupError("a configuration file disables ports.https: remove that setting, or -https");
  }
  const settings = {
    "addresses.https": node["bind_addr"],
    "ports.https": ports.https,
    "limits.http_max_rate_per_client": 1000,
  };
  const wasEnabled = Object.keys(settings).some((key) => previous.at(key) !== undefined);
  return (flags.https ?? wasEnabled) ? settings : {};
}

/** Returns the defaults beside the `node` settings. A configured machine keeps the choices of its first run. */
export async function nodeDefaults(
  machine: DefaultsInput,
  { isServer, raftMultiplier = 1 }: DefaultsPlan,
  node: Defaults,
): Promise<Defaults> {
  const { flags, user, previous } = machine;
  if (flags.https === true && !isServer) throw new SetupError("-https is only for servers");
  const multiplier = isNew(machine) ? raftMultiplier : previous.number("performance.raft_multiplier");
  const defaults = {
    rejoin_after_leave: true,
    "ui_config.enabled": true,
    "dns_config.use_cache": isServer ? undefined : true,
    "http_config.reject_kv_path_traversal": true,
    "acl.enable_token_persistence": true,
    ...auditDefaults(machine),
    ...(isServer
      ? { "performance.raft_multiplier": multiplier || undefined, ...httpsDefaults(machine, node) }
      : await grpcDefaults(machine)),
  };
  return Object.fromEntries(Object.entries(defaults).filter(([key]) => user.at(key) === undefined));
}
