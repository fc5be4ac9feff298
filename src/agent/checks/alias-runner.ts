/**
 * Alias checks mirror the health of a service or node.
 *
 * The servers filter a remote target by the alias's token. A local target always passes on its status, but the name and
 * output of a failing check only if that token may read them.
 *
 * Source: Consul 1.16, for the statuses and outputs.
 */
import type { Access } from "../../acl/access.ts";
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { localOwnerId } from "../../domain/local-ids.ts";
import { messageOf } from "../../lib/errors.ts";
import { isUnexpected, unexpectedErrorLogger } from "../../lib/errors/unexpected.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { isSidecarOf } from "../registry/sidecar.ts";
import { unexpectedResult, type PollResult } from "./poll.ts";
import { followRemoteTarget } from "./remote-target.ts";
import type { CheckRunner, RunnerDeps } from "./runner.ts";
import { type QualifiedId, splitQualifiedId } from "../../domain/qualified-name.ts";

const hiddenOutput = "Aliased check failing. Its output is hidden unless this check's token may read it.";
/** Longest time between evaluations of a local alias. A change of its token's permissions sends no notification. */
const refreshIntervalMs = 60_000;

export interface AliasOptions {
  readonly checkId: string;
  /** "" means this agent. */
  readonly node: string;
  /** "" means the node itself. */
  readonly serviceId: string;
  readonly token: string;
}

/** The first result or request comes from a timer, never from this call. */
export function startAlias(deps: RunnerDeps, options: AliasOptions): CheckRunner {
  if (options.node === "") return new LocalAlias(deps, options);

  const { checkId, node, serviceId } = options;
  const stopping = new AbortController();
  const logUnexpected = unexpectedErrorLogger(deps.log, { check: checkId });
  followRemoteTarget(deps, options, {
    signal: stopping.signal,
    onChecks: (checks, exists) => {
      const ownNode = deps.state.check(checkId)?.Node ?? "";
      report(deps, options, aliasStatus(checks, { serviceId, node, exists, ownNode }));
    },
    onOutage: (error) => {
      const output = `Failure checking aliased node or service: ${messageOf(error)}`;
      report(deps, options, { status: "critical", output });
    },
    onBug: (error) => {
      logUnexpected(error);
      report(deps, options, unexpectedResult);
    },
  }).catch(logUnexpected);
  return { stop: () => stopping.abort() };
}

function localTarget({ checkId, serviceId }: AliasOptions): QualifiedId {
  return localOwnerId({ Namespace: splitQualifiedId(checkId).Namespace, ServiceID: serviceId });
}

/** Computes and stores the result of a local alias, with the output that its token may read. */
class LocalAlias implements CheckRunner {
  readonly #deps: RunnerDeps;
  readonly #options: AliasOptions;
  readonly #logUnexpected: (error: unknown) => void;
  readonly #watches: readonly Disposable[];
  #drainWatch: Disposable | undefined;
  #timer: Disposable | undefined;
  #hasChanged = false;
  #stopped = false;
  #isResolving = false;
  #reported: PollResult | undefined;

  constructor(deps: RunnerDeps, options: AliasOptions) {
    this.#deps = deps;
    this.#options = options;
    this.#logUnexpected = unexpectedErrorLogger(deps.log, { check: options.checkId });

    const owners = new Set([localTarget(options), localTarget({ ...options, serviceId: "" })]);
    this.#watches = [...owners].map((id) => deps.state.watchService(id, () => this.#onChange()));
    this.#followDrain();
    this.#onChange();
  }

