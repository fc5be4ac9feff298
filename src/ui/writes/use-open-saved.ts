import { foldNamespace, namespaceText } from "../../domain/namespaces.ts";
import type { Route } from "../model/address.ts";
import { useUi } from "../parts/ui.ts";

/** Returns a function that opens the page of a stored object, whose definition may have named another namespace. */
export function useOpenSaved(): (route: Route, namespace: string) => void {
  const { router } = useUi();
  return (route, namespace) => {
    if (foldNamespace(namespace) === foldNamespace(router.namespace)) router.go(route);
    else location.assign(router.hrefIn(router.address.value.datacenter, route, namespaceText(namespace)));
  };
}
