/** Builds a register from each kind of object. It has only two values, so most writes could pass for a repetition. */
import type { Rng } from "../../../src/lib/rng.ts";
import { tableOf, type Step } from "./model.ts";

export interface Reply {
  /** 0 without a response. */
  readonly status: number;
  readonly text: string;
  /** The request has certainly had no effect. */
  readonly isUnsent?: boolean;
}

/** Sends a request such as `PUT /v1/kv/a`. */
export type Send = (line: string, body?: object | string) => Promise<Reply>;

/** One object. Its methods resolve to `undefined` if they have neither learned nor changed anything. */
export interface Subject {
  readonly initial: string;
  write(send: Send, rng: Rng): Promise<Step | undefined>;
  read(send: Send): Promise<Step | undefined>;
  /** True once no write can bring the object back. */
  isGone(): boolean;
  /** Deletes the object after its history has ended. */
  readonly removal?: Request;
}

/** Under its read lease, a leader answers the writes of these kinds without asking a quorum. */
export const leaseKinds: readonly string[] = ["key", "session and lock", "catalog service", "service lease"];

export interface Kind {
  readonly name: string;
  /** Rejects if a request fails. */
  open(send: Send, name: string): Promise<Subject>;
}

type Request = readonly [line: string, body?: object | string];

interface Register {
  /** Creates the object with the value 1, under a new ID. Later writes then cannot create it. */
  readonly create?: Request;
  /** Other objects that it needs. */
  readonly setUp?: readonly Request[];
  set(value: number, id: string): Request;
  remove(id: string): Request;
  get(id: string): string;
  /** The path of each field that holds the value. The object is absent without the first. */
  readonly fields: readonly string[];
  /** The path of a field that marks the object as deleted. */
  readonly deleted?: string;
  /** Matches a reply to a write which says that the object is absent. */
  readonly missing?: RegExp;
}

const absent = "absent";
const states = [absent, "1", "2"];
const always = (to: string) => tableOf(states, () => to);
const only = (state: string) => ({ [state]: state });
const notFound = /does not exist|cannot find|non-existent|Query not found|Requested .* not found/iu;

export async function demand(send: Send, [line, body]: Request): Promise<unknown> {
  const { status, text } = await send(line, body);
  if (status !== 200) throw new Error(`${line}: ${status} ${text}`);
  return text === "" ? undefined : JSON.parse(text);
}

/** Follows a path such as `0.Service.Port`. */
function valueAt(json: unknown, path: string): unknown {
  return path.split(".").reduce((value, key) => (value as Record<string, unknown> | undefined)?.[key], json);
}

function valuesOf({ fields, deleted }: Register, reply: unknown): string[] {
  const found = fields.map((path) => valueAt(reply, path));
  if (found[0] === undefined || (deleted !== undefined && valueAt(reply, deleted))) return [];
  return [...new Set(found.map((field) => /\d|allow|deny/u.exec(String(field))?.[0] ?? "nothing"))].map(
    (value) => ({ allow: "1", deny: "2" })[value] ?? value,
  );
}

function register(name: string, describe: (name: string) => Register): Kind {
  const open = async (first: Send, objectName: string): Promise<Subject> => {
    const described = describe(objectName);
    const { create, setUp = [], set, remove, get, missing = notFound } = described;
    for (const request of setUp) await demand(first, request);
    const created = create && (await demand(first, create));
    const id = (valueAt(created, "AccessorID") ?? valueAt(created, "ID") ?? objectName) as string;
    let isGone = false;

    const write: Subject["write"] = async (send, rng) => {
      const value = rng.chance(1, create ? 8 : 3) ? undefined : 1 + rng.below(2);
      const { status, text, isUnsent } = await send(...(value === undefined ? remove(id) : set(value, id)));
      if (isUnsent === true) return undefined;
      const verb = value === undefined ? "delete" : `write ${value}`;
      if (missing.test(text)) return { text: `${verb}: not found`, transitions: only(absent) };

      const to = value === undefined ? absent : String(value);
      const isUnknown = status !== 200;
      const step = { text: `${verb}: ${isUnknown ? "unknown" : "done"}`, transitions: always(to), isUnknown };
      isGone ||= create !== undefined && value === undefined && !isUnknown;
      if (create === undefined || value === undefined) return step;
      const excused = { anomaly: "deleted object returns", transitions: step.transitions };
      return { ...step, transitions: tableOf(states, (from) => (from === absent ? undefined : to)), excused };
    };

    const read: Subject["read"] = async (send) => {
      const path = get(id);
      const { status, text } = await send(`GET ${path}${path.includes("?") ? "&" : "?"}consistent`);
      const isAbsent = status === 404 || (status !== 200 && notFound.test(text));
      if (status !== 200 && !isAbsent) return undefined;
      const values = isAbsent ? [] : valuesOf(described, JSON.parse(text));
      if (values.length < 2) {
        return { text: `read ${values[0] ?? absent}`, transitions: only(values[0] ?? absent) };
      }
      const excused = { anomaly: "mix of two writes", transitions: tableOf(states, (from) => from) };
      return { text: `read a mix of ${values.join(" and ")}`, transitions: {}, excused };
    };
    return { initial: create ? "1" : absent, write, read, isGone: () => isGone, removal: remove(id) };
  };
  return { name, open };
}

