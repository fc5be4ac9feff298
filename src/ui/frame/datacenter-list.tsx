/** Body of the datacenter menu. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { catalogDatacenters } from "../../client/catalog/catalog.ts";
import { Icon } from "../parts/icon.tsx";
import { useUi } from "../parts/ui.ts";
import { itemOf, items } from "./navigation-items.ts";

/** Fetches the datacenters only when opened, since most clusters have just one. */
export function DatacenterList({ isOpen }: { readonly isOpen: boolean }): JSX.Element {
  const { router, live } = useUi();
  const { datacenter, route } = router.address.value;
  // Stays in the section, but leaves a page of one item, which the other datacenter may not have.
  const section = items[itemOf(route) ?? "overview"].route;

  const [known, setKnown] = useState<readonly string[]>([datacenter]);
  useEffect(() => {
    if (isOpen) catalogDatacenters(live.agent).then(setKnown, () => setKnown([datacenter]));
  }, [isOpen]);

  return (
    <ul class="menu-body from-left">
      {known.map((name) => (
        <li key={name}>
          <a href={router.hrefIn(name, section)} aria-current={name === datacenter}>
            {name}
            {name === datacenter ? <Icon name="check" /> : null}
          </a>
        </li>
      ))}
    </ul>
  );
}
