/** The `Override.*` endpoints. Like maintenance mode, they work on a short disk: the catalog bounds their records. */
import * as codes from "../../domain/errors/codes.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { type Authorizer, requirePermission } from "../../acl/authorizer.ts";
import { permits } from "../../acl/declared-checks.ts";
import { nodeRead, serviceWrite } from "../../wire/acl/row-checks.ts";
import { overrideLimits } from "../../domain/overrides/limits.ts";
import { assert } from "../../lib/assert.ts";
import { mapSliced } from "../../lib/async/sliced-work.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { notUnderstood } from "../../fsm/command.ts";
import { overrideCommand } from "../../fsm/overrides/command.ts";
import { propose, proposeLarge } from "../../fsm/propose.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { features } from "../../wire/gossip/features.ts";
import { overrideApply, overrideApplyNode } from "../../wire/overrides/methods.ts";
import {
  isOverrideOp,
  type ChangedOverrides,
  type OverrideRequest,
  type OverrideTarget,
} from "../../wire/overrides/structs.ts";
import { tenantsOf } from "../../state/namespaces/node-tenants.ts";
import type { Scope } from "../../state/store/scope.ts";
import { getNode, getService, ownerKey } from "../../state/catalog/tables.ts";
import { getOverride, instanceTarget, nodeTarget, settingsOf } from "../../state/overrides/table.ts";
import { startsOverride, settingKindOf } from "../../state/overrides/change.ts";
import { endangeredServices, type EndangeredService } from "../../state/overrides/guard.ts";
import { changeStamp } from "../change-stamp.ts";
import { rowFilter } from "../endpoints/filter.ts";
import { invalidOverride, matchesSelector, measureTargets, selectTargets } from "./selection.ts";
import { refuseSkewedSidecars } from "./sidecar-weights.ts";
import { shownOverride, overrideListEndpoint } from "./list.ts";

/** Services that a refusal names. */
const namedMax = 5;
/** Larger targets wait for memory, and are encoded in time slices. */
const smallTargetsBytesMax = 8 * 1024;
/** Size of a command without its targets. */
const termsBytesMax = 1024;
const unmeteredDurationNsMin = 60e9;

const applyToInstances = endpoint({
  method: overrideApply,
  isUnmetered: startsDrain,
  exemptionKey: ({ Node, ServiceID }) => ownerKey(Node, ServiceID),
  handle: async (server, request, caller) => {
    validate(request);
    if (request.ServiceName === "" && (request.Node === "" || request.ServiceID === "")) {
      throw invalidOverride("select a service, or a node and a service ID");
    }
    const filter = rowFilter({ server, caller }, request, CheckServiceNode);
    const view = currentView(caller);
    const targets = await caller.job.run(
      selectTargets(view, request, { authorizer: caller.authorizer, filter }),
    );
    return change({ server, caller, view }, request, targets);
  },
});

const applyToNode = endpoint({
  method: overrideApplyNode,
  handle: async (server, request, caller) => {
    validate(request);
    const view = currentView(caller, request.Node);
    const node = getNode(view, request.Node);
    const record = getOverride(view, nodeTarget(request.Node));
    const name = (node ?? record)?.Node ?? request.Node;
    if (!permits(caller.authorizer, nodeRead, name)) throw new PermissionDeniedError();
    requirePermission(caller.authorizer, "node:write", name);
    const subject = startsOverride(request.Op) ? node : record?.[settingKindOf(request.Op)];
    return change({ server, caller, view }, request, subject ? [nodeTarget(name)] : []);
  },
});

/** Copies the caller's namespace, and those with instances on `node`. */
function currentView({ scope }: Caller, node?: string): Scope {
  const live = scope.unwatched("a write does not block");
  return live.frozen(
    node === undefined ? [] : tenantsOf(live.partition, node).map(({ namespace }) => namespace),
  );
}

/** As with maintenance, no rate refuses this. To repeat it takes a write that does count, or a minute. */
function startsDrain(request: OverrideRequest, scope: Scope, caller: Pick<Caller, "authorizer">): boolean {
  const { Op, Node, ServiceID, Filter, Duration } = request;
  const service = Op === "drain" && ServiceID !== "" ? getService(scope, Node, ServiceID) : undefined;
  if (service === undefined || Filter !== "" || !matchesSelector(request, instanceTarget(Node, service))) {
    return false;
  }
  // A request that will be denied must not hold the instance's exemption.
  if (!permits(caller.authorizer, serviceWrite, service.Service)) return false;
  const isLasting = Duration === 0 || Duration >= unmeteredDurationNsMin;
  return isLasting && settingsOf(scope, Node, service).Drain === null;
}

