/** Renews and persists an auto-config agent's certificate and CA roots. */
import { connectCaSign } from "../../wire/rpc/connect-ca-methods.ts";
import { pushedCertificate, pushedRoots, type AutoConfigResponse } from "../../wire/structs/auto-config.ts";
import { certificateRequest, issuedTls, persistAutoConfig } from "../client/auto-config.ts";
import { followRoots, type AgentIdentity, type RenewalDeps } from "./follow-roots.ts";

/** Starts from the auto-config response and runs until disposed. */
export function renewCertificates(deps: RenewalDeps, first: AutoConfigResponse): Disposable {
  const ending = new AbortController();
  followRoots(deps, identityOf(deps, first), ending.signal).catch((error: unknown) =>
    deps.log.error("certificate renewal has stopped", { error: String(error) }),
  );
  return { [Symbol.dispose]: () => ending.abort() };
}

function identityOf(deps: RenewalDeps, first: AutoConfigResponse): AgentIdentity {
  let known = first;
  const use = async (next: AutoConfigResponse): Promise<void> => {
    deps.tls.use(issuedTls(next));
    await persistAutoConfig(deps.config, next);
    known = next;
  };
  return {
    activeRootId: () => known.CARoots?.ActiveRootID,
    validity: () => known.Certificate,
    useRoots: (roots) => use({ ...known, CARoots: pushedRoots(roots) }),
    renew: async (signal) => use({ ...known, Certificate: await renewed(deps, signal) }),
  };
}

async function renewed(
  { config, rpc }: RenewalDeps,
  signal: AbortSignal,
): Promise<AutoConfigResponse["Certificate"]> {
  const { key, request } = await certificateRequest(config);
  const { settings, datacenter } = config;
  const token = settings.text("acl.tokens.agent") ?? settings.text("acl.tokens.default") ?? "";
  const issued = await rpc.call(
    connectCaSign,
    { Datacenter: datacenter, CSR: request, Token: token },
    signal,
  );
  return { ...pushedCertificate(issued), PrivateKeyPEM: key };
}
