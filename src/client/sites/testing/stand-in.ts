/** The state of one stand-in site, and its replies. */
import type { JsonRecord } from "../../json/shape.ts";

export interface StandInReply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface StandIn {
  wave: number;
  labels: Readonly<Record<string, string>>;
  /** A frozen site accepts requests and never answers. */
  fault: "none" | "frozen" | "refused";
  /** Consul lacks the extensions, and the `file-system-certificate` kind. */
  product: "proconsul" | "consul";
  /** Node name of the leader. With "", reads that are not stale hang. */
  leader: string;
  /** Health by node name. */
  servers: Readonly<Record<string, boolean>>;
  criticalChecks: number;
  warningChecks: number;
  /** Further failing checks. The counted ones belong to instances of `web`. */
  checks: readonly JsonRecord[];
  /** Time left of the agent's certificate; `undefined` for none. */
  certificateSeconds: number | undefined;
  /** Wall time of the last backup, which is overdue after two hours. */
  backupAtMs: number | undefined;
  /** `Lag` is a Go duration. */
  mirrors: Readonly<
    Record<
      string,
      {
        readonly State: string;
        readonly Lag: string;
        readonly LastError?: string;
        readonly SourceRestoredAt?: string;
      }
    >
  >;
  /** The status of each instance, by service name. */
  services: Readonly<Record<string, readonly string[]>>;
  keys: Readonly<Record<string, string>>;
  /** Index of a list of keys. */
  keysIndex: number;
  entries: readonly JsonRecord[];
  /** Rules by policy name; `undefined` if ACLs are off. */
  policies: Readonly<Record<string, string>> | undefined;
  /** Paths that get status 403. */
  denied: RegExp | undefined;
  /** Paths whose replies say that ACLs removed items. */
  filtered: RegExp | undefined;
  /** Replaces the reply to a target, unless it returns `undefined`. */
  intercept: ((target: string) => StandInReply | "hang" | undefined) | undefined;
  /** Targets of all requests, without the site's prefix. */
  readonly requests: string[];
}

export function newStandIn(name: string): StandIn {
  return {
    wave: 1,
    labels: {},
    fault: "none",
    product: "proconsul",
    leader: `${name}-1`,
    servers: { [`${name}-1`]: true, [`${name}-2`]: true, [`${name}-3`]: true },
    criticalChecks: 0,
    warningChecks: 0,
    checks: [],
    certificateSeconds: 200 * 86_400,
    backupAtMs: undefined,
    mirrors: {},
    services: {},
    keys: {},
    keysIndex: 7,
    entries: [],
    policies: {},
    denied: undefined,
    filtered: undefined,
    intercept: undefined,
    requests: [],
  };
}

const plain = (status: number, body: string): StandInReply => ({ status, headers: {}, body });
const unknownPath = plain(404, "Invalid URL path: not a recognized HTTP API endpoint\n");

function json(value: unknown, status = 200): StandInReply {
  const headers = { "content-type": "application/json", "x-consul-index": "7" };
  return { status, headers, body: JSON.stringify(value) };
}

export function replyOf(site: StandIn, target: string, body = ""): StandInReply | "hang" {
  const [escaped = "", search = ""] = target.split("?");
  const path = decodeURIComponent(escaped);
  if (site.denied?.test(path) === true) return plain(403, "Permission denied");
  const isLocal = /^\/v1\/(?:status|agent)\//u.test(path) || new URLSearchParams(search).has("stale");
  if (site.leader === "" && !isLocal) return "hang";
  const reply =
    statusReply(site, path) ??
    keysReply(site, path, new URLSearchParams(search)) ??
    (path === "/v1/txn" ? txnReply(site, body) : contentReply(site, path));
  if (site.filtered?.test(path) !== true) return reply;
  return { ...reply, headers: { ...reply.headers, "x-consul-results-filtered-by-acls": "true" } };
}

