/** Service and node identities in CLI syntax: `web`, `web:dc1,dc2`, `n1:dc1`. */
import type { NodeIdentity, ServiceIdentity } from "../../../client/acl/rows.ts";

export function renderService({ ServiceName, Datacenters }: ServiceIdentity): string {
  return Datacenters.length === 0 ? ServiceName : `${ServiceName}:${Datacenters.join(",")}`;
}

export function renderNode({ NodeName, Datacenter }: NodeIdentity): string {
  return `${NodeName}:${Datacenter}`;
}

/** Splits on whitespace, which names cannot contain. */
function wordsOf(typed: string): readonly string[] {
  return typed.split(/\s+/u).filter((word) => word !== "");
}

/** Parses service identities. Validation is left to the servers. */
export function parseServices(typed: string): readonly ServiceIdentity[] {
  return wordsOf(typed).map((word) => {
    const [ServiceName = "", datacenters = ""] = word.split(/:(.*)/u);
    return { ServiceName, Datacenters: datacenters.split(",").filter((name) => name !== "") };
  });
}

/** Parses node identities. The datacenter defaults to `datacenter`. */
export function parseNodes(typed: string, datacenter: string): readonly NodeIdentity[] {
  return wordsOf(typed).map((word) => {
    const [NodeName = "", Datacenter = ""] = word.split(/:(.*)/u);
    return { NodeName, Datacenter: Datacenter === "" ? datacenter : Datacenter };
  });
}
