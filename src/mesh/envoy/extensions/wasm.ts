/** The `builtin/wasm` extension: runs a WebAssembly plugin on each connection or request. */
import { parseGoDuration } from "../../../lib/go/duration.ts";
import { readArguments, WasmArguments, type RemoteCode } from "../../../wire/structs/config/extensions.ts";
import { withHttpFilters } from "../filter-chains.ts";
import { durationOfNs, extension, type Message } from "../proto.ts";
import { beforeProxy, beforeRouter, insertFilter } from "./insert.ts";
import { changeFilters, clusterOfService, type Extend, type ExtensionScope } from "./parts.ts";

export const addWasm: Extend = (parts, { Arguments: given, Required: isRequired }, scope) => {
  const {
    Protocol: protocol,
    ListenerType: direction,
    PluginConfig: plugin,
  } = readArguments(WasmArguments, given);
  // A plugin is written for one protocol.
  if (protocol !== scope.protocol) return parts;
  const config = { ...pluginMembers(plugin, scope), failOpen: !isRequired };
  if (protocol === "http") {
    const type = "envoy.extensions.filters.http.wasm.v3.Wasm";
    const filter = extension("envoy.filters.http.wasm", type, { config });
    return changeFilters(
      parts,
      direction,
      (all) => withHttpFilters(all, (filters) => insertFilter(filters, filter, beforeRouter)) ?? all,
    );
  }
  const type = "envoy.extensions.filters.network.wasm.v3.Wasm";
  const filter = extension("envoy.filters.network.wasm", type, { config });
  return changeFilters(parts, direction, (all) =>
    all.some((one) => one["name"] === beforeProxy.FilterName) ? insertFilter(all, filter, beforeProxy) : all,
  );
};

function pluginMembers(plugin: WasmArguments["PluginConfig"], scope: ExtensionScope): Message {
  const { VmConfig: vm, CapabilityRestrictionConfiguration: restriction } = plugin;
  const allowed = Object.keys(restriction.AllowedCapabilities ?? {});
  const { HostEnvKeys: hostEnvKeys, KeyValues: keyValues } = vm.EnvironmentVariables;
  const hasVariables = (hostEnvKeys ?? []).length > 0 || Object.keys(keyValues ?? {}).length > 0;

  return {
    name: plugin.Name,
    rootId: plugin.RootID,
    vmConfig: {
      vmId: vm.VmID,
      runtime: `envoy.wasm.runtime.${vm.Runtime === "" ? "v8" : vm.Runtime}`,
      code:
        vm.Code.Local.Filename === ""
          ? remoteCode(vm.Code.Remote, scope)
          : { local: { filename: vm.Code.Local.Filename } },
      ...textMember(vm.Configuration),
      ...(hasVariables
        ? { environmentVariables: { hostEnvKeys: hostEnvKeys ?? [], keyValues: keyValues ?? {} } }
        : {}),
    },
    ...textMember(plugin.Configuration),
    ...(allowed.length === 0
      ? {}
      : {
          capabilityRestrictionConfig: {
            allowedCapabilities: Object.fromEntries(allowed.map((name) => [name, {}])),
          },
        }),
  };
}

function textMember(value: string): Message {
  if (value === "") return {};
  return { configuration: { "@type": "type.googleapis.com/google.protobuf.StringValue", value } };
}

function remoteCode({ HttpURI, SHA256, RetryPolicy }: RemoteCode, scope: ExtensionScope): Message {
  const { BaseInterval: base, MaxInterval: most } = RetryPolicy.RetryBackOff;
  const duration = (text: string): string => durationOfNs(Number(parseGoDuration(text)));
  const retryPolicy = {
    ...(RetryPolicy.NumRetries > 0 ? { numRetries: RetryPolicy.NumRetries } : {}),
    ...(base === ""
      ? {}
      : {
          retryBackOff: {
            baseInterval: duration(base),
            ...(most === "" ? {} : { maxInterval: duration(most) }),
          },
        }),
  };

  return {
    remote: {
      httpUri: {
        uri: HttpURI.URI,
        cluster: clusterOfService(HttpURI.Service, scope),
        timeout: HttpURI.Timeout === "" ? "1s" : duration(HttpURI.Timeout),
      },
      sha256: SHA256,
      ...(Object.keys(retryPolicy).length === 0 ? {} : { retryPolicy }),
    },
  };
}
