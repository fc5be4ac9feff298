/** Keeps a client agent's CA roots current, and renews its certificate before expiry and after a root rotation. */
import type { AgentTokens } from "../../agent/access/tokens.ts";
import { isInFuture, renewalWindow, rotationSpreadMs } from "../../agent/leaf-certificates/renewal.ts";
import type { Config } from "../../config/config.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import { runBlockingQueries } from "../../lib/async/blocking-queries.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { connectCaRoots } from "../../wire/rpc/connect-ca-methods.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import type { IndexedCaRoots, IssuedCert } from "../../wire/structs/connect-ca.ts";

const retryMs = 10_000;
/** Maximum wait of the blocking query for roots. Renewal is checked after each query. */
const waitMaxMs = 300_000;
/** Minimum time between two renewals by age, even of a short-lived certificate. */
const lifeMinMs = 60_000;

export interface RenewalDeps {
  readonly config: Config;
  readonly rpc: Rpc;
  readonly tokens: Pick<AgentTokens, "agent" | "onUpdate">;
  readonly tls: Pick<AgentTls, "use">;
  readonly clock: Clock;
  readonly log: Log;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

/** The certificate and roots in use, from `auto_config` or `auto_encrypt`. */
export interface AgentIdentity {
  activeRootId(): string | undefined;
  validity(): Pick<IssuedCert, "ValidAfter" | "ValidBefore"> | null;
  useRoots(roots: IndexedCaRoots): Promise<void>;
  /** True if the servers refuse the certificate. Absent if a renewal needs the old one. */
  isRefused?(): Promise<boolean>;
  /** True if the first certificate has other names than the configured ones. */
  readonly hasOtherNames?: boolean;
  /** Requests a new certificate, and puts it to use. */
  renew(signal: AbortSignal): Promise<void>;
}

/** Runs until `signal` aborts. */
export async function followRoots(
  deps: RenewalDeps,
  identity: AgentIdentity,
  signal: AbortSignal,
): Promise<void> {
  const { config, rpc, tokens, clock, log } = deps;
  let dueMs = dueOf(deps, identity);
  let scheduledMs = clock.wallMs();
  let index = 0;
  let hasFailed = false;
  let attemptCount = 0;
  let needsNames = identity.hasOtherNames === true;
  /** The agent token at the last success. */
  let token = tokens.agent;

  const renew = async (): Promise<void> => {
    const used = tokens.agent;
    await identity.renew(signal);
    token = used;
    needsNames = false;
    scheduledMs = clock.wallMs();
    dueMs = Math.max(dueOf(deps, identity), clock.wallMs() + lifeMinMs);
    log.info("renewed the certificate of this agent");
  };

  await runBlockingQueries({
    clock,
    signal,
    query: async () => {
      // Comes first, because an expired certificate cannot query the roots.
      if (clock.wallMs() >= dueMs || isInFuture(scheduledMs, clock.wallMs())) await renew();
      else if (hasFailed && (tokens.agent !== token || (await identity.isRefused?.()) === true)) {
        // A rebuilt cluster refuses the certificates of the lost CA.
        attemptCount += 1;
        await renew().catch((error: unknown) =>
          log.warn("requests fail, and the servers issued no new certificate", { error: messageOf(error) }),
        );
      }

      const waitMs = Math.min(waitMaxMs, Math.max(1_000, dueMs - clock.wallMs()));
      const request = DCSpecificRequest.make({
        Datacenter: config.datacenter,
        MinQueryIndex: index,
        MaxQueryTime: Math.round(waitMs) * millisecondNs,
      });
      const roots = await rpc.call(connectCaRoots, request, signal);

      hasFailed = false;
      attemptCount = 0;
      token = tokens.agent;

      const isOther = roots.ActiveRootID !== identity.activeRootId();
      // Spread out renewals after a root rotation, because servers rate-limit signing.
      if (isOther) dueMs = Math.min(dueMs, clock.wallMs() + deps.random(rotationSpreadMs));
      if (roots.Index !== index || isOther) await identity.useRoots(roots);
      index = roots.Index;

      // Comes last, because a refused name must not keep the agent from following the roots.
      if (needsNames) {
        await renew().catch((error: unknown) =>
          log.warn("the certificate keeps its old names, will retry", { error: messageOf(error) }),
        );
      }
    },

    failed: (error) => {
      hasFailed = true;
      // Failures before renewal is due are harmless: no server may be known yet.
      const level = clock.wallMs() < dueMs ? "debug" : "warn";
      log[level]("the agent certificate has not been renewed yet, will retry", { error: messageOf(error) });
      return backoffMs({ firstMs: retryMs, maxMs: 6 * retryMs }, attemptCount) + deps.random(retryMs);
    },
    wait: (delayMs) => pauseRetry(deps, delayMs, signal),
  });
}

/** Waits after a failed request for a certificate. A new token ends the wait, since the old one may be the cause. */
export function pauseRetry(
  { clock, tokens }: RenewalDeps,
  delayMs: number,
  signal: AbortSignal,
): Promise<void> {
  return pauseOrChange((wake) => tokens.onUpdate(wake), { clock, delayMs, signal });
}

function dueOf({ clock, random }: RenewalDeps, identity: AgentIdentity): number {
  const nowMs = clock.wallMs();
  const issued = identity.validity();
  const life = { fromMs: issued?.ValidAfter ?? nowMs, toMs: issued?.ValidBefore ?? nowMs };
  const { fromMs, toMs } = renewalWindow(life, nowMs);
  return fromMs + random(Math.max(1, Math.floor(toMs - fromMs)));
}
