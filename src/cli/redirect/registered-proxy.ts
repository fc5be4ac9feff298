/** Derives redirection ports from a proxy's registration. */
import { call } from "../../client/http/api.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import {
  boolField,
  numberField,
  textField,
  toList,
  toRecord,
  type JsonRecord,
} from "../../client/json/shape.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { parseHostPort } from "../../lib/net.ts";
import { defaultOutboundPort, type Redirection } from "./rules.ts";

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
  if (service["Proxy"] === undefined || service["Proxy"] === null)
    throw new RegisteredProxyError(`service ${id} is not a proxy service`);
  const proxy = toRecord(service["Proxy"], "Proxy");
  const settings = toRecord(proxy["Config"], "Config");
  const expose = toRecord(proxy["Expose"], "Expose");
  const paths = toList(expose["Paths"], "Paths").map((path) => numberField(toRecord(path), "ListenerPort"));
  const opensChecks = boolField(expose, "Checks") && node === "";
  const checks = opensChecks ? await checkPorts(client, textField(proxy, "DestinationServiceName")) : [];
  return {
    inboundPort: portOf(settings, "bind_port") || numberField(service, "Port"),
    outboundPort:
      numberField(toRecord(proxy["TransparentProxy"], "TransparentProxy"), "OutboundListenerPort") ||
      defaultOutboundPort,
    exceptInboundPorts: [
      ...addressPorts(settings, ["envoy_prometheus_bind_addr", "envoy_stats_bind_addr"]),
      ...[...paths, ...checks].filter((port) => port !== 0).map(String),
    ],
  };
}

async function ofAgent(client: HttpClient, id: string): Promise<JsonRecord> {
  return call(client, "GET /v1/agent/service/{id}", { id, to: toRecord });
}

async function ofCatalog(
  client: HttpClient,
  { id, node }: { readonly id: string; readonly node: string },
): Promise<JsonRecord> {
  const query = { filter: `ID == ${JSON.stringify(id)}`, "merge-central-config": "" };
  const response = await call(client, "GET /v1/catalog/node-services/{node}", { node, query, to: toRecord });
  const [service] = toList(response["Services"], "Services");
  if (service === undefined)
    throw new RegisteredProxyError(`proxy service with ID ${JSON.stringify(id)} not found`);
  return toRecord(service);
}

/** Returns the ports that the proxy exposes for a service's checks. */
async function checkPorts(client: HttpClient, service: string): Promise<readonly number[]> {
  const query = { filter: `ServiceName == ${JSON.stringify(service)}` };
  const checks = await call(client, "GET /v1/agent/checks", { query, to: toRecord });
  return Object.values(checks).map((check) => numberField(toRecord(check), "ExposedPort"));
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
    if (address === undefined)
      throw new RegisteredProxyError(`failed parsing host and port from ${name}: ${JSON.stringify(text)}`);
    return [String(address.port)];
  });
}
