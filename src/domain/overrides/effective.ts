/** Finds the drain and the weight that apply to an instance, for the state machine and for its clients. */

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

/** Applies the precedence (OV3): the instance's own setting, else that of the instance it proxies, else its node's. */
export function findEffective<Setting extends object>(
  Node: string,
  service: Service,
  getRecord: (target: Target) => Row<Setting> | undefined,
): Effective<Setting> {
  const destination = destinationOf(service);
  const sources = [
    { SetOn: "instance", record: getRecord({ Node, ServiceID: service.ID, ServiceName: service.Service }) },
    { SetOn: "destination", record: destination && getRecord({ Node, ...destination }) },
    { SetOn: "node", record: getRecord({ Node, ServiceID: "", ServiceName: "" }) },
  ] as const;
  const first = (kind: "Drain" | "Weight"): Effective<Setting>["Drain"] => {
    for (const { SetOn, record } of sources) {
      const setting = record?.[kind];
      if (setting) return { ...setting, SetOn };
    }
    return undefined;
  };
  return { Drain: first("Drain"), Weight: first("Weight") };
}

/** Indexes listed records, and returns `findEffective` over them. */
export function effectiveOverrides<Setting extends object>(
  rows: readonly Row<Setting>[],
): (node: string, service: Service) => Effective<Setting> {
  const byKey = new Map(rows.map((row) => [keyOf(row), row]));
  return (node, service) => findEffective(node, service, (target) => byKey.get(keyOf(target)));
}
