/** Discovers the agent's gRPC (xDS) listener for Envoy, plaintext or TLS. */
import * as wireResponses from "../../wire/api/responses.ts";
import { agentSelf } from "../../client/agent/agent.ts";
import { StatusError } from "../../client/http/errors.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { pickOf } from "../../client/json/derive.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { parseHostPort, type NetAddress } from "../../lib/net.ts";
import { CommandFailure, orFail } from "../command.ts";
import type { CliHost } from "../host.ts";

const toPorts = pickOf(wireResponses.AgentSelf, { xDS: { Ports: true } });

export interface AgentGrpcAddress {
  /** An IP address, or the path of a socket. */
  readonly at: NetAddress | string;
  readonly isTls: boolean;
  /** The host before it was resolved; "" for a socket. */
  readonly hostName: string;
}

export interface GrpcAddressOptions {
  /** Address as given; "" queries the agent. */
  readonly address: string;
  /** A configured CA selects TLS if both ports are open. */
  readonly hasAuthorities: boolean;
}

/** The gRPC port of dev mode, also recommended by Consul's documentation. */
const defaultPort = 8502;

/** Rejects with `CommandFailure`. */
export async function findAgentGrpcAddress(
  { host, client, err }: { readonly host: CliHost; readonly client: HttpClient; err(line: string): void },
  options: GrpcAddressOptions,
): Promise<AgentGrpcAddress> {
  const { address, hasAuthorities } = options;
  if (/^unix:\/\//iu.test(address)) {
    return { at: address.slice("unix://".length), isTls: hasAuthorities, hostName: "" };
  }

  const discovered = address === "" ? await discoverGrpcPort(client, hasAuthorities, err) : undefined;
  const isTls = discovered?.isTls ?? /^https:\/\//iu.test(address);
  const text =
    discovered === undefined
      ? address.replace(/^https?:\/\//iu, "").replace(/\/$/u, "")
      : `localhost:${discovered.port}`;
  const parts = parseHostPort(text);
  if (parts === undefined) {
    throw new CommandFailure(`Invalid Consul HTTP address: ${JSON.stringify(text)} is not HOST:PORT`);
  }

  // Resolves here because Envoy's own name resolution differs between systems.
  const [ip = ""] = await orFail(
    host.resolve(parts.host),
    (reason) => `Failed to resolve agent address: ${reason}`,
  );
  return { at: { host: ip, port: parts.port }, isTls, hostName: parts.host };
}

async function discoverGrpcPort(
  client: HttpClient,
  wantsTls: boolean,
  err: (line: string) => void,
): Promise<{ readonly port: number; readonly isTls: boolean }> {
  const { plain, tls } = await openPorts(client);
  // Without a CA, Envoy would most likely fail to verify the agent.
  if (plain > 0 && (tls <= 0 || !wantsTls)) return { port: plain, isTls: false };
  if (tls > 0) return { port: tls, isTls: true };
  err("-grpc-addr not provided and unable to discover a gRPC address for xDS. Defaulting to localhost:8502");
  return { port: defaultPort, isTls: false };
}

/** Returns the agent's gRPC ports; zeros if the token may not read them. */
async function openPorts(client: HttpClient): Promise<{ readonly plain: number; readonly tls: number }> {
  try {
    const self = await agentSelf(client);
    const ports = toPorts(self).xDS.Ports;
    return { plain: ports.Plaintext, tls: ports.TLS };
  } catch (error) {
    if (error instanceof StatusError && error.status === 403) return { plain: 0, tls: 0 };
    if (!(error instanceof ProconsulError)) throw error;
    throw new CommandFailure(`Error looking up xDS port: ${error.message}`);
  }
}
