/**
 * `provider=k8s`: running pods that match selectors.
 *
 * Sources: the Kubernetes API reference (list pods); Consul's cloud auto-join documentation.
 */
import { parseGoBool } from "../../lib/go/bool.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { renderHostPort } from "../../lib/ip.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { allPages, requestJson, DiscoveryError, nonEmpty, type Discover } from "./host.ts";
import { findCluster } from "./k8s-access.ts";

const pageSize = 500;

export const discoverK8s: Discover = async (setting, host) => {
  const onHost = booleanOf(setting("host_network"));
  const { server, headers, ...connection } = await findCluster(setting("kubeconfig"), host);
  const namespace = encodeURIComponent(setting("namespace") || "default");
  return allPages(async (page) => {
    const query = new URLSearchParams({
      limit: String(pageSize),
      ...(page === "" ? {} : { continue: page }),
      ...(setting("label_selector") === "" ? {} : { labelSelector: setting("label_selector") }),
      ...(setting("field_selector") === "" ? {} : { fieldSelector: setting("field_selector") }),
    });
    const response = await requestJson(host, {
      method: "GET",
      url: `${server}/api/v1/namespaces/${namespace}/pods?${query.toString()}`,
      headers: { Accept: "application/json", ...headers },
      body: "",
      ...connection,
    });
    const found = listAt(response, "items").flatMap((pod) => podAddress(pod, onHost));
    return { found, next: textAt(response, "metadata", "continue") };
  });
};

function booleanOf(text: string): boolean {
  const value = text === "" ? false : parseGoBool(text);
  if (value !== undefined) return value;
  throw new DiscoveryError(
    `host_network must be boolean value: strconv.ParseBool: parsing ${quoteGo(text)}: invalid syntax`,
  );
}

const portAnnotation = "consul.hashicorp.com/auto-join-port";

/** Returns the pod's join address, or nothing if it is not ready or has none. */
function podAddress(pod: unknown, onHost: boolean): readonly string[] {
  const isWaiting = listAt(pod, "status", "conditions").some(
    (condition) => textAt(condition, "type") === "Ready" && textAt(condition, "status") !== "True",
  );
  if (textAt(pod, "status", "phase") !== "Running" || isWaiting) return [];
  const address = textAt(pod, "status", onHost ? "hostIP" : "podIP");
  const wanted = textAt(pod, "metadata", "annotations", portAnnotation);
  if (address === "" || wanted === "") return nonEmpty(address);
  const port = portOf(pod, wanted, onHost);
  return port === undefined ? [] : [renderHostPort(address, port)];
}

/** Resolves a named container port or a port number. */
function portOf(pod: unknown, wanted: string, onHost: boolean): number | undefined {
  const named = listAt(pod, "spec", "containers")
    .flatMap((container) => listAt(container, "ports"))
    .filter((port) => textAt(port, "name") === wanted)
    .map((port) => Number(at(port, onHost ? "hostPort" : "containerPort") ?? 0))
    .find((port) => port > 0);
  const port = named ?? Number(wanted);
  return Number.isInteger(port) && port > 0 && port < 65_536 ? port : undefined;
}