/** Two sessions and their key. A state names the live sessions, then the holder or `delay`. */
const lock: Kind = {
  name: "session and lock",
  open: async (first, key) => {
    const session = { Node: "fixed", NodeChecks: [], LockDelay: "1ms" };
    const ids: Record<string, string> = {};
    for (const one of ["a", "b"]) {
      ids[one] = String(valueAt(await demand(first, ["PUT /v1/session/create", session]), "ID"));
    }
    const all = ["ab", "a", "b", ""].flatMap((live) => ["", "delay", ...live].map((by) => `${live}/${by}`));
    const table = (next: (live: string, by: string) => string | undefined) =>
      tableOf(all, (state) => next(...(state.split("/") as [string, string])));
    const when = (holds: (live: string, by: string) => boolean) =>
      table((live, by) => (holds(live, by) ? `${live}/${by}` : undefined));
    const destroyed = new Set<string>();

    const write: Subject["write"] = async (send, rng) => {
      const who = rng.chance(1, 2) ? "a" : "b";
      const verb = rng.chance(1, 8) ? "destroy" : rng.chance(1, 2) ? "acquire" : "release";
      const path = verb === "destroy" ? `session/destroy/${ids[who]}` : `kv/${key}?${verb}=${ids[who]}`;
      const { status, text, isUnsent } = await send(`PUT /v1/${path}`);
      if (isUnsent === true) return undefined;
      const isFree = (by: string): boolean => ["", "delay", who].includes(by);
      const effects = {
        destroy: table((live, by) => `${live.replace(who, "")}/${by === who ? "delay" : by}`),
        acquire: table((live, by) => (live.includes(who) && isFree(by) ? `${live}/${who}` : undefined)),
        release: table((live, by) => (by === who ? `${live}/` : undefined)),
      };
      const name = `${verb} ${who}`;
      if (/invalid session/iu.test(text)) {
        return { text: `${name}: no such session`, transitions: when((live) => !live.includes(who)) };
      }
      if (status !== 200) return { text: `${name}: unknown`, transitions: effects[verb], isUnknown: true };
      if (verb === "destroy") destroyed.add(who);
      if (text.trim() === "true") return { text: `${name}: done`, transitions: effects[verb] };
      const mayFail = (by: string): boolean => by !== who && (verb === "release" || by !== "");
      return { text: `${name}: refused`, transitions: when((_live, by) => mayFail(by)) };
    };

    const read: Subject["read"] = async (send) => {
      const { status, text } = await send(`GET /v1/kv/${key}?consistent`);
      if (status !== 200 && status !== 404) return undefined;
      const id = status === 200 ? valueAt(JSON.parse(text), "0.Session") : undefined;
      const holder = Object.keys(ids).find((one) => ids[one] === id) ?? "";
      const transitions = when((_live, by) => by.replace("delay", "") === holder);
      return { text: `read the holder ${holder || "none"}`, transitions };
    };
    return { initial: "ab/", write, read, isGone: () => destroyed.size === 2 };
  },
};

const node = { Node: "fixed", Address: "10.9.9.9" };
const publicKey = `-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEx0ZSXbfYNfWgFP5F8ROdQ78lwHFV
JIc1N7VulfWawzL1TtH0xO1m0mJEs7DYrYjdroCbCM7y2RhOzvb1KctQeA==
-----END PUBLIC KEY-----`;

/** The objects that all registers share. */
export const fixtures: readonly Request[] = [
  ["PUT /v1/catalog/register", node],
  ["PUT /v1/acl/policy", { Name: "value-1" }],
  ["PUT /v1/acl/policy", { Name: "value-2" }],
  [
    "PUT /v1/acl/auth-method",
    {
      Name: "fixed",
      Type: "jwt",
      Config: { JWTValidationPubKeys: [publicKey], JWTSupportedAlgs: ["ES256"] },
    },
  ],
];

function aclObject(path: string, body: (name: string, value: number) => object, field: string): Kind {
  return register(path, (name) => ({
    create: [`PUT /v1/acl/${path}`, body(name, 1)],
    set: (value, id) => [`PUT /v1/acl/${path}/${id}`, body(name, value)],
    remove: (id) => [`DELETE /v1/acl/${path}/${id}`],
    get: (id) => `/v1/acl/${path}/${id}`,
    fields: [field],
  }));
}

