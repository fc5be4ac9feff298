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
  readonly health: "passing" | "warning" | "critical";
}

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** Returns the certificates by expiry. Leaf certificates renew themselves, so only one that failed to is listed. */
export function certificatesOf(gauges: Gauges, rootEndMs: number | undefined): readonly Certificate[] {
  const certificate = (kind: Certificate["kind"], endMs: number, name = ""): Certificate => {
    const leftMs = endMs - gauges.atMs;
    return {
      kind,
      name,
      endMs,
      health: leftMs < 7 * dayMs ? "critical" : leftMs < 30 * dayMs ? "warning" : "passing",
    };
  };
  const from = (kind: Certificate["kind"], gauge: string): readonly Certificate[] =>
    named(gauges, gauge).map(({ Value, Labels }) =>
      certificate(kind, gauges.atMs + Value * 1_000, Labels["service"]),
    );
  return [
    ...(rootEndMs === undefined ? [] : [certificate("root", rootEndMs)]),
    ...from("signer", "mesh.active-signing-ca.expiry"),
    ...from("agent", "agent.tls.cert.expiry"),
    ...from("leaf", "leaf-certs.cert_expiry").filter(({ endMs }) => endMs - gauges.atMs < hourMs / 12),
  ].toSorted((one, other) => one.endMs - other.endMs);
}
