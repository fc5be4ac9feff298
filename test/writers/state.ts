/**
 * Reads the whole state of the federation, and lists the changes between two states.
 *
 * A change has the key `DATACENTER KIND NAMESPACE/NAME`. Objects of the whole cluster are in `default`.
 *
 * | Kind | Name |
 * |-|-|
 * | `key`, `queue-settings` | the key or prefix |
 * | `node`, `service`, `check`, `override` | `NODE`, or `NODE/ID`; the service's name for its override |
 * | `agent-service`, `agent-check` | the ID at `host-1` |
 * | `policy`, `role`, `auth-method`, `namespace`, `peering`, `mirror`, `event` | the name |
 * | `token`, `binding-rule`, `session`, `prepared-query`, `invitation` | the name, else the description, else the ID |
 * | `service-intentions` and the other config entries | the name |
 * | `system-metadata` | the key of a health floor, or of the feature gates |
 * | `autopilot`, `ca-config` | the kind |
 *
 * Other tables have the kinds of `snapshot diff`. Replicated objects appear only under dc1. A renamed object appears
 * under its old name, and a repeated name gets the suffix ` (again)`. Fields omit the object's own `Namespace`, a key's
 * `Key`, indexes, hashes and the times of writes.
 */
import { until } from "../../src/runtime/testing/until.ts";
import type { Datacenter, Federation, Json } from "./federation.ts";
import {
  decodeBase64,
  flatten,
  isReplicated,
  readStoredObjects,
  type Fields,
  type StoredObject,
} from "./stored-objects.ts";

/** Objects by their whole identity. */
export type State = ReadonlyMap<string, { readonly label: string; readonly fields: Fields }>;

/** Waits until the agents have synced, dc2 has replicated, and deletions have finished. */
export function readState(federation: Federation): Promise<State> {
  const read = async (): Promise<State> => {
    const [dc1, dc2] = await Promise.all([
      readDatacenter(federation, "dc1"),
      readDatacenter(federation, "dc2"),
    ]);

    const lag = changesBetween(replicasOf(dc2), replicasOf(dc1));
    if (Object.keys(lag).length > 0) {
      // Nothing is paused, but this starts the next round at once instead of within a second.
      await federation.call({ datacenter: "dc2", namespace: "default" }, "PUT /v1/operator/replication");
      throw new Error(`dc2 has not replicated ${JSON.stringify(lag)}`);
    }

    const own = dc2.filter((object) => !isReplicated(object));
    return new Map([...stateOf("dc1", dc1), ...stateOf("dc2", own)]);
  };
  return until("a settled state", read, { timeoutMs: 25_000 });
}

/** Maps each changed object to `"deleted"`, `{ created: FIELDS }`, or its changed fields (`null` if removed). */
export function changesBetween(before: State, after: State): Record<string, unknown> {
  const changes: Record<string, unknown> = {};
  const add = (label: string, change: unknown): void => {
    if (label in changes) add(`${label} (again)`, change);
    else changes[label] = change;
  };

  for (const [id, { label, fields }] of before) {
    const now = after.get(id)?.fields;
    if (now === undefined) add(label, "deleted");
    if (now === undefined || now === fields) continue;

    const paths = Object.keys({ ...fields, ...now }).filter((path) => fields[path] !== now[path]);
    if (paths.length > 0) add(label, Object.fromEntries(paths.map((path) => [path, now[path] ?? null])));
  }

  for (const [id, { label, fields }] of after) if (!before.has(id)) add(label, { created: { ...fields } });
  return changes;
}

function stateOf(datacenter: Datacenter, objects: readonly StoredObject[]): State {
  return new Map(
    objects.map(({ kind, namespace, id, name, fields }) => {
      const prefix = `${datacenter} ${kind} ${namespace}/`;
      return [prefix + id, { label: prefix + name, fields }];
    }),
  );
}

/** Each datacenter keeps its own status of a gateway or route, and its own names in links. */
const unreplicatedFields = /^(?:Status\.|(?:Policies|Roles|ACLs\.\w+)\.\d+\.)/u;

function replicasOf(objects: readonly StoredObject[]): State {
  const replicas = objects.filter(isReplicated).map((object) => {
    const fields = Object.entries(object.fields).filter(([path]) => !unreplicatedFields.test(path));
    return { ...object, fields: Object.fromEntries(fields) };
  });
  return stateOf("dc2", replicas);
}

/** Throws while a sync or a deletion is pending. */
async function readDatacenter(federation: Federation, datacenter: Datacenter): Promise<StoredObject[]> {
  const [stored, local] = await Promise.all([
    readStoredObjects(federation, datacenter),
    readAgentObjects(federation, datacenter),
  ]);

  const deleting = stored.find(({ fields }) => "DeletedAt" in fields);
  if (deleting !== undefined) throw new Error(`${datacenter} is still deleting ${deleting.name}`);

  // Registrations sync before their response. Only a check's status follows later.
  for (const { namespace, id, fields } of local.filter(({ kind }) => kind === "agent-check")) {
    const synced = stored.find(
      (row) => row.kind === "check" && row.namespace === namespace && row.id === `host-1/${id}`,
    );
    if (synced !== undefined && synced.fields["Status"] !== fields["Status"]) {
      throw new Error(`${datacenter} has not synced the check ${id}`);
    }
  }
  return [...stored, ...local];
}

async function readAgentObjects(federation: Federation, datacenter: Datacenter): Promise<StoredObject[]> {
  const objects: StoredObject[] = [];
  for (const namespace of ["default", "team"] as const) {
    for (const kind of ["service", "check"]) {
      const rows = await federation.call({ datacenter, namespace }, `GET /v1/agent/${kind}s`);
      for (const [id, row] of Object.entries(rows)) {
        objects.push({ kind: `agent-${kind}`, namespace, id, name: id, fields: flatten(row) });
      }
    }
  }

  const namespace = "default";
  for (const event of await federation.call<Json[]>({ datacenter, namespace }, "GET /v1/event/list")) {
    const fields = flatten({ ...event, ID: "", LTime: 0, Version: 0, Payload: decodeBase64(event.Payload) });
    objects.push({ kind: "event", namespace, id: event.ID, name: event.Name, fields });
  }
  return objects;
}
