/** Names the source of a row in a load report. */
export type CallerSource = Readonly<Record<"Node" | "Address" | "ViaNode" | "ViaAddress", string>>;

/** Returns the agent that the caller called, or "" if that adds nothing to the caller's own address. */
export function viaName({ Address, ViaNode, ViaAddress }: CallerSource): string {
  return ViaNode || (ViaAddress === Address ? "" : ViaAddress);
}

export function callerName(row: CallerSource): string {
  const via = viaName(row);
  return `${row.Node || row.Address}${via === "" ? "" : ` via ${via}`}`;
}
