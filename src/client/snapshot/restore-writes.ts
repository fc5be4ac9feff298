/** Applies the writes of `restore-objects.ts`. */
import { isIndefinite } from "../../domain/errors/match.ts";
import { at } from "../../lib/text/json-path.ts";
import { hasStatus } from "../../wire/structs/config/entry.ts";
import { StatusError } from "../http/errors.ts";
import type { HttpClient } from "../http/http-client.ts";
import { problemOf } from "../http/problem.ts";
import type { JsonRecord } from "../json/shape.ts";
import { apiRoute, type ApiRoute } from "../http/route.ts";
import { deleteEntry, readEntry, writeEntry } from "../mesh/config-entries.ts";
import { withoutDefaultTenancy } from "../sites/content.ts";
import { changedPaths, without, withoutDerived } from "./fields.ts";
import type { ObjectKind } from "./restore-kinds.ts";
import { modifiedText, type RestoreStep, type StepOutcome } from "./restore-plan.ts";

export interface ObjectWrite {
  readonly step: RestoreStep;
  readonly rules: ObjectKind;
  /** The item's ID or name in the cluster. */
  readonly id: string;
  /** The item's index at the time of the plan; 0 if it was absent. */
  readonly modifyIndex: number;
  /** Absent for a deletion. */
  readonly body: JsonRecord | undefined;
  /** The item at the time of the plan. Needed only for entries with a `Status`. */
  readonly planned?: JsonRecord | undefined;
}

/** Repeats refused writes while others succeed: an entry may be valid only after one that comes later. */
export async function* applyWrites(
  client: HttpClient,
  writes: readonly ObjectWrite[],
): AsyncGenerator<readonly StepOutcome[]> {
  for (let pending = writes; pending.length > 0;) {
    const refused = new Map<ObjectWrite, string>();
    for (const write of pending) {
      try {
        yield [{ step: write.step, refusal: (await applyWrite(client, write)) ? undefined : modifiedText }];
      } catch (error) {
        if (!(error instanceof StatusError) || error.status > 500) throw error;
        // Servers refuse with status 500 too.
        if (error.status === 500 && isIndefinite(error.body)) throw error;
        refused.set(write, error.body);
      }
    }
    if (refused.size === pending.length) {
      yield [...refused].map(([{ step }, refusal]) => ({ step, refusal }));
      return;
    }
    pending = [...refused.keys()];
  }
}

/** The servers' controller may write a status again at any time. */
const statusRetriesMax = 10;

/** Returns false if the entry changed after the plan, other than in its `Status`. */
async function applyEntry(
  client: HttpClient,
  { step, id, modifyIndex, body, planned }: ObjectWrite,
): Promise<boolean> {
  const key = { kind: step.kind, name: id };
  const contentOf = (entry: JsonRecord): unknown =>
    withoutDefaultTenancy(without(withoutDerived(entry), ["Kind", "Status"]));
  let index = modifyIndex;
  for (let retries = 0; ; retries += 1) {
    if (await (body === undefined ? deleteEntry(client, key, index) : writeEntry(client, body, index))) {
      return true;
    }
    if (planned === undefined || !hasStatus(step.kind) || retries === statusRetriesMax) return false;

    const current = await readEntry(client, key, { consistent: true }).catch((error: unknown) => {
      if (problemOf(error)?.kind === "missing") return undefined;
      throw error;
    });
    if (current === undefined || changedPaths(contentOf(planned), contentOf(current)).length > 0) {
      return false;
    }
    index = Number(current["ModifyIndex"]);
  }
}

/** Returns the present index of a write's item; 0 if it is absent. */
export function currentIndex(client: HttpClient, { step, rules, id }: ObjectWrite): Promise<number> {
  const route =
    rules.routes?.item("GET", id) ?? apiRoute("GET /v1/config/{kind}/{name}", { kind: step.kind, name: id });
  return readIndex(client, route);
}

/** Returns false if the item changed after the plan. */
async function applyWrite(client: HttpClient, write: ObjectWrite): Promise<boolean> {
  const { step, rules, id, modifyIndex, body } = write;
  const { routes } = rules;
  if (routes === undefined) return applyEntry(client, write);
  const isNew = step.action === "create";
  // These routes have no check-and-set. A read just before the write leaves a gap of one request.
  if (!(isNew && rules.hasGeneratedId)) {
    const current = await currentIndex(client, write);
    if (current === 0 && body === undefined) return true;
    if (current !== modifyIndex) return false;
  }
  const route = isNew ? routes.create : routes.item(body === undefined ? "DELETE" : "PUT", id);
  await client.send({ ...route, json: body });
  return true;
}

/** Returns 0 for an absent item. */
async function readIndex(client: HttpClient, route: ApiRoute): Promise<number> {
  try {
    const reply = await client.json({ ...route, query: { consistent: "" } });
    // A prepared query comes in a list.
    return Number(at(Array.isArray(reply) ? reply[0] : reply, "ModifyIndex") ?? 0);
  } catch (error) {
    if (problemOf(error)?.kind === "missing") return 0;
    throw error;
  }
}