function validate({ Op, Weight, Reason, Duration }: OverrideRequest): void {
  if (!isOverrideOp(Op)) throw invalidOverride("unknown operation");
  if (Op === "weight" && (Weight < 1 || Weight > overrideLimits.weight)) {
    throw invalidOverride(
      `the weight must be from 1 to ${overrideLimits.weight}; drain an instance to stop its traffic`,
    );
  }
  if (Duration < 0) throw invalidOverride("the duration must not be negative");
  if (utf8ByteString(Reason).length > overrideLimits.reasonBytes) {
    throw invalidOverride(`the reason has at most ${overrideLimits.reasonBytes} bytes`);
  }
  if (/\p{Cc}/u.test(Reason)) throw invalidOverride("the reason must not contain control characters");
}

async function change(
  { server, caller, view }: { readonly server: ServerContext; readonly caller: Caller; readonly view: Scope },
  { Op, Node, ServiceID, Weight, Reason, Duration, Force }: OverrideRequest,
  Targets: readonly OverrideTarget[],
): Promise<ChangedOverrides> {
  const { authorizer, job } = caller;
  if (startsOverride(Op)) server.consensus.gate.require(features.overrides);
  if (Targets.length === 0) return unchanged(Op);

  const bytes = await job.run(measureTargets(Op, Targets));
  // The state machine decides. This only keeps a drain that is bound to fail out of the log.
  if (Op === "drain" && !Force) {
    refuseEndangered(authorizer, await job.run(endangeredServices(view, Targets)));
  }
  if (Op === "weight") await job.run(refuseSkewedSidecars(view, Targets, authorizer));

  const isLarge = bytes > smallTargetsBytesMax;
  // The request does not tell this size. Targets carry their authorized names, so they stay valid during the wait.
  using claim = isLarge ? job.claimProposal() : undefined;
  await claim?.acquire(bytes, caller.signal);

  const body = {
    Op,
    Targets,
    Weight,
    Reason,
    Duration,
    Force,
    Stamp: changeStamp(server, { caller: { authorizer } }),
  };
  const outcome = await (isLarge
    ? proposeLarge(server.consensus, overrideCommand, {
        body,
        capacity: bytes + termsBytesMax,
        clock: server.clock,
      })
    : propose(server.consensus, overrideCommand, body));
  assert(outcome !== notUnderstood, "a leader understands its own command");
  refuseEndangered(authorizer, outcome.endangered);
  if (outcome.changed.length === 0) return unchanged(Op);

  const showing = mapSliced(outcome.changed, (record) => {
    const isKnown = Node !== "" && (ServiceID !== "" || record.ServiceID === "");
    const isShown = isKnown || permits(authorizer, nodeRead, record.Node);
    return shownOverride(view, isShown ? record : { ...record, Node: "", ServiceID: "" }, authorizer);
  });
  return { Overrides: await job.run(showing) };
}

function unchanged(op: string): ChangedOverrides {
  if (!startsOverride(op)) return { Overrides: [] };
  throw new RpcError(`${codes.noOverrideTarget.text}: the catalog has no such instance or node`);
}

/** Neither names nor counts the services that the caller cannot read. */
function refuseEndangered(authorizer: Authorizer, endangered: readonly EndangeredService[]): void {
  if (endangered.length === 0) return;
  const names: string[] = [];
  for (const { namespace, name } of endangered) {
    if (names.length === namedMax) break;
    if (authorizer.in(namespace).may("service:read", name)) {
      names.push(quoteGo(name) + (namespace === "" ? "" : ` in namespace ${quoteGo(namespace)}`));
    }
  }
  const subject =
    names.length === 0
      ? "a service"
      : names.join(", ") + (names.length < endangered.length ? " and more" : "");
  throw new RpcError(
    `${codes.lastPassingInstance.text}: the drain would leave ${subject} without a passing instance; force it to drain anyway`,
  );
}

export const overrideEndpoints: readonly AnyEndpoint[] = [
  overrideListEndpoint,
  applyToInstances,
  applyToNode,
];
