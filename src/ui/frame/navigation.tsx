/** Navigation bar: grouped on the left, or five items at the bottom of a phone. */
import type { JSX } from "preact";
import type { Route } from "../model/address.ts";
import { Icon } from "../parts/icon.tsx";
import { useText, useUi } from "../parts/ui.ts";
import { groups, itemOf, items, type ItemName } from "./navigation-items.ts";
import { text } from "./text.ts";

const onPhone: ReadonlySet<ItemName> = new Set(["overview", "services", "nodes", "keys"]);

export function Navigation({ route }: { readonly route: Route }): JSX.Element {
  const { router, config, hiddenSections } = useUi();
  const words = useText(text);
  const current = itemOf(route);

  const isShown = (name: ItemName): boolean => !hiddenSections.value.includes(name);
  const link = (name: ItemName): JSX.Element | false =>
    isShown(name) && (
      <a
        key={name}
        href={router.href(items[name].route)}
        class={onPhone.has(name) ? "on-phone" : undefined}
        data-keys={items[name].keys}
        aria-current={name === current ? "page" : undefined}
      >
        <Icon name={name} />
        {words[name]}
      </a>
    );

  return (
    <nav class="bar" aria-label={words.pages}>
      {link("overview")}
      {link("activity")}
      {groups.map(
        ([group, names]) =>
          names.some(isShown) && (
            <div key={group} class="bar-group" role="group" aria-label={words[group]}>
              <span aria-hidden="true">{words[group]}</span>
              {/* Without ACLs, one page explains how to enable them. */}
              {(group === "access" && !config.aclsEnabled ? names.slice(0, 1) : names).map(link)}
            </div>
          ),
      )}
      <a
        class="on-phone bar-more"
        href={router.href({ page: "more" })}
        data-keys="g m"
        aria-current={current === undefined || !onPhone.has(current) ? "true" : undefined}
      >
        <Icon name="more" />
        {words.more}
      </a>
      <span class="version">v{config.version}</span>
    </nav>
  );
}
