/** Converts a service definition to its catalog form. */
import { withNamespace, foldNamespace } from "../../domain/namespaces.ts";
import { CheckType } from "./check.ts";
import { defaultPort, withDefaultPort } from "./named-ports.ts";
import { ConnectProxyConfig } from "./proxy.ts";
import { NodeService, type ServiceDefinition } from "./service.ts";

/** Returns the catalog entry of a definition. Its sidecar stays in `Connect`. */
export function toNodeService(definition: ServiceDefinition): NodeService {
  const { Name, Check: _check, Checks: _checks, Token: _token, Proxy, Connect, ...rest } = definition;
  const proxy = Proxy ?? ConnectProxyConfig.zero;
  return NodeService.make({
    ...withNamespace(withDefaultPort(rest), foldNamespace(rest.Namespace)),
    ID: definition.ID === "" ? Name : definition.ID,
    Service: Name,
    Proxy: {
      ...proxy,
      LocalServicePort: proxy.LocalServicePort || defaultPort(proxy.LocalServicePorts),
      // As in Consul, extensions come only from central config.
      EnvoyExtensions: null,
      Upstreams:
        proxy.Upstreams?.map((one) =>
          one.DestinationType === "" ? { ...one, DestinationType: "service" } : one,
        ) ?? null,
    },
    ...(Connect === null ? {} : { Connect }),
  });
}

/** Returns `Check`, unless empty, followed by `Checks`. */
export function checksOfDefinition(definition: ServiceDefinition): readonly CheckType[] {
  const listed = (definition.Checks ?? []).filter((check) => check !== null);
  return CheckType.isEmpty(definition.Check) ? listed : [definition.Check, ...listed];
}