  stop(): void {
    this.#stopped = true;
    for (const held of [...this.#watches, this.#drainWatch, this.#timer]) held?.[Symbol.dispose]();
  }

  refresh(): void {
    if (this.#stopped) return;
    // Comes first, so that a notification during the evaluation causes another.
    this.#hasChanged = false;
    this.#refreshIn(refreshIntervalMs);

    try {
      this.#reportTarget();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Defers the evaluation, so that one covers a whole batch of changes. */
  #onChange(): void {
    if (this.#stopped || this.#hasChanged) return;
    this.#hasChanged = true;
    this.#refreshIn(0);
  }

  #refreshIn(delayMs: number): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = this.#deps.clock.after(delayMs, () => this.refresh());
  }

  /** Returns the check of the target's drain. Its sidecar needs no query, since the servers drain that too. */
  #followDrain(): readonly HealthCheck[] {
    const { state, drains } = this.#deps;
    const target = localTarget(this.#options);
    const check = state.check(this.#options.checkId);
    if (target === "" || check === undefined) return [];
    const proxy = state.service(localOwnerId(check))?.Proxy;
    const isSidecar =
      proxy?.DestinationServiceID === this.#options.serviceId &&
      proxy.DestinationServiceName === (state.service(target)?.Service ?? proxy.DestinationServiceName);
    if (isSidecar) return [];
    this.#drainWatch ??= drains?.watch(target, () => this.#onChange());
    const drain = drains?.checkOf(target);
    return drain === undefined ? [] : [drain];
  }

  #fail(error: unknown): void {
    this.#logUnexpected(error);
    if (!this.#stopped) this.#report(unexpectedResult);
  }

  #reportTarget(): void {
    const restricted = this.#resultFor(undefined);
    if (restricted.output !== hiddenOutput) return this.#report(restricted);

    const { access } = this.#deps;
    if (access === undefined) return this.#report(this.#resultFor(allowAll));
    try {
      const authorizer = access.authorizerNow(this.#options.token);
      if (authorizer !== undefined) return this.#report(this.#resultFor(authorizer));
    } catch (error) {
      if (isUnexpected(error)) throw error;
      this.#logUnresolved(error);
      return this.#report(restricted);
    }

    // A new status must not wait for the servers. Otherwise the output stays, or a cache expiry would flip it.
    // After a bug it does wait: each flip between the two results would start another evaluation.
    const isNew = restricted.status !== this.#reported?.status && this.#reported !== unexpectedResult;
    if (isNew) this.#report(restricted);
    if (!this.#isResolving) this.#resolveAndReport(access).catch((error: unknown) => this.#fail(error));
  }

  async #resolveAndReport(access: Access): Promise<void> {
    this.#isResolving = true;
    let authorizer: Authorizer | undefined;
    try {
      authorizer = await access.authorizer(this.#options.token);
    } catch (error) {
      if (isUnexpected(error)) throw error;
      this.#logUnresolved(error);
    } finally {
      this.#isResolving = false;
    }
    if (!this.#stopped) this.#report(this.#resultFor(authorizer));
  }

  #logUnresolved(error: unknown): void {
    const fields = { check: this.#options.checkId, error: messageOf(error) };
    this.#deps.log.debug("failed to resolve the token of an alias check", fields);
  }

  #report(result: PollResult): void {
    const wasHidden = this.#reported?.output === hiddenOutput;
    this.#reported = result;
    report(this.#deps, this.#options, result);
    // The catalog would otherwise keep the previous output for `check_update_interval`.
    if (wasHidden !== (result.output === hiddenOutput)) this.#deps.state.flushCheck(this.#options.checkId);
  }

  /** Without an authorizer, only a sidecar reads anything: the checks of the instance that defines it. */
  #resultFor(authorizer: Authorizer | undefined): PollResult {
    const { state } = this.#deps;
    const { serviceId, checkId } = this.#options;
    const target = localTarget(this.#options);
    const instance = state.service(target);
    const own = state.check(checkId);

    const reader = authorizer?.in(splitQualifiedId(checkId).Namespace);
    const isSidecar = own !== undefined && isSidecarOf(state.service(localOwnerId(own)), instance);
    const mayRead = ({ Node, ServiceID, ServiceName }: HealthCheck): boolean =>
      ServiceID === ""
        ? reader?.may("node:read", Node) === true
        : isSidecar || reader?.may("service:read", ServiceName) === true;

    const checks = [...state.checksOf(target, true), ...this.#followDrain()];
    const exists = instance !== undefined;
    return aliasStatus(checks, { serviceId, node: "", exists, ownNode: own?.Node ?? "", mayRead });
  }
}

/** Stores a result, and logs a change to a failing status. */
function report({ state, log }: RunnerDeps, { checkId }: AliasOptions, { status, output }: PollResult): void {
  if (status !== "passing" && status !== state.check(checkId)?.Status) {
    // The output of the aliased check may hold secrets.
    log.warn(`Check is now ${status}`, { check: checkId, error: output.replace(/(?<=" failing): .*/su, "") });
  }

  state.updateCheck(checkId, status, output);
}

interface AliasTarget {
  readonly serviceId: string;
  readonly node: string;
  readonly exists: boolean;
  /** Node of the alias check itself. */
  readonly ownNode: string;
  /** Reports whether the output may quote a check. Default: it may. */
  readonly mayRead?: (check: HealthCheck) => boolean;
}

/** Returns the worst status among the checks of the target and of its node. */
export function aliasStatus(checks: readonly HealthCheck[], target: AliasTarget): PollResult {
  const { serviceId, node, exists, mayRead } = target;
  const counted = checks.filter((check) => isCounted(check, target));
  const critical = counted.find((check) => check.Status === "critical");

  // A check of the service proves that it exists, unless a critical check comes before it.
  const proof = counted.find((check) => check.ServiceID === serviceId || check === critical);
  if (!exists && proof?.ServiceID !== serviceId) {
    return { status: "critical", output: `Service ${serviceId} could not be found on node ${node}` };
  }

  const worst = critical ?? counted.findLast((check) => check.Status === "warning");
  if (worst === undefined) {
    return { status: "passing", output: counted.length > 0 ? "All checks passing." : "No checks found." };
  }
  return { status: worst.Status, output: mayRead?.(worst) === false ? hiddenOutput : quoted(worst) };
}

function isCounted(
  { Node, ServiceID, Type }: HealthCheck,
  { serviceId, node, ownNode }: AliasTarget,
): boolean {
  if (node !== "" && Node.toLowerCase() !== node.toLowerCase()) return false;
  if (ServiceID !== "") return ServiceID === serviceId;
  // The aliases of a node could keep each other, and themselves, unhealthy for ever.
  return Type !== "alias" || (serviceId === "" && Node !== ownNode);
}

function quoted({ Name, Output }: HealthCheck): string {
  const prefix = `Aliased check ${JSON.stringify(Name)} failing: `;
  // In a cycle of aliases, each longer output would start another round.
  return Output.includes(prefix) ? Output : prefix + Output;
}
