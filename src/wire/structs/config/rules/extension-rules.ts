/** Validates the Envoy extensions of config entries. Source: Consul's agent/envoyextensions. */
import { ownValue } from "../../../../lib/own-value.ts";
import { DecodeError } from "../../../../lib/errors.ts";
import { parseGoDuration } from "../../../../lib/go/duration.ts";
import { quoteGo } from "../../../../lib/go/quote.ts";
import { parseVersionConstraint } from "../../../../lib/go/version-constraint.ts";
import type { EnvoyExtension } from "../../../definitions/proxy.ts";
import {
  ExtAuthzArguments,
  LambdaArguments,
  LuaArguments,
  OtelArguments,
  otelDurationNs,
  otelExtension,
  OverrideArguments,
  readArguments,
  WasmArguments,
  type ExtAuthzHttp,
  type ExtAuthzTarget,
  type OverridePatch,
  type RemoteCode,
  type StringMatcher,
} from "../extensions.ts";
import { asMultiError, first, type Problems } from "./problems.ts";

/** Yields the first error of each extension, prefixed with its index. */
export function* extensionProblems(given: readonly EnvoyExtension[] | null): Problems {
  for (const [at, extension] of (given ?? []).entries()) {
    const location = `invalid EnvoyExtensions[${at}]`;
    const [problem] = first(problemsOf(extension), location);
    if (problem !== undefined) yield problem;
  }
}

function* problemsOf(extension: EnvoyExtension): Problems {
  const { Name: name } = extension;
  if (name === "") yield ": Name is required";
  for (const member of ["EnvoyVersion", "ConsulVersion"] as const) {
    if (extension[member] !== "") {
      yield* decodeProblems(() => parseVersionConstraint(extension[member]), `.${member}: `);
    }
  }
  yield* first(argumentProblems(extension), `[${name}]: `);
  // Checked on writes only: Consul 1.16 stores any value, and such an extension must keep guarding inbound requests.
  if (name === "builtin/ext-authz") {
    yield* first(listenerTypeProblems(readArguments(ExtAuthzArguments, extension.Arguments)), `[${name}]: `);
  }
}

/** Validates an extension's name and arguments. Yields at most one error. */
export function* argumentProblems({ Name: name, Arguments: given }: EnvoyExtension): Problems {
  const validator = ownValue(validators, name);
  if (validator === undefined) return yield `name ${quoteGo(name)} is not a built-in extension`;
  try {
    yield* validator(given);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    yield `error decoding extension arguments: ${error.message}`;
  }
}

const validators: Readonly<Record<string, (given: EnvoyExtension["Arguments"]) => Problems>> = {
  "builtin/lua": (given) => asMultiError(luaProblems(readArguments(LuaArguments, given))),
  "builtin/aws/lambda": (given) => asMultiError(lambdaProblems(readArguments(LambdaArguments, given))),
  "builtin/ext-authz": (given) => asMultiError(authzProblems(readArguments(ExtAuthzArguments, given))),
  [otelExtension]: (given) => asMultiError(otelProblems(readArguments(OtelArguments, given))),
  "builtin/ext-proc": () => [
    "this extension is a Consul Enterprise feature, which Proconsul does not support",
  ],
  "builtin/wasm": (given) => asMultiError(wasmProblems(readArguments(WasmArguments, given))),
  "builtin/property-override": (given) => {
    const { Patches: patches, ProxyType: type } = readArguments(OverrideArguments, given);
    if (patches === null || patches.length === 0) return ["at least one patch is required"];
    return asMultiError(overrideProblems(patches, type));
  },
};

/** Yields the message of a `DecodeError` thrown by `read`. */
function* decodeProblems(read: () => unknown, prefix = ""): Problems {
  try {
    read();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    yield prefix + error.message;
  }
}

const isSidecar = (type: string): boolean => type === "" || type === "connect-proxy";
const directions: readonly string[] = ["inbound", "outbound"];

function* luaProblems({ Script, ProxyType, Listener }: LuaArguments): Problems {
  if (Script === "") yield "missing Script value";
  if (!isSidecar(ProxyType) && ProxyType !== "api-gateway") {
    yield `unexpected ProxyType ${quoteGo(ProxyType)}`;
  }
  if (!directions.includes(Listener)) yield `unexpected Listener ${quoteGo(Listener)}`;
}

function* lambdaProblems({ ARN }: LambdaArguments): Problems {
  if (ARN === "") yield "ARN is required";
}