function statusReply(site: StandIn, path: string): StandInReply | undefined {
  const isConsul = site.product === "consul";
  switch (path) {
    case "/v1/status/leader":
      return json(site.leader && "10.0.0.1:8300");

    case "/v1/agent/version": {
      const reply = json({ HumanVersion: "1.16.4" });
      return isConsul ? reply : { ...reply, headers: { ...reply.headers, "x-proconsul-version": "0.3.0" } };
    }

    case "/v1/operator/autopilot/health": {
      const Servers = Object.entries(site.servers).map(([Name, Healthy]) => ({
        Name,
        Healthy,
        Leader: Name === site.leader,
      }));
      const healthy = Servers.filter(({ Healthy }) => Healthy).length;
      const FailureTolerance = Math.max(0, healthy - Math.floor(Servers.length / 2) - 1);
      return json({ FailureTolerance, Servers }, healthy === Servers.length ? 200 : 429);
    }

    case "/v1/health/state/any": {
      const checks = (length: number, Status: string): object[] =>
        Array.from({ length }, (_, at) => ({
          Status,
          Node: "app-1",
          ServiceName: "web",
          ServiceID: `${Status}-${at}`,
        }));
      return json([
        ...checks(site.criticalChecks, "critical"),
        ...checks(site.warningChecks, "warning"),
        ...site.checks,
      ]);
    }

    case "/v1/agent/metrics": {
      const Value = site.certificateSeconds;
      return json({ Gauges: Value === undefined ? [] : [{ Name: "consul.agent.tls.cert.expiry", Value }] });
    }

    case "/v1/connect/ca/roots":
      return plain(500, "Connect must be enabled in order to use this endpoint");

    case "/v1/mirrors":
      return isConsul
        ? unknownPath
        : json(Object.entries(site.mirrors).map(([Name, Status]) => ({ Name, Status })));

    case "/v1/operator/backup":
      if (isConsul) return unknownPath;
      if (site.backupAtMs === undefined) return json({});
      return json({ VerifiedAt: new Date(site.backupAtMs).toISOString(), MaxAge: "2h0m0s" });

    default:
      return undefined;
  }
}

function keysReply(site: StandIn, path: string, query: URLSearchParams): StandInReply | undefined {
  if (!path.startsWith("/v1/kv/")) return undefined;
  const prefix = path.slice("/v1/kv/".length);
  const rows = Object.entries(site.keys).filter(([key]) =>
    query.has("keys") || query.has("recurse") ? key.startsWith(prefix) : key === prefix,
  );
  if (rows.length === 0) return { ...json([], 404), body: "" };
  // Indexes differ between sites.
  if (!query.has("keys")) {
    return json(rows.map(([key]) => ({ ...pairOf(site, key), ModifyIndex: site.requests.length })));
  }
  const cut = (key: string): string =>
    key.slice(0, (query.has("separator") && key.indexOf("/", prefix.length) + 1) || undefined);
  const reply = json([...new Set(rows.map(([key]) => cut(key)))]);
  return { ...reply, headers: { ...reply.headers, "x-consul-index": String(site.keysIndex) } };
}

function pairOf(site: StandIn, Key: string): object {
  return { Key, Value: Buffer.from(site.keys[Key] ?? "").toString("base64") || null, Flags: 0 };
}

/** Takes every operation for a read of its key. */
function txnReply(site: StandIn, body: string): StandInReply {
  const operations = JSON.parse(body) as readonly { readonly KV: { readonly Key: string } }[];
  return json({ Results: operations.map(({ KV }) => ({ KV: pairOf(site, KV.Key) })) });
}

function contentReply(site: StandIn, path: string): StandInReply {
  const [, route, name = ""] =
    /^\/v1\/(config|health\/service|acl\/policies|acl\/policy)\/?(.*)$/su.exec(path) ?? [];
  // Indexes and IDs differ between sites.
  const ModifyIndex = site.requests.length;
  const idOf = (policy: string): string => `${policy}@${Object.keys(site.servers)[0]}`;
  if (route === "config") {
    if (site.product === "consul" && name === "file-system-certificate") {
      return plain(500, `invalid config entry kind: ${name}`);
    }
    return json(site.entries.filter(({ Kind }) => Kind === name).map((entry) => ({ ...entry, ModifyIndex })));
  }
  if (route === "health/service") {
    return json(
      (site.services[name] ?? []).map((Status) => ({ Node: {}, Service: {}, Checks: [{ Status }] })),
    );
  }
  if (route === undefined) return unknownPath;
  if (site.policies === undefined) return plain(401, "ACL support disabled");
  const policies = Object.entries(site.policies).map(([Name, Rules]) => ({ ID: idOf(Name), Name, Rules }));
  return route === "acl/policies" ? json(policies) : json(policies.find(({ ID }) => ID === name));
}
