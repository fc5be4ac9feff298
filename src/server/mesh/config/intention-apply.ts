/** `Intention.Apply` writes or deletes one intention. Source of the rules: Consul's intention_endpoint.go. */
import * as codes from "../../../domain/errors/codes.ts";
import { joinName } from "../../../domain/qualified-name.ts";
import { readWrittenEntry } from "../../../state/mesh/config-entries.ts";
import * as methods from "../../../wire/rpc/intention-methods.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import { ServiceIntentions } from "../../../wire/structs/config/intentions.ts";
import { changedIntentions, withLegacyId } from "../../../wire/structs/config/rules/intention-change.ts";
import { Intention } from "../../../wire/structs/intention.ts";
import { demandReplace } from "./entry-authorization.ts";
import { planChange, type Change } from "./intention-plan.ts";
import { withNamespaces } from "./intention-reads.ts";
import { refuseUnenforceable } from "./mixed-cluster.ts";
import { endpoint, type Caller, type ScopedContext } from "../../context.ts";
import { proposeConfigEntry, proposeIntention } from "../../../fsm/mesh/config-commands.ts";
import { changeStamp } from "../../change-stamp.ts";
import { namespaceOf } from "../../../domain/namespaces.ts";
import { encodeMsgpack } from "../../../wire/schema/codec.ts";
import { checkEntryLimits } from "../../namespaces/entry-limits.ts";
import { requireMigratedIntentions } from "./legacy-intentions.ts";
import { deleteCasMinor, findConsulBefore } from "../../older-consul.ts";
import { Refusal } from "../../../state/store/refusal.ts";
import { requireDiskSpace } from "../../space/admission.ts";
import { callPrimary } from "../../acl/common.ts";
import { AbandonedError } from "../../../lib/scheduling/callers.ts";
import { awaitEarlierWrites } from "../../leader/entries-in-flight.ts";

/** Maximum check-and-set attempts under contention. */
const triesMax = 50;
/** Encoded size up to which single intentions may grow an entry outside the default namespace. */
const entryBytesMax = 512 * 1024;

export const intentionApply = endpoint({
  method: methods.intentionApply,
  handle: async (server, request, { authorizer, scope, signal, job }) => {
    const { authority, primary } = server;
    if (authority === undefined) throw new RpcError(codes.connectOff.text);
    const given = withNamespaces(request.Intention ?? Intention.zero, scope);
    if (given.SourcePeer !== "") {
      throw new RpcError("SourcePeer field is not supported on this endpoint. Use config entries instead");
    }
    // Intentions are global and written in the primary datacenter.
    if (primary !== undefined) {
      return callPrimary({ server, caller: { scope, signal } }, methods.intentionApply, request);
    }
    if (request.Mutation !== null) {
      throw new RpcError("Mutation field is internal only and must not be set via RPC");
    }
    const startMs = server.clock.monotonicMs();
    const change = await job.run(planChange({ server, scope }, authorizer, { op: request.Op, given }));
    requireMigratedIntentions(scope);
    await write({ server, scope }, { authorizer, signal }, change);
    server.metrics.timer("intention.apply", server.clock.monotonicMs() - startMs);
    // Only legacy intentions have an ID.
    return change.mutation.Value?.LegacyID || change.mutation.ID;
  },
});

/** Applies the mutation with check-and-set, retrying on conflict. */
async function write(
  { server, scope }: ScopedContext,
  { authorizer, signal }: Pick<Caller, "authorizer" | "signal">,
  { op, mutation }: Change,
): Promise<void> {
  const { consensus, settings, proposedEntries } = server.unbound ?? server;
  const name = joinName(mutation.Destination);
  let hasWaited = false;
  for (let left = triesMax; left > 0; left -= 1) {
    // The write that has won may be this one's correction.
    if (signal?.aborted === true) throw new AbandonedError();
    const before = readWrittenEntry(scope, { kind: "service-intentions", name });
    demandReplace(authorizer, before);
    const changed = changedIntentions(
      before,
      op,
      op === "delete" ? withLegacyId(before, mutation) : mutation,
    );
    if (changed.kind === "refused") throw new RpcError(changed.why);
    const { entry } = changed;
    const proposed = { kind: "service-intentions", name, entry } as const;
    if (entry === before) {
      if (hasWaited || proposedEntries.isNoOp(proposed, before)) return;
      await awaitEarlierWrites(server, { signal });
      hasWaited = true;
      continue;
    }
    requireDiskSpace(server.consensus, () => op !== "delete");

    const isGone = entry === undefined;
    if (isGone && findConsulBefore(server, deleteCasMinor) !== undefined) {
      // The mutation is atomic too, and that server applies it.
      const outcome = await proposedEntries.track(
        proposed,
        proposeIntention(consensus, { Op: op, Mutation: mutation }),
      );
      if (outcome instanceof Refusal) throw new RpcError(outcome.text);
      return;
    }

    const Entry = { ...((entry ?? before) as ServiceIntentions), ModifyIndex: before?.ModifyIndex ?? 0 };
    if (!isGone) {
      checkEntryLimits(scope, Entry);
      checkGrowth(Entry, before);
      refuseUnenforceable({ server, scope }, Entry, before);
    }

    const Op = isGone ? "delete-cas" : "upsert-cas";
    const Stamp = changeStamp(server, { caller: { authorizer } });
    const request = { Datacenter: settings.datacenter, Entry, Op, Token: "", Stamp };
    if (await proposedEntries.track(proposed, proposeConfigEntry(consensus, request))) return;
  }

  throw new RpcError(`the intentions of ${name} are being modified concurrently: try again`);
}

/** The size of a request limits other entries. One that is too large already can still be edited. Throws `RpcError`. */
function checkGrowth(entry: ServiceIntentions, before: ServiceIntentions | undefined): void {
  if (namespaceOf(entry) === "" || before === undefined) return;
  const bytes = encodeMsgpack(ServiceIntentions, entry).length;
  if (bytes > entryBytesMax && bytes > encodeMsgpack(ServiceIntentions, before).length) {
    throw new RpcError(
      `${codes.quotaExceeded.text}: the intentions of one destination may have ${entryBytesMax} bytes`,
    );
  }
}
