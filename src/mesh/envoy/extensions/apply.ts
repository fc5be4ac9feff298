/** Applies a service's Envoy extensions to its proxy's generated resources. */
import { ownValue } from "../../../lib/own-value.ts";
import { DecodeError } from "../../../lib/errors.ts";
import type { EnvoyExtension } from "../../../wire/definitions/proxy.ts";
import { otelExtension } from "../../../wire/structs/config/extensions.ts";
import { addAuthz } from "./ext-authz.ts";
import { addLua } from "./lua.ts";
import { addOtelLogging } from "./otel.ts";
import type { Parts } from "../proto.ts";
import type { Extend, ExtensionScope } from "./parts.ts";
import { override } from "./property-override.ts";
import { refuse, usableExtensions } from "./usable.ts";
import { addWasm } from "./wasm.ts";

const builtin: Readonly<Record<string, Extend>> = {
  "builtin/lua": addLua,
  "builtin/ext-authz": addAuthz,
  [otelExtension]: addOtelLogging,
  "builtin/wasm": addWasm,
  "builtin/property-override": override,
};

const isForApiGateway = ({ Arguments }: EnvoyExtension): boolean =>
  Object.entries(Arguments ?? {}).some(
    ([key, value]) => /^proxytype$/iu.test(key) && value === "api-gateway",
  );

/** Applies extensions in order, skipping any that fail. Throws `ExtensionError` if a required one fails. */
export function applyExtensions(
  parts: Parts,
  extensions: readonly EnvoyExtension[] | null,
  scope: ExtensionScope,
): Parts {
  let changed = parts;
  const fitting = (extensions ?? []).filter((one) => isForApiGateway(one) === (scope.isApiGateway ?? false));
  for (const extension of usableExtensions(fitting, scope.receiver)) {
    try {
      // Other extensions apply to the service's callers.
      changed = ownValue(builtin, extension.Name)?.(changed, extension, scope) ?? changed;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      refuse(extension, error.message, scope.receiver);
    }
  }
  return changed;
}
