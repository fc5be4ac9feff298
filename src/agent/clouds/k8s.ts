/**
 * `provider=k8s`: running pods that match selectors.
 *
 * Sources: the Kubernetes API reference (list pods); Consul's cloud auto-join documentation.
 */
import { parseGoBool } from "../../lib/go/bool.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { renderHostPort } from "../../lib/ip.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { allPages, DiscoveryError, getJson, withCallOptions, type Discover } from "./host.ts";
import { findCluster } from "./k8s-access.ts";

/** Names of the IP in a pod's status, and of the number in a container's port. */
const networks = {
  pod: { ip: "podIP", port: "containerPort" },
  host: { ip: "hostIP", port: "hostPort" },
} as const;

export const discoverK8s: Discover = async (setting, host) => {
  const flag = setting("host_network");
  const usesHost = parseGoBool(flag || "false");
  if (usesHost === undefined) {
    throw new DiscoveryError(
      `host_network must be boolean value: strconv.ParseBool: parsing ${quoteGo(flag)}: invalid syntax`,
    );
  }

  const { server, headers, ...connection } = await findCluster(setting("kubeconfig"), host);
  const api = withCallOptions(host, connection);
  const url = `${server}/api/v1/namespaces/${encodeURIComponent(setting("namespace") || "default")}/pods`;
  const selectors = { labelSelector: setting("label_selector"), fieldSelector: setting("field_selector") };

  return allPages(async (page) => {
    const pairs = Object.entries({ limit: "500", continue: page, ...selectors });
    const query = new URLSearchParams(pairs.filter(([, value]) => value !== ""));
    const reply = await getJson(api, `${url}?${query.toString()}`, headers);
    return {
      found: listAt(reply, "items").flatMap((pod) => joinAddress(pod, usesHost ? "host" : "pod") ?? []),
      next: textAt(reply, "metadata", "continue"),
    };
  });
};

/** Returns `undefined` for a pod that is not ready, or lacks an IP or a valid port. */
function joinAddress(pod: unknown, network: keyof typeof networks): string | undefined {
  const fields = networks[network];
  const ip = textAt(pod, "status", fields.ip);
  const isUnready = listAt(pod, "status", "conditions").some(
    (condition) => at(condition, "type") === "Ready" && at(condition, "status") !== "True",
  );
  if (ip === "" || isUnready || at(pod, "status", "phase") !== "Running") return undefined;

  const nameOrNumber = textAt(pod, "metadata", "annotations", "consul.hashicorp.com/auto-join-port");
  if (nameOrNumber === "") return ip;

  const declared = listAt(pod, "spec", "containers")
    .flatMap((container) => listAt(container, "ports"))
    .filter((entry) => at(entry, "name") === nameOrNumber)
    .map((entry) => at(entry, fields.port))
    // `Number` throws for an object whose `toString` is data.
    .map((value) => (typeof value === "object" ? 0 : Number(value)));
  const port = declared.find((number) => number > 0) ?? Number(nameOrNumber);
  return Number.isInteger(port) && port >= 1 && port <= 65_535 ? renderHostPort(ip, port) : undefined;
}