/** An empty `ListenerType` means inbound. */
function* listenerTypeProblems({ ListenerType }: ExtAuthzArguments | OtelArguments): Problems {
  if (ListenerType !== "" && !directions.includes(ListenerType)) {
    yield `unsupported ListenerType ${quoteGo(ListenerType)}, expected "inbound" or "outbound"`;
  }
}

function* otelProblems(given: OtelArguments): Problems {
  if (!isSidecar(given.ProxyType)) {
    yield `unsupported ProxyType ${quoteGo(given.ProxyType)}, only "connect-proxy" is supported`;
  }
  yield* listenerTypeProblems(given);
  const { GrpcService: grpc, BufferFlushInterval: flush, RetryPolicy: retry } = given.Config;
  if (grpc === null) yield "Config.GrpcService must be set";
  yield* first(asMultiError(targetProblems("GrpcService", grpc)), "failed to validate Config.GrpcService: ");
  const durations = [
    ["BufferFlushInterval", flush],
    ["RetryPolicy.RetryBackOff.BaseInterval", retry?.RetryBackOff.BaseInterval ?? ""],
    ["RetryPolicy.RetryBackOff.MaxInterval", retry?.RetryBackOff.MaxInterval ?? ""],
  ] as const;
  for (const [name, text] of durations) {
    const prefix = `failed to parse Config.${name} ${quoteGo(text)} as a duration: `;
    const [problem] = decodeProblems(() => otelDurationNs(text), prefix);
    if (problem !== undefined) yield problem;
    else if ((otelDurationNs(text) ?? 0) < 0) yield `Config.${name} cannot be negative`;
  }
}

function* authzProblems({ ProxyType, Config: config }: ExtAuthzArguments): Problems {
  if (!isSidecar(ProxyType)) {
    yield `unsupported ProxyType ${quoteGo(ProxyType)}, only "connect-proxy" is supported`;
  }
  const { GrpcService: grpc, HttpService: http, StatusOnError: status } = config;
  if ((grpc === null) === (http === null)) yield "exactly one of GrpcService or HttpService must be set";
  const [where, problems] =
    http === null
      ? ["GrpcService", targetProblems("GrpcService", grpc)]
      : ["HttpService", httpProblems(http)];
  yield* first(asMultiError(problems), `failed to validate Config.${where}: `);
  if (status !== null && !(status >= 100 && status <= 511)) {
    const hint = "please refer to the Envoy documentation for supported status codes";
    yield `failed to validate Config.StatusOnError:status code ${status} is not supported by Envoy, ${hint}`;
  }
}

function* targetProblems(
  where: string,
  service: { readonly Target: ExtAuthzTarget | null } | null,
): Problems {
  if (service === null) return;
  if (service.Target === null) return yield `${where}.Target must be set`;
  const { URI: uri, Service: named, Timeout: timeout } = service.Target;
  if ((uri === "") === (named.Name === "")) yield "exactly one of Target.Service or Target.URI must be set";
  if (uri !== "") {
    const address = parseHostPort(uri);
    if (address === undefined) yield `invalid format for Target.URI ${quoteGo(uri)}: expected host:port`;
    else if (!["localhost", "127.0.0.1", "::1"].includes(address.host)) {
      yield `invalid host for Target.URI ${quoteGo(uri)}: expected "localhost", "127.0.0.1", or "::1"`;
    }
  }
  const prefix = `failed to parse Target.Timeout ${quoteGo(timeout)} as a duration: `;
  if (timeout !== "") yield* decodeProblems(() => parseGoDuration(timeout), prefix);
}

/** Parses host and port from "http://localhost:9000" or ":9000". Returns `undefined` without a port. */
export function parseHostPort(uri: string): { readonly host: string; readonly port: number } | undefined {
  const [, host, port] = /^(?:.*?:\/\/)?(.*):(\d+)$/su.exec(uri) ?? [];
  if (host === undefined || port === undefined) return undefined;
  return { host: host === "" ? "localhost" : host.replaceAll(/^\[|\]$/gu, ""), port: Number(port) };
}

function* httpProblems(service: ExtAuthzHttp): Problems {
  yield* targetProblems("HttpService", service);
  const { AuthorizationRequest: request, AuthorizationResponse: response } = service;
  const lists = [
    ["AuthorizationRequest.AllowedHeaders", request?.AllowedHeaders] as const,
    ...Object.entries(response ?? {}).map(([name, one]) => [`AuthorizationResponse.${name}`, one] as const),
  ];
  for (const [name, matchers] of lists) {
    yield* first(asMultiError(matcherProblems(matchers ?? [])), `validation failed for ${name}: `);
  }
}

