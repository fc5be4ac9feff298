/** Compares health and DNS at an agent with the live registrations and their overrides. */
import type { SimHost } from "../../cluster/host.ts";
import { dig, type Resolution } from "../dns.ts";
import type { Context } from "./context.ts";
import type { ListedOverride } from "./operators.ts";
import { serviceName, type Owner } from "./owners.ts";

export interface Instance {
  readonly node: string;
  readonly address: string;
  readonly port: number;
  readonly status: string;
  readonly passing: number;
  readonly warning: number;
}

/** A row of `/v1/health/service`. */
export interface HealthRow {
  readonly Node: { readonly Node: string; readonly Address: string };
  readonly Service: { readonly Port: number; readonly Weights: { Passing: number; Warning: number } };
  readonly Checks: readonly { readonly Status: string }[];
}

export function expectedInstances(
  owners: readonly Owner[],
  overrides: readonly ListedOverride[],
): readonly Instance[] {
  return owners.flatMap(({ host: { name: node, address }, port, id, registration }) => {
    if (registration === undefined) return [];
    const { weights, isInMaintenance } = registration;
    const { Drain = null, Weight } = overrides.find(({ ServiceID }) => ServiceID === id) ?? {};
    const status = isInMaintenance || Drain !== null ? "critical" : registration.status;
    const warning = Math.min(weights.Warning, Weight?.Value ?? Infinity);
    return [{ node, address, port, status, passing: Weight?.Value ?? weights.Passing, warning }];
  });
}

export function instanceOf({ Node, Service: { Port, Weights }, Checks }: HealthRow): Instance {
  const status =
    ["critical", "warning"].find((one) => Checks.some(({ Status }) => Status === one)) ?? "passing";
  return {
    node: Node.Node,
    address: Node.Address,
    port: Port,
    status,
    passing: Weights.Passing,
    warning: Weights.Warning,
  };
}

/** Describes the difference of two lists, in any order. `seen` is absent after a failure. */
export function listProblem(
  subject: string,
  seen: readonly unknown[] | undefined,
  wanted: readonly unknown[],
): string | undefined {
  const [left, right] = [seen, wanted].map((list) =>
    list
      ?.map((one) => JSON.stringify(one))
      .toSorted()
      .join(),
  );
  return left === right ? undefined : `${subject} has [${left ?? "no answer"}] instead of [${right}]`;
}

export async function healthProblem(
  context: Context,
  host: SimHost,
  instances: readonly Instance[],
): Promise<string | undefined> {
  for (const query of ["", "?passing&stale", ...(host.isServer ? [] : ["?cached"])]) {
    const { status, text } = await context.send(host, `GET /v1/health/service/${serviceName}${query}`);
    const seen = status === 200 ? (JSON.parse(text) as HealthRow[]).map(instanceOf) : undefined;
    const wanted = instances.filter((one) => !query.includes("passing") || one.status === "passing");
    const problem = listProblem(`health${query} at ${host.name}`, seen, wanted);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** Returns the questions for an agent, each with the data of its answers. */
export function dnsAnswers(
  { name, address }: SimHost,
  instances: readonly Instance[],
): readonly (readonly [string, readonly unknown[]])[] {
  const served = instances.filter(({ status }) => status !== "critical");
  const records = served.map((one) => [
    one.port,
    one.status === "passing" ? one.passing : one.warning,
    `${one.node}.node.dc1.consul`,
    one.address,
  ]);
  return [
    [`SRV ${serviceName}.service.consul`, records],
    [`A ${serviceName}.service.consul`, [...new Set(served.map((one) => one.address))]],
    [`SRV _${serviceName}._v1.service.dc1.consul`, records],
    [`SRV ${serviceName}.query.consul`, records],
    [`A v2.${serviceName}.service.consul`, []],
    [`A ${name}.node.consul`, [address]],
    [`PTR ${address.split(".").toReversed().join(".")}.in-addr.arpa`, [`${name}.node.dc1.consul`]],
  ];
}

/** Asks a server only for the service. */
export async function dnsProblem(
  context: Context,
  host: SimHost,
  instances: readonly Instance[],
): Promise<string | undefined> {
  for (const [question, wanted] of dnsAnswers(host, instances).slice(0, host.isServer ? 2 : undefined)) {
    const reply = await dig(context.cluster, host, question);
    const seen = reply && [reply.code, ...dataOf(reply)];
    const code = wanted.length === 0 ? "NXDOMAIN" : "NOERROR";
    const problem = listProblem(`DNS for ${question} at ${host.name}`, seen, [code, ...wanted]);
    if (problem !== undefined) return problem;
    context.count("dnsAnswers");
  }
  return undefined;
}

/** Returns the data of each answer. An SRV record has its port, weight, target and the target's addresses. */
function dataOf({ answers, additionals }: Resolution): readonly unknown[] {
  return answers.map((answer) => {
    if (answer.type !== "SRV") return "data" in answer && answer.data;
    const { port, weight, target } = answer.data;
    const addresses = additionals.flatMap((one) =>
      one.type === "A" && one.name === target ? [one.data] : [],
    );
    return [port, weight, target, ...new Set(addresses)];
  });
}
