/** Validates service and check definitions from configuration files, using the catalog's rules. */
import { inputProblem } from "../../wire/definitions/input-rules.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { checkProblem } from "../../wire/definitions/check-rules.ts";
import { toNodeService } from "../../wire/definitions/node-service.ts";
import * as checkStructs from "../../wire/definitions/check.ts";
import * as serviceStructs from "../../wire/definitions/service.ts";
import { serviceProblem, weightsProblem } from "../../wire/definitions/service-rules.ts";
import type { CheckDefinition, ServiceDefinition } from "../definitions.ts";
import { serviceMetaProblem } from "../../domain/metadata-rules.ts";
import { Problems } from "../problems.ts";
import { readDurationMs } from "../readers.ts";

const { form: checkForm } = checkStructs.CheckType;
const durations =
  checkForm?.kind === "struct"
    ? checkForm.members.filter(({ codec }) => codec.form?.kind === "duration")
    : [];

/** Reports whether all durations of a check parse. Records an error for each invalid one. */
function hasDurations(problems: Problems, check: object): boolean {
  const before = problems.count;
  const given = check as Readonly<Record<string, string | undefined>>;
  const id = given["ID"] ?? given["CheckID"] ?? "";
  for (const { name, file } of durations) readDurationMs(problems, given[name], `check[${id}].${file}`);
  const { Damping } = check as { readonly Damping?: Readonly<Record<string, string | undefined>> };
  readDurationMs(problems, Damping?.["HalfLife"], `check[${id}].damping.half_life`);
  readDurationMs(problems, Damping?.["MaxHold"], `check[${id}].damping.max_hold`);
  return problems.count === before;
}

/** Validates a node-level check and records its errors. */
export function validateCheckDefinition(problems: Problems, check: CheckDefinition): void {
  if (!hasDurations(problems, check)) return;
  const problem = checkProblem(checkStructs.CheckType.fromJson(check as JsonObject, ""));
  if (problem !== undefined) problems.stop(`check "${check.Name ?? ""}": ${problem}`);
}

const meshGatewayModes = ["", "none", "local", "remote"];
const proxyModes = ["", "transparent", "direct"];

/** Returns errors for invalid proxy modes, mesh gateway modes and socket permissions. */
function valueProblems({ Proxy: proxy }: serviceStructs.ServiceDefinition): readonly string[] {
  if (proxy === null) return [];
  const upstreams = proxy.Upstreams ?? [];
  return [
    ...upstreams
      .filter(({ LocalBindSocketMode: mode }) => mode !== "" && !/^[0-7]+$/u.test(mode))
      .map(({ LocalBindSocketMode: mode }) => `local_bind_socket_mode: invalid mode: ${mode}`),
    ...[...upstreams, proxy]
      .filter(({ MeshGateway: { Mode: mode } }) => !meshGatewayModes.includes(mode))
      .map(({ MeshGateway: { Mode: mode } }) => `Invalid Mesh Gateway Mode: ${JSON.stringify(mode)}`),
    ...(proxyModes.includes(proxy.Mode) ? [] : [`Invalid Proxy Mode: ${JSON.stringify(proxy.Mode)}`]),
  ];
}

/** Records the errors that Consul finds while converting a service and its sidecar. */
function checkShape(problems: Problems, service: ServiceDefinition): void {
  const { Name: name, SocketPath: socket, Port: port, Address: address } = service;
  const { Checks, Connect, ...serviceFields } = service;
  const decoded = serviceStructs.ServiceDefinition.fromJson(serviceFields as unknown as JsonObject, "");
  const meta = serviceMetaProblem(decoded);
  if (meta !== undefined) problems.add(`invalid meta for service ${name}: ${meta}`);
  const weights = weightsProblem(decoded.Weights);
  if (weights !== undefined) problems.add(`Invalid weight definition for service ${name}: ${weights}`);
  if (socket !== undefined && (port !== undefined || address !== undefined)) {
    problems.add(`service ${name} cannot have both socket path ${socket} and address/port`);
  }
  for (const problem of valueProblems(decoded)) problems.add(problem);
  for (const check of Checks) hasDurations(problems, check);
  const sidecar = Connect?.SidecarService;
  if (sidecar === undefined) return;
  checkShape(problems, sidecar);
  if ((sidecar.ID ?? "") !== "") problems.add("sidecar_service can't specify an ID");
  if (sidecar.Connect?.SidecarService !== undefined) {
    problems.add("sidecar_service can't have a nested sidecar_service");
  }
}

/** Validates a service, its checks and its sidecar, and records all errors. */
export function validateServiceDefinition(problems: Problems, service: ServiceDefinition): void {
  const before = problems.count;
  checkShape(problems, service);
  // Stop here, or unparsable values would be reported twice.
  if (problems.count > before) return;
  const decoded = serviceStructs.ServiceDefinition.fromJson(service as unknown as JsonObject, "");
  const firstProblem = serviceProblem(toNodeService(decoded)) ?? inputProblem(decoded);
  if (firstProblem !== undefined) problems.stop(`service "${service.Name}": ${firstProblem}`);
  for (const check of decoded.Checks ?? []) {
    const problem = check === null ? undefined : checkProblem(check);
    if (problem === undefined) continue;
    problems.stop(`service "${service.Name}": check "${check?.Name ?? ""}": ${problem}`);
    return;
  }
}

/**
 * Throws `ConfigError` for definitions without a name, with the messages that Consul prints at startup. Checking here
 * lets a failed reload leave the agent unchanged.
 */
export function requireDefinitionNames(
  services: readonly ServiceDefinition[],
  checks: readonly CheckDefinition[],
): void {
  const problems = new Problems();
  for (const { Name } of services) {
    if (Name === "") problems.stop('Failed to register service "": Service name missing');
  }
  for (const { ID, Name } of checks) {
    if ((ID ?? "") === "" && (Name ?? "") === "") {
      problems.stop("Failed to register check '': CheckID missing");
    }
  }
  problems.throwIfAny();
}
