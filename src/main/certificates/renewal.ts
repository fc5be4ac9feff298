/** Keeps an auto-config agent's stored response current: its certificate, the CAs and the servers to join. */
import { Semaphore } from "../../lib/async/semaphore.ts";
import { messageOf } from "../../lib/errors.ts";
import type { MemberPool } from "../../ports/members.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { isServer, joinAddresses } from "../../wire/gossip/agent-tags.ts";
import { connectCaSign } from "../../wire/rpc/connect-ca-methods.ts";
import { pushedCertificate, pushedRoots, type AutoConfigResponse } from "../../wire/structs/auto-config.ts";
import { storeResponse } from "../client/auto-config-file.ts";
import { certificateRequest, hasOtherNames } from "../client/certificate-request.ts";
import { issuedTls } from "../client/issued-tls.ts";
import { followRoots, type AgentIdentity, type RenewalDeps } from "./follow-roots.ts";

export interface AutoConfigRenewalDeps extends RenewalDeps {
  readonly tls: Pick<AgentTls, "use" | "pushed">;
  readonly lan: Pick<MemberPool, "members" | "onMember">;
}

/** The content of `auto-config.json`. A failed write is logged, and rejects nothing. */
export interface StoredResponse {
  current(): AutoConfigResponse;
  update(change: (known: AutoConfigResponse) => AutoConfigResponse): Promise<void>;
  /** Repeats the last write if it has failed. */
  flush(): Promise<void>;
}

/** Starts from the auto-config response and runs until disposed. */
export function renewCertificates(
  deps: AutoConfigRenewalDeps,
  first: AutoConfigResponse,
): StoredResponse & Disposable {
  const { config, lan, log, tls } = deps;
  let known = first;
  let hasFailed = false;
  const writer = new Semaphore(1);
  // A full disk must not repeat a renewal that has succeeded.
  const persist = (): Promise<void> =>
    writer.run(async () => {
      try {
        await storeResponse(config, refreshed(deps, known));
        hasFailed = false;
      } catch (error) {
        log[hasFailed ? "debug" : "warn"]("failed to store the auto-config response", {
          error: messageOf(error),
        });
        hasFailed = true;
      }
    });

  const use = (change: Partial<AutoConfigResponse>): Promise<void> => {
    const next = { ...known, ...change };
    tls.use(issuedTls(next));
    known = next;
    return persist();
  };
  const identity: AgentIdentity = {
    activeRootId: () => known.CARoots?.ActiveRootID,
    validity: () => known.Certificate,
    hasOtherNames: hasOtherNames(config, first.Certificate?.CertPEM ?? ""),
    useRoots: (roots) => use({ CARoots: pushedRoots(roots) }),
    renew: async (signal) => use({ Certificate: await renewed(deps, signal) }),
  };

  const ending = new AbortController();
  followRoots(deps, identity, ending.signal).catch((error: unknown) =>
    log.error("certificate renewal has stopped", { error: String(error) }),
  );
  const following = lan.onMember(({ kind, member }) => {
    if ((kind === "join" || kind === "update") && isServer(member)) void persist();
  });

  return {
    current: () => known,
    update: (change) => {
      known = change(known);
      return persist();
    },
    flush: () => (hasFailed ? persist() : Promise.resolve()),
    [Symbol.dispose]: () => {
      ending.abort();
      following[Symbol.dispose]();
    },
  };
}

/** Replaces the copies in a response that a restart must not trust. */
function refreshed({ lan, tls }: AutoConfigRenewalDeps, known: AutoConfigResponse): AutoConfigResponse {
  const { Config } = known;
  // A failed server may be back at the next start.
  const RetryJoinLAN = joinAddresses(lan.members().filter(({ status }) => status !== "left"));
  return {
    ...known,
    ExtraCACertificates: tls.pushed.withoutConfigured(known.ExtraCACertificates),
    ...(Config?.Gossip &&
      RetryJoinLAN.length > 0 && { Config: { ...Config, Gossip: { ...Config.Gossip, RetryJoinLAN } } }),
  };
}

async function renewed(
  { config, rpc, tokens }: RenewalDeps,
  signal: AbortSignal,
): Promise<AutoConfigResponse["Certificate"]> {
  const { key, request } = await certificateRequest(config);
  const issued = await rpc.call(
    connectCaSign,
    { Datacenter: config.datacenter, CSR: request, Token: tokens.agent },
    signal,
  );
  return { ...pushedCertificate(issued), PrivateKeyPEM: key };
}
