/** Finds, among listed override records, the drain and the weight that apply to an instance. */

interface Target {
  readonly Node: string;
  readonly ServiceID: string;
  readonly ServiceName: string;
}

type Row<Setting> = Target & Readonly<Record<"Drain" | "Weight", Setting | null | undefined>>;

interface Service {
  readonly Kind: string;
  readonly ID: string;
  readonly Service: string;
  readonly Proxy: { readonly DestinationServiceID?: unknown; readonly DestinationServiceName?: unknown };
}

/** `SetOn` names the record: the instance's own, that of a sidecar's destination, or that of the node. */
export type Effective<Setting> = Readonly<
  Record<"Drain" | "Weight", (Setting & { readonly SetOn: "instance" | "destination" | "node" }) | undefined>
>;

const keyOf = ({ Node, ServiceID, ServiceName }: Target): string =>
  JSON.stringify([Node.toLowerCase(), ServiceID.toLowerCase(), ServiceName]);

/** Returns the instance whose overrides a sidecar inherits; `undefined` for other services. */
export function destinationOf({ Kind, Proxy }: Service): Omit<Target, "Node"> | undefined {
  const { DestinationServiceID: ServiceID, DestinationServiceName: ServiceName } = Proxy;
  if (Kind !== "connect-proxy" || typeof ServiceID !== "string" || ServiceID === "") return undefined;
  return { ServiceID, ServiceName: String(ServiceName) };
}

/** Indexes the records, and returns a lookup that has the precedence of the state machine. */
export function effectiveOverrides<Setting extends object>(
  rows: readonly Row<Setting>[],
): (node: string, service: Service) => Effective<Setting> {
  const byKey = new Map(rows.map((row) => [keyOf(row), row]));
  return (Node, service) => {
    const sources = [
      ["instance", { ServiceID: service.ID, ServiceName: service.Service }],
      ["destination", destinationOf(service)],
      ["node", { ServiceID: "", ServiceName: "" }],
    ] as const;
    const first = (kind: "Drain" | "Weight"): Effective<Setting>["Drain"] => {
      for (const [SetOn, target] of sources) {
        const setting = target && byKey.get(keyOf({ Node, ...target }))?.[kind];
        if (setting) return { ...setting, SetOn };
      }
      return undefined;
    };
    return { Drain: first("Drain"), Weight: first("Weight") };
  };
}
