/** Compares a command's flags with its input file. A flag is followed or refused, and never overruled. */
import { anyNamespace, foldNamespace } from "../domain/namespaces.ts";
import { escapeInline } from "../lib/text/characters.ts";
import { CommandFailure, type CommandContext } from "./command.ts";

export type TenancyContext = Pick<CommandContext, "host" | "err"> & {
  readonly flags: { readonly namespace?: string | undefined };
};

/** `flag` is as typed, and `found` describes the file's value. */
export function contradiction(flag: string, found: string): CommandFailure {
  return new CommandFailure(escapeInline(`Error: ${flag} contradicts the input, which has ${found}`));
}

/** Fails if the input names another namespace than `-namespace`, or else than `CONSUL_NAMESPACE`. */
export function requireSameNamespace(
  { flags, host }: TenancyContext,
  named: readonly (string | undefined)[],
): void {
  const wanted = flags.namespace || host.env["CONSUL_NAMESPACE"];
  const other = wanted && named.find((name) => name && foldNamespace(name) !== foldNamespace(wanted));
  if (!other) return;
  if (flags.namespace) throw contradiction(`-namespace=${wanted}`, `the namespace "${other}"`);
  if (wanted !== anyNamespace) throw contradiction(`CONSUL_NAMESPACE=${wanted}`, `the namespace "${other}"`);
}

/** Returns a text member in any letter case, as the agent reads it; "" if there is none. */
export function memberText(record: object, name: string): string {
  const value: unknown = Object.entries(record).findLast(
    ([key]) => key.toLowerCase() === name.toLowerCase(),
  )?.[1];
  return typeof value === "string" ? value : "";
}