function* matcherProblems(matchers: readonly StringMatcher[]): Problems {
  for (const [at, { Contains, Exact, Prefix, SafeRegex, Suffix }] of matchers.entries()) {
    if ([Contains, Exact, Prefix, SafeRegex, Suffix].filter((one) => one !== "").length === 1) continue;
    const what = "exactly one of Contains, Exact, Prefix, SafeRegex or Suffix must be set";
    yield `validation failed for matcher at index ${at}: ${what}`;
  }
}

function* wasmProblems({ Protocol, ProxyType, ListenerType, PluginConfig }: WasmArguments): Problems {
  const { Runtime: runtime, Code: code } = PluginConfig.VmConfig;
  if (!["tcp", "http"].includes(Protocol)) {
    yield `unsupported Protocol ${quoteGo(Protocol)}, expected "tcp" or "http"`;
  }
  if (!isSidecar(ProxyType)) {
    yield `unsupported ProxyType ${quoteGo(ProxyType)}, only "connect-proxy" is supported`;
  }
  if (!directions.includes(ListenerType)) {
    yield `unsupported ListenerType ${quoteGo(ListenerType)}, expected "inbound" or "outbound"`;
  }
  if (!["", "v8", "wamr", "wavm", "wasmtime"].includes(runtime)) {
    yield `unsupported runtime ${quoteGo(runtime)}`;
  }
  const { Service: service, URI: uri } = code.Remote.HttpURI;
  const isLocal = code.Local.Filename !== "";
  if (isLocal === (service.Name !== "" || uri !== "")) {
    yield "VmConfig.Code must provide exactly one of Local or Remote data source";
  }
  if (!isLocal) yield* remoteProblems(code.Remote);
}

function* remoteProblems({ HttpURI, SHA256, RetryPolicy }: RemoteCode): Problems {
  if (HttpURI.Service.Name === "" || HttpURI.URI === "") {
    yield "both Service and URI are required for Remote data sources";
  }
  if (SHA256 === "") yield "SHA256 checksum is required for Remote data sources";
  const { BaseInterval: base, MaxInterval: most } = RetryPolicy.RetryBackOff;
  const durations = [
    ["HttpURI.Timeout", HttpURI.Timeout, " as a duration"],
    ["RetryBackOff.BaseInterval", base, ""],
    ["RetryBackOff.MaxInterval", most, ""],
  ] as const;
  for (const [name, text, how] of durations) {
    if (text !== "") {
      yield* decodeProblems(() => parseGoDuration(text), `failed to parse ${name} ${quoteGo(text)}${how}: `);
    }
  }
  if (RetryPolicy.NumRetries < 0) yield "RetryPolicy.NumRetries must be greater than or equal to 0";
}

const resourceTypes: readonly string[] = ["cluster", "cluster-load-assignment", "listener", "route"];

function* overrideProblems(patches: readonly OverridePatch[], type: string): Problems {
  for (const [at, patch] of patches.entries()) yield* first(patchProblems(patch), `invalid Patches[${at}]: `);
  if (!isSidecar(type)) yield unsupported("ProxyType", type, ["connect-proxy"]);
}

function* patchProblems({ ResourceFilter: filter, Op, Path, Value }: OverridePatch): Problems {
  const { ResourceType: type, TrafficDirection: direction, Services } = filter;
  const services = Services ?? [];
  if (type === "" && direction === "" && services.length === 0) yield "field ResourceFilter is required";
  if (!resourceTypes.includes(type)) yield unsupported("ResourceType", type, resourceTypes);
  if (!directions.includes(direction)) yield unsupported("TrafficDirection", direction, directions);
  if (services.length > 0 && direction !== "outbound") {
    const where = 'ResourceFilter.TrafficDirection is not "outbound"';
    yield `patch contains non-empty ResourceFilter.Services but ${where}`;
  }
  if (services.some((service) => service.Name === "")) yield "service name is required";
  if (!["add", "remove"].includes(Op)) yield unsupported("Op", Op, ["add", "remove"]);
  if (Op === "remove" && Value !== null) yield "field Value is not supported for remove operation";
  if (["", "/"].includes(Path)) yield "non-empty, non-root Path is required";
  if (Op === "add" && Value === null) {
    const how = "use an empty map to reset all fields on a message or the 'remove' op to unset fields";
    yield `non-nil Value is required; ${how}`;
  }
}

function unsupported(name: string, value: string, known: readonly string[]): string {
  if (value === "") return `field ${name} is required`;
  return `invalid ${name} '${quoteGo(value)}'; supported values: ${known.join(", ")}`;
}
