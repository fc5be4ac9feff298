/** Selects the Envoy extensions that apply to a proxy. */
import { DecodeError, ProconsulError } from "../../../lib/errors.ts";
import { satisfiesConstraint, parseVersionConstraint } from "../../../lib/go/version-constraint.ts";
import type { EnvoyExtension } from "../../../wire/definitions/proxy.ts";
import { argumentProblems } from "../../../wire/structs/config/rules/extension-rules.ts";
import type { Receiver } from "../receiver.ts";

/** A required extension failed, so the proxy must not receive the update. */
export class ExtensionError extends ProconsulError {
  readonly code = "envoy-extension";
}

/** Returns the extensions with valid arguments and matching version constraints. Throws `ExtensionError`. */
export function usableExtensions(
  extensions: readonly EnvoyExtension[] | null,
  receiver: Receiver,
): readonly EnvoyExtension[] {
  return (extensions ?? []).filter((extension) => {
    try {
      const { ConsulVersion, EnvoyVersion } = extension;
      const isFor = fits(ConsulVersion, receiver.consulVersion) && fits(EnvoyVersion, receiver.envoyVersion);
      const [problem] = isFor ? argumentProblems(extension) : [];
      if (problem !== undefined) refuse(extension, problem, receiver);
      return isFor && problem === undefined;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      refuse(extension, error.message, receiver);
      return false;
    }
  });
}

/** An unknown version satisfies any constraint. */
function fits(constraint: string, version: string | undefined): boolean {
  if (constraint === "") return true;
  const conditions = parseVersionConstraint(constraint);
  return version === undefined || satisfiesConstraint(conditions, version);
}

/** Warns that an extension is skipped, or throws `ExtensionError` if it is required. */
export function refuse(
  { Name: name, Required: isRequired }: EnvoyExtension,
  reason: string,
  { warn }: Receiver,
): void {
  if (isRequired) throw new ExtensionError(`extension ${name} is required, but cannot be applied: ${reason}`);
  warn(`extension ${name} is ignored: ${reason}`);
}
