import { splitRelativeName } from "../model/mesh/relative-names.ts";
import type { Router } from "./router.ts";

/** Returns the URL of a mesh service, which may be in another namespace or datacenter. */
export function serviceHref(
  router: Router,
  relative: string,
  { datacenter, tab }: { readonly datacenter?: string; readonly tab?: string } = {},
): string {
  const { namespace, name: service } = splitRelativeName(relative);
  const route =
    tab === undefined
      ? ({ page: "service", service } as const)
      : ({ page: "serviceTab", service, tab } as const);
  return router.hrefIn(datacenter || router.address.value.datacenter, route, namespace);
}
