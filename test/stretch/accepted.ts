import type { Cost, Role } from "./monitor.ts";

/** Has the measures in which each agent may exceed the bounds. None may exit. */
interface Accepted extends Readonly<Partial<Record<Role, readonly (keyof Cost)[]>>> {
  readonly reason: string;
  readonly rows: readonly string[];
}

/** Known costs. `docs/reference/limits.md` states each. */
export const accepted: readonly Accepted[] = [
  {
    reason:
      "The API repeats a node and its checks for each instance. Their product cannot be refused, since a check's " +
      "update must pass. The server keeps answering, and gives up a reply at 1 GiB.",
    server: ["cpuMs", "grownMib"],
    client: ["silentMs", "cpuMs", "grownMib"],
    rows: ["pair: node address by instances", "pair: node checks by instances"],
  },
  {
    reason:
      "A merged read repeats the defaults for each upstream. Refusing one proxy would hide the others in the list. " +
      "The server keeps answering, and gives up a reply at 1 GiB.",
    server: ["grownMib"],
    client: ["silentMs", "cpuMs", "grownMib"],
    rows: ["pair: central config by upstreams"],
  },
  {
    reason:
      "Each namespace on a node records the transitions of the node's checks. Snapshots hold these copies, so all " +
      "releases must make them. The server keeps answering.",
    server: ["cpuMs", "grownMib"],
    rows: ["pair: node checks by namespaces"],
  },
  {
    reason:
      "A proxy's own agent builds its whole configuration without a pause. Servers only answer its reads.",
    client: ["silentMs", "cpuMs", "grownMib"],
    rows: [
      "PUT /v1/agent/service/register sidecar: body.Proxy.Upstreams many",
      "PUT /v1/config service-resolver/db: body.Failover.*.Targets many",
      "PUT /v1/config ingress-gateway/in: body.Listeners[0].Services many",
      "PUT /v1/config terminating-gateway/out: body.Services many",
      "PUT /v1/config http-route/r: body.Rules[0].Services many",
      "pair: subsets by failover",
      "pair: override by local upstreams",
    ],
  },
];
