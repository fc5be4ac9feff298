/** Expected differences, each with its reason. */
import type { Difference } from "./compare.ts";
import type { Write } from "./writes.ts";

/**
 * `programs`: Proconsul against Consul. `time`: one server before and after a restart or restore.
 * `consul-restore`: a snapshot that Consul has written or restored.
 */
export type Across = "programs" | "time" | "consul-restore";

interface Expected {
  readonly across: Across;
  readonly path: RegExp;
  readonly reason: string;
}

const expected: readonly Expected[] = [
  {
    across: "time",
    path: /^(index|coordinate|federation) |"(leader|follower|state-differential-mark|server-management-token|proconsul-history-id|proconsul-term-starts|proconsul-time-origin)"/u,
    reason:
      "A leader goes on writing by itself: its servers, coordinates, federation states, and so table indexes.",
  },
  {
    across: "time",
    path: /^key-journal .*\.Time$/su,
    reason: "Each write of the tool's own mark advances the clock of the key history.",
  },
  {
    across: "time",
    path: /^activity "leader"/u,
    reason: "The activity log records each election and restore.",
  },
  {
    across: "programs",
    path: /^activity /u,
    reason: "Consul keeps no activity log.",
  },
  {
    across: "programs",
    path: /^(index|chunks) /u,
    reason: "The programs name and keep table indexes differently. The indexes of rows are compared.",
  },
  {
    across: "programs",
    path: /^GET (config\/file-system-certificate|kv\/\S*\?(deleted|versions)|kv-history\/|operator\/features|exported-services)/u,
    reason: "Consul 1.16 lacks these reads. The snapshot records show what is stored.",
  },
  {
    across: "programs",
    path: /^(check|federation) .*\.LastTransition$/su,
    reason: "An addition of Proconsul, which Consul ignores.",
  },
  {
    across: "programs",
    path: /^(entry |GET config\/|GET connect\/intentions).*:\.Hash$/su,
    reason:
      "Each program hashes config entries its own way, and Consul hashes them anew when it restores a snapshot.",
  },
  {
    across: "programs",
    path: /^GET .*\.SidecarService\.Checks?(\.\d+)?\.(Interval|Timeout|TTL|DeregisterCriticalServiceAfter)$/su,
    reason:
      "JSON only: these durations are shown as text here and as numbers there. Their records are compared.",
  },
  {
    across: "programs",
    path: /^GET acl\/tokens .*:\.ExpirationTime$/su,
    reason:
      "JSON only: the instant is shown in UTC here and in its given zone there. The records are compared.",
  },
  {
    across: "programs",
    path: /^node .*:\.Locality/su,
    reason: "Consul leaves a node's locality out of its snapshots. The reads compare it.",
  },
  {
    across: "consul-restore",
    path: /^GET .*(:|\.Node)\.Locality/su,
    reason: "Consul's snapshots lack a node's locality.",
  },
  {
    across: "programs",
    path: /^(entry|GET config\/\S+) "(api-gateway|http-route|tcp-route)" .*:\.Status/su,
    reason:
      "Consul's leader sorts and sets the stored status in place, outside of the log. Indexes show its writes.",
  },
  {
    across: "consul-restore",
    path: /^ca-provider .*:$/su,
    reason:
      "Consul's leader sets up its CA provider again after a restore, and may write a new provider state.",
  },
  {
    across: "consul-restore",
    path: /^virtual-ip .*:\.ManualIPs/su,
    reason: "Consul drops manual virtual addresses when it restores a snapshot.",
  },
  {
    across: "consul-restore",
    path: /^(check |GET ).*\.Service(Name|Tags)(\.\d+)?$|^GET health\/checks\//su,
    reason:
      "Consul copies the present name and tags of a service into its checks when it restores a snapshot.",
  },
];

interface Withheld {
  readonly request: RegExp;
  /** Set if a Proconsul leader stores the write in a form that Consul survives. */
  readonly onlyIfConsulLeads?: true;
  readonly reason: string;
}

/**
 * Writes after which Consul's servers panic or disagree among themselves. Mixed clusters do not get them.
 */
const withheld: readonly Withheld[] = [
  {
    request: /"terminating-gateway".*"Services".*"Name":"\*"/su,
    reason:
      "A gateway for all services keeps links to renamed instances until its server restarts. Such a link holds a virtual address.",
  },
  {
    request: /"service-splitter".*Headers"/su,
    onlyIfConsulLeads: true,
    reason:
      "Consul's state machine panics when it merges the header changes of nested splitters into a nil map.",
  },
  {
    request: /"proxy-defaults".*[[,]null/su,
    onlyIfConsulLeads: true,
    reason:
      "Consul accepts null in a list in the Config of proxy-defaults, then panics when it decodes the entry.",
  },
  {
    request: /intentions.*[[,]null/su,
    onlyIfConsulLeads: true,
    reason: "Consul panics when it normalizes intentions with a null source or permission.",
  },
  {
    request: /"Node":"İ"/u,
    reason:
      "Consul stores nodes `İ` and `i` in one row, and panics on its own snapshot if a check has the other spelling.",
  },
];

export function isWithheld({ method, path, body = "" }: Write, consulLeads: boolean): boolean {
  return withheld.some(
    ({ request, onlyIfConsulLeads = false }) =>
      (consulLeads || !onlyIfConsulLeads) && request.test(`${method} ${path} ${body}`),
  );
}

export function isExpected({ path: fieldPath }: Difference, across: readonly Across[]): boolean {
  return expected.some((one) => across.includes(one.across) && one.path.test(fieldPath));
}
