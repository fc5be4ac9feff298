/** Reads from an object's metadata which system registered it. */
import { markKey } from "../../client/config-sync/mark.ts";

export type Metadata = Readonly<Record<string, unknown>> | undefined;

/** Returns a source such as `kubernetes`, `nomad` or `terraform`; "" for none. */
export function externalSourceOf(meta: Metadata): string {
  const source = meta?.["external-source"];
  return typeof source === "string" ? source : "";
}

/** Catalog sync and custom resources set the source. The injector's controller marks its instances instead. */
export function isManagedByKubernetes(meta: Metadata): boolean {
  return (
    externalSourceOf(meta) === "kubernetes" || meta?.["managed-by"] === "consul-k8s-endpoints-controller"
  );
}

/** Returns the owner that `config sync` has marked an entry with; "" for none. */
export function ownerOf(meta: Metadata): string {
  const owner = meta?.[markKey];
  return typeof owner === "string" ? owner : "";
}