const linked = (value: number) => ({ Policies: [{ Name: `value-${value}` }] });
const query = (Name: string, value: number) => ({ Name, Service: { Service: `value-${value}` } });
const intention = (name: string) => `/v1/connect/intentions/exact?source=${name}&destination=db`;
const exports = "/api/multicluster/v2/exportedservices";

export const kinds: readonly Kind[] = [
  register("key", (name) => ({
    set: (value) => [`PUT /v1/kv/${name}?flags=${value}`],
    remove: () => [`DELETE /v1/kv/${name}`],
    get: () => `/v1/kv/${name}`,
    fields: ["0.Flags"],
  })),
  register("config entry", (Name) => ({
    set: (value) => ["PUT /v1/config", { Kind: "service-defaults", Name, Meta: { value: `${value}` } }],
    remove: () => [`DELETE /v1/config/service-defaults/${Name}`],
    get: () => `/v1/config/service-defaults/${Name}`,
    fields: ["Meta.value"],
  })),
  register("intention", (name) => ({
    set: (value) => [`PUT ${intention(name)}`, { Action: value === 1 ? "allow" : "deny" }],
    remove: () => [`DELETE ${intention(name)}`],
    get: () => intention(name),
    fields: ["Action"],
  })),
  aclObject("token", (_name, value) => linked(value), "Policies.0.Name"),
  aclObject("role", (Name, value) => ({ Name, ...linked(value) }), "Policies.0.Name"),
  aclObject("policy", (Name, value) => ({ Name, Rules: `key "${value}" { policy = "read" }` }), "Rules"),
  aclObject(
    "binding-rule",
    (_name, value) => ({ AuthMethod: "fixed", BindType: "service", BindName: `value-${value}` }),
    "BindName",
  ),
  lock,
  register("catalog service", (ID) => ({
    // Consul's state machine does not compare `SocketPath`.
    set: (value) => [
      "PUT /v1/catalog/register",
      { ...node, Node: ID, Service: { Service: ID, Tags: [`${value}`], SocketPath: `/run/${value}` } },
    ],
    remove: () => ["PUT /v1/catalog/deregister", { Node: ID, ServiceID: ID }],
    get: () => `/v1/health/service/${ID}`,
    fields: ["0.Service.Tags.0", "0.Service.SocketPath"],
  })),
  register("prepared query", (name) => ({
    create: ["POST /v1/query", query(name, 1)],
    set: (value, id) => [`PUT /v1/query/${id}`, query(name, value)],
    remove: (id) => [`DELETE /v1/query/${id}`],
    get: (id) => `/v1/query/${id}`,
    fields: ["0.Service.Service"],
  })),
  register("namespace", (Name) => ({
    set: (value) => ["PUT /v1/namespace", { Name, Description: `${value}`, Quota: { Keys: value } }],
    remove: () => [`DELETE /v1/namespace/${Name}`],
    get: () => `/v1/namespace/${Name}`,
    fields: ["Description", "Quota.Keys"],
    deleted: "DeletedAt",
    missing: /being deleted/u,
  })),
  register("weight override", (name) => ({
    setUp: [["PUT /v1/catalog/register", { ...node, Service: { Service: name } }]],
    set: (value) => [`PUT /v1/override/weight?service=${name}&weight=${value}`],
    remove: () => [`DELETE /v1/override/weight?service=${name}`],
    get: () => `/v1/overrides?service=${name}`,
    fields: ["0.Weight.Value"],
    missing: /^\[\]\s*$/u,
  })),
  register("healthy share", (name) => ({
    set: (value) => [`PUT /v1/health/floor/${name}`, { MinHealthyPercent: value }],
    remove: () => [`DELETE /v1/health/floor/${name}`],
    get: () => `/v1/health/floors?service=${name}`,
    fields: ["0.MinHealthyPercent"],
  })),
  register("service lease", (name) => ({
    set: (Port) => [
      "PUT /v1/lease/register",
      { ...node, Node: name, TTL: "1h", Service: { ID: name, Name: name, Port } },
    ],
    remove: () => [`PUT /v1/lease/revoke/${name}/${name}`],
    get: () => `/v1/health/service/${name}`,
    fields: ["0.Service.Port"],
    missing: /^false\s*$/u,
  })),
  register("group of exports", (name) => ({
    set: (value) => [
      `PUT ${exports}/${name}`,
      { data: { services: [`value-${value}`], consumers: [{ peer: "p" }] } },
    ],
    remove: () => [`DELETE ${exports}/${name}`],
    // The group's own route has no consistent mode.
    get: () => "/v1/config/exported-services/default",
    fields: [`Meta.resource-${name}`],
    missing: /Resource not found/u,
  })),
];
