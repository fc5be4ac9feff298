// arch-ignore: the library must apply the same name constraints as the CLI, and this module is pure
import { constraintProblem, type PresentedChain, type Trust } from "../../wire/x509/constrained-host.ts";
import { builtinModule } from "../runtime.ts";
import { defaultAuthorities } from "./default-authorities.ts";

interface IdentityOptions {
  readonly checkServerIdentity: (host: string, peer: PresentedChain) => Error | undefined;
}

/** Returns the option that keeps a common name within name constraints. The settings come from `loadSocketOptions`. */
export function identityOptions({ ca }: { readonly ca?: unknown }): IdentityOptions {
  const authorities = ca === undefined ? defaultAuthorities : (): string[] => [ca].flat().map(String);

  return {
    checkServerIdentity: (host, peer) => {
      const tls = builtinModule("node:tls", "a TLS setting") as IdentityOptions;
      const { X509Certificate } = builtinModule("node:crypto", "a TLS setting") as Pick<
        Trust,
        "X509Certificate"
      >;
      const trust = { X509Certificate, authorities, nowMs: Date.now() };
      return tls.checkServerIdentity(host, peer) ?? constraintProblem(host, peer, trust);
    },
  };
}
