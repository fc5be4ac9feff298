/** `snapshot restore -prefix` and `-kind`: shows a plan, asks, and writes through the ordinary API. */
import { readOwnToken } from "../../../client/acl/tokens.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import type { StateItems } from "../../../client/snapshot/items.ts";
import { objectKinds } from "../../../client/snapshot/restore-kinds.ts";
import { planKvRestore } from "../../../client/snapshot/restore-kv.ts";
import { planObjectRestore } from "../../../client/snapshot/restore-objects.ts";
import {
  isChange,
  type RestorePlan,
  type RestoreStep,
  type StepOutcome,
} from "../../../client/snapshot/restore-plan.ts";
import { anyNamespace, foldNamespace } from "../../../domain/namespaces.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";
import { confirm } from "../../confirm.ts";
import { longWork } from "../../output/long-work.ts";
import { decodeItems, loadLiveSnapshot, loadSnapshotFile, parseKinds, parsePrefixes } from "./state.ts";
import { announced, withProgress, type Progress } from "../../output/progress.ts";

export interface PartialRestore {
  readonly client: HttpClient;
  readonly file: string;
  readonly kind: readonly string[];
  readonly prefix: readonly string[];
  readonly prune: boolean;
  readonly "include-locked": boolean;
  readonly "as-ready": boolean;
  readonly "dry-run": boolean;
  readonly yes: boolean;
}

type Output = Pick<CommandContext, "host" | "out" | "err" | "inline">;

/** Returns the exit code. Rejects with `CommandFailure`. */
export async function restorePart(context: Output, request: PartialRestore): Promise<number> {
  const { host, out, err, inline } = context;
  const kinds = parseKinds(request.kind, ["kv", ...objectKinds.keys()]);
  const prefixes = parsePrefixes(request.prefix);
  // An unset shell variable must not select every key.
  if (prefixes.includes("")) throw new CommandFailure("-prefix is empty. To restore all keys, use -kind=kv");
  const namespace = foldNamespace(request.client.namespace);
  if (namespace === anyNamespace) {
    throw new CommandFailure("A partial restore writes one namespace at a time");
  }

  const snapshot = await loadSnapshotFile(host, request.file);
  const selection = { kinds, prefixes: prefixes.length === 0 && kinds.includes("kv") ? [""] : prefixes };
  const plans = await orFail(
    makePlans(host, await decodeItems(host, snapshot, namespace), {
      ...request,
      ...selection,
      wallMs: () => host.clock.wallMs(),
    }),
    (reason) => `Error reading the cluster's state: ${reason}`,
  );

  const steps = plans.flatMap((plan) => plan.steps);
  for (const step of steps) out(inline(stepText(step)));
  out(summaryOf(steps, snapshot.index, kinds));
  for (const { warning } of plans) if (warning !== undefined) err(`Warning: ${warning}`);

  const changes = steps.filter(isChange);
  if (changes.length === 0 || request["dry-run"]) out("Nothing was changed.");
  else {
    if (!request.yes) await confirm(host);
    await applyPlans(context, plans, changes.length);
  }

  if (!request["dry-run"] && plans.some(({ isIncomplete }) => isIncomplete)) {
    throw new CommandFailure("Incomplete: some items could not be restored or pruned, as the plan says.");
  }
  return 0;
}

async function makePlans(
  host: Output["host"],
  saved: StateItems,
  request: PartialRestore & {
    readonly kinds: readonly string[];
    readonly prefixes: readonly string[];
    readonly wallMs: () => number;
  },
): Promise<readonly RestorePlan[]> {
  const { client, kinds, prefixes } = request;
  const plans: RestorePlan[] = [];
  if (prefixes.length > 0) {
    plans.push(
      await withProgress(host, "Comparing with the cluster's keys", () =>
        planKvRestore(saved, {
          ...request,
          includeLocked: request["include-locked"],
          asReady: request["as-ready"],
        }),
      ),
    );
  }

  if (kinds.some((kind) => kind !== "kv")) {
    // Only a snapshot shows all kinds at one index, unfiltered and in the form of the saved ones.
    const live = await decodeItems(
      host,
      await loadLiveSnapshot(host, client),
      foldNamespace(client.namespace),
    );
    const ownToken = kinds.includes("acl-token") ? (await readOwnToken(client)).AccessorID : "";
    plans.push(announced(host, "Comparing", () => planObjectRestore(saved, live, { ...request, ownToken })));
  }

  return plans;
}

function stepText({ action, kind, key, note }: RestoreStep): string {
  return `${action.padEnd(6)} ${kind} ${key}${note === "" ? "" : ` (${note})`}`;
}

function countText(count: number): string {
  return `${count} ${count === 1 ? "change" : "changes"}`;
}

function summaryOf(steps: readonly RestoreStep[], index: number, kinds: readonly string[]): string {
  const count = (wanted: RestoreStep["action"]): number =>
    steps.filter(({ action }) => action === wanted).length;
  const createsTargets = steps.some(
    ({ action, kind }) => action === "create" && (kind === "acl-policy" || kind === "acl-role"),
  );
  const deletesMethod = steps.some(({ action, kind }) => action === "delete" && kind === "acl-auth-method");
  return [
    `Snapshot at index ${index}: ${count("create")} to create, ${count("update")} to update, ${count("delete")} to delete, ${count("skip")} skipped.`,
    ...(count("keep") > 0
      ? [`Kept although absent from the snapshot: ${count("keep")}. -prune deletes them.`]
      : []),
    ...(createsTargets && !(kinds.includes("acl-role") && kinds.includes("acl-token"))
      ? ["Roles and tokens regain a recreated policy or role only if they are restored too: use -kind=acl."]
      : []),
    ...(deletesMethod ? ["Deleting an auth method also deletes its binding rules and its tokens."] : []),
  ].join("\n");
}

async function applyPlans(
  { host, out, err, inline }: Output,
  plans: readonly RestorePlan[],
  total: number,
): Promise<void> {
  let [applied, refused] = [0, 0];
  const record = ({ step, refusal }: StepOutcome, progress: Progress): void => {
    if (refusal === undefined) applied += 1;
    else refused += 1;
    if (refusal !== undefined) {
      progress.beside(() => err(inline(`Not applied: ${step.action} ${step.kind} ${step.key}: ${refusal}`)));
    }
  };
  const progressText = (): string =>
    `applied ${applied} of ${countText(total)}${refused === 0 ? "" : `, ${refused} refused`}. Run the command again to plan the rest`;

  await longWork(
    host,
    async ({ progress, stop }) => {
      progress.begin("Restoring", "items", total);
      try {
        for (const plan of plans) {
          for await (const outcomes of plan.apply()) {
            for (const outcome of outcomes) record(outcome, progress);
            progress.add(outcomes.length);
            if (stop.aborted) throw new CommandFailure("interrupted");
          }
        }
      } catch (error) {
        if (!(error instanceof ProconsulError)) throw error;
        throw new CommandFailure(
          `Error restoring: ${error.message}\nThe last request may have taken effect. Before it, ${progressText()}.`,
        );
      }
    },
    progressText,
  );

  if (refused > 0) throw new CommandFailure(`Incomplete: ${progressText()}.`);
  out(`Applied ${countText(total)}.`);
}
