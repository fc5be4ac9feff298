/** Derives the expiry of certificates from an agent's gauges. */

export interface Gauges {
  /** Local time of the reading. The gauges count seconds from it. */
  readonly atMs: number;
  readonly all: readonly {
    readonly Name: string;
    readonly Value: number;
    readonly Labels: Readonly<Record<string, string>>;
  }[];
}

/** Matches by suffix, since the agent's configuration chooses the prefix. */
function named({ all }: Gauges, name: string): Gauges["all"] {
  const found = all.filter(({ Name }) => Name === name || Name.endsWith(`.${name}`));
  // An agent lists each gauge with and without its hostname.
  return found.filter(({ Name }) => Name === found[0]?.Name);
}

export interface Certificate {
  readonly kind: "root" | "signer" | "agent" | "leaf";
  /** Service of a leaf certificate; "" for other kinds. */
  readonly name: string;
  readonly endMs: number;
  /** True if it renews itself, and that is not overdue. */
  readonly isRenewing: boolean;
  readonly health: "passing" | "warning" | "critical";
}

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** Returns the certificates by expiry. Leaf certificates renew themselves, so only one that failed to is listed. */
export function certificatesOf(gauges: Gauges, rootEndMs: number | undefined): readonly Certificate[] {
  const certificate = (given: Omit<Certificate, "health">): Certificate => ({
    ...given,
    health: given.isRenewing ? "passing" : healthOf(given.endMs - gauges.atMs),
  });
  const from = (kind: Certificate["kind"], expiry: string, deadline?: string): readonly Certificate[] => {
    const isRenewing = deadline !== undefined && named(gauges, deadline).some(({ Value }) => Value > 0);
    return named(gauges, expiry).map(({ Value, Labels }) =>
      certificate({ kind, name: Labels["service"] ?? "", endMs: gauges.atMs + Value * 1_000, isRenewing }),
    );
  };

  return [
    ...(rootEndMs === undefined
      ? []
      : [certificate({ kind: "root", name: "", endMs: rootEndMs, isRenewing: false })]),
    ...from("signer", "mesh.active-signing-ca.expiry", "mesh.active-signing-ca.renewal_deadline"),
    ...from("agent", "agent.tls.cert.expiry", "agent.tls.cert.renewal_deadline"),
    ...from("leaf", "leaf-certs.cert_expiry").filter(({ endMs }) => endMs - gauges.atMs < hourMs / 12),
  ].toSorted((one, other) => one.endMs - other.endMs);
}

function healthOf(leftMs: number): Certificate["health"] {
  if (leftMs < 7 * dayMs) return "critical";
  return leftMs < 30 * dayMs ? "warning" : "passing";
}
