/**
 * Derives redirection ports from a proxy's registration.
 *
 * `Proxy.Config` is an opaque map without a struct, so its keys are read by hand.
 */
import * as wireAgentCheck from "../../wire/definitions/agent-check.ts";
import { call } from "../../client/http/api.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { textField, type JsonRecord } from "../../client/json/shape.ts";
import {
  toNodeRegistrations,
  toRegistration,
  type Registration,
} from "../../client/mesh/proxy-registration.ts";
import { pickOf } from "../../client/json/derive.ts";
import { mapOf } from "../../client/json/reader.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { parseHostPort } from "../../lib/net.ts";
import { defaultOutboundPort, type Redirection } from "./rules.ts";

const toChecks = mapOf(pickOf(wireAgentCheck.ApiHealthCheck, { ExposedPort: true }));

/** The proxy does not exist, or its registration is malformed. */
class RegisteredProxyError extends ProconsulError {
  readonly code = "registered-proxy";
}

type ProxyPorts = Pick<Redirection, "inboundPort" | "outboundPort" | "exceptInboundPorts">;

/** Reads the ports from the agent, or from the catalog if `node` is set. Rejects with a `ProconsulError`. */
export async function registeredPorts(
  client: HttpClient,
  { id, node }: { readonly id: string; readonly node: string },
): Promise<ProxyPorts> {
  const service = node === "" ? await ofAgent(client, id) : await ofCatalog(client, { id, node });
  if (service.Proxy === undefined) throw new RegisteredProxyError(`service ${id} is not a proxy service`);
  const proxy = service.Proxy;
  const settings = proxy.Config;
  const expose = proxy.Expose;
  const paths = expose.Paths.map((path) => path.ListenerPort);
  const opensChecks = expose.Checks && node === "";
  const checks = opensChecks ? await checkPorts(client, proxy.DestinationServiceName) : [];
  return {
    inboundPort: portOf(settings, "bind_port") || service.Port,
    outboundPort: proxy.TransparentProxy.OutboundListenerPort || defaultOutboundPort,
    exceptInboundPorts: [
      ...addressPorts(settings, ["envoy_prometheus_bind_addr", "envoy_stats_bind_addr"]),
      ...[...paths, ...checks].filter((port) => port !== 0).map(String),
    ],
  };
}

async function ofAgent(client: HttpClient, id: string): Promise<Registration> {
  return call(client, "GET /v1/agent/service/{id}", { id, to: toRegistration });
}

async function ofCatalog(
  client: HttpClient,
  { id, node }: { readonly id: string; readonly node: string },
): Promise<Registration> {
  const query = { filter: `ID == ${JSON.stringify(id)}`, "merge-central-config": "" };
  const response = await call(client, "GET /v1/catalog/node-services/{node}", {
    node,
    query,
    to: toNodeRegistrations,
  });
  const [service] = response.Services;
  if (service === undefined) {
    throw new RegisteredProxyError(`proxy service with ID ${JSON.stringify(id)} not found`);
  }
  return service;
}

/** Returns the ports that the proxy exposes for a service's checks. */
async function checkPorts(client: HttpClient, service: string): Promise<readonly number[]> {
  const query = { filter: `ServiceName == ${JSON.stringify(service)}` };
  const checks = await call(client, "GET /v1/agent/checks", { query, to: toChecks });
  return Object.values(checks).map((check) => check.ExposedPort);
}

/** Opaque config may hold numbers as strings. */
function portOf(settings: JsonRecord, name: string): number {
  const port = Number(settings[name] ?? 0);
  if (Number.isInteger(port)) return port;
  throw new RegisteredProxyError(`failed parsing Proxy.Config: ${name} is not a port`);
}

function addressPorts(settings: JsonRecord, names: readonly string[]): readonly string[] {
  return names.flatMap((name) => {
    const text = textField(settings, name);
    if (text === "") return [];
    const address = parseHostPort(text);
    if (address === undefined) {
      throw new RegisteredProxyError(`failed parsing host and port from ${name}: ${JSON.stringify(text)}`);
    }
    return [String(address.port)];
  });
}
