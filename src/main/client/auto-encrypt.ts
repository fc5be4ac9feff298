/**
 * `auto_encrypt.tls`: a client gets its certificate from the servers and renews it as `auto_config` does.
 *
 * Until it has one, it makes no other RPCs, since they would be plaintext. Source: Consul's auto-config package.
 */
import type { ClusterGuard } from "../../agent/servers/cluster-guard.ts";
import type { Router } from "../../agent/servers/router.ts";
import { addedJitter, Backoff } from "../../lib/async/backoff.ts";
import { messageOf } from "../../lib/errors.ts";
import { hostPort, type Net } from "../../lib/net.ts";
import { waitForWake } from "../../lib/async/pause.ts";
import { callOnce } from "../../rpc/single-call.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { autoEncryptSign, type SignedResponse } from "../../wire/rpc/auto-encrypt-methods.ts";
import { CaSignRequest } from "../../wire/structs/connect-ca.ts";
import {
  followRoots,
  pauseRetry,
  type AgentIdentity,
  type RenewalDeps,
} from "../certificates/follow-roots.ts";
import { certificateRequest } from "./certificate-request.ts";

const callTimeoutMs = 30_000;
const retryPolicy = { firstMs: 1_000, maxMs: 60_000 };

export interface AutoEncryptionDeps extends RenewalDeps {
  readonly tls: AgentTls;
  readonly net: Net;
  readonly guard: Pick<ClusterGuard, "isLockedOut">;
  readonly servers: Pick<Router, "findServer" | "notifyFailedServer" | "onServer">;
}

/** A server's response, with the private key of its certificate. */
type Certified = SignedResponse & { readonly key: string };

/** Obtains and renews the agent's certificate until disposed. */
export function autoEncryption(deps: AutoEncryptionDeps): Disposable {
  const ending = new AbortController();
  keepCertified(deps, ending.signal).catch((error: unknown) =>
    deps.log.error("certificate requests have stopped", { error: String(error) }),
  );
  return { [Symbol.dispose]: () => ending.abort() };
}

async function keepCertified(deps: AutoEncryptionDeps, signal: AbortSignal): Promise<void> {
  const { log, random } = deps;
  const backoff = new Backoff(retryPolicy, addedJitter(random));
  while (!signal.aborted) {
    try {
      const identity = identityOf(deps, await getCertificate(deps, signal));
      log.info("automatically upgraded to TLS");
      return await followRoots(deps, identity, signal);
    } catch (error) {
      if (signal.aborted) return;
      log.error("the servers issued no certificate", { error: messageOf(error) });
      await pauseRetry(deps, backoff.nextMs(), signal);
    }
  }
}

/** Puts the first certificate to use. */
function identityOf(deps: AutoEncryptionDeps, first: Certified): AgentIdentity {
  let known = first;
  const use = (next: Certified): void => {
    deps.tls.use({
      cert: next.IssuedCert.CertPEM,
      key: next.key,
      serverAuthorities: next.ManualCARoots ?? [],
      clientAuthorities: (next.ConnectCARoots.Roots ?? []).map(({ RootCert }) => RootCert),
      verifyServerHostname: next.VerifyServerHostname,
    });
    known = next;
  };
  use(first);
  return {
    activeRootId: () => known.ConnectCARoots.ActiveRootID,
    validity: () => known.IssuedCert,
    useRoots: (ConnectCARoots) => Promise.try(() => use({ ...known, ConnectCARoots })),
    isRefused: () => deps.guard.isLockedOut(),
    renew: async (signal) => use(await getCertificate(deps, signal)),
  };
}

async function getCertificate(deps: AutoEncryptionDeps, signal: AbortSignal): Promise<Certified> {
  const { config, tls, net, clock, log, servers, tokens } = deps;
  const server = await firstServer(deps, signal);
  const { datacenter } = config;
  const made = await certificateRequest(config);
  log.debug("making AutoEncrypt.Sign RPC", { addr: hostPort(server.rpc) });
  try {
    const connection = await tls.connectUncertified(net, server.rpc, { timeoutMs: callTimeoutMs });
    const request = CaSignRequest.make({ Datacenter: datacenter, CSR: made.request, Token: tokens.agent });
    const reply = await callOnce(connection, clock, {
      method: autoEncryptSign,
      request,
      timeoutMs: callTimeoutMs,
      signal,
    });
    return { ...reply, key: made.key };
  } catch (error) {
    servers.notifyFailedServer(server);
    throw error;
  }
}

/** Waits until a server is known, and returns it. */
async function firstServer(
  { servers }: AutoEncryptionDeps,
  signal: AbortSignal,
): Promise<NonNullable<ReturnType<Router["findServer"]>>> {
  for (;;) {
    const known = servers.findServer();
    if (known !== undefined) return known;
    await waitForWake((wake) => servers.onServer(wake), signal);
    signal.throwIfAborted();
  }
}
