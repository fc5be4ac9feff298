/** Namespace selector. It appears once there is a namespace besides the default one. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { login } from "../data/sources/login.ts";
import { namespaces } from "../data/sources/namespaces.ts";
import { useLive } from "../parts/hooks/use-live.ts";
import { Icon } from "../parts/icon.tsx";
import { usePageStyle } from "../parts/page-style.ts";
import { useText, useUi } from "../parts/ui.ts";
import style from "../style/namespace-menu.css" with { type: "text" };
import { messages } from "../text/language.ts";
import { itemOf, items } from "./navigation-items.ts";

const text = messages({
  en: {
    namespace: "Namespace",
    filter: "Filter namespaces",
    all: "Quotas and usage",
    unknown: "not found or hidden",
    deleting: "being deleted",
  },
  zh: {
    namespace: "命名空间",
    filter: "筛选命名空间",
    all: "配额与用量",
    unknown: "未找到或已隐藏",
    deleting: "正在删除",
  },
});

/** Longer lists get a filter, and show only their first matches. */
const listedMax = 12;

export function NamespaceMenu(): JSX.Element | null {
  usePageStyle(style);
  const words = useText(text);
  const { router, access, config } = useUi();
  const [typed, setTyped] = useState("");
  const known = useLive(namespaces({ withUsage: false })).value.value;
  const names = (known ?? []).map(({ Name }) => Name);
  if (router.namespace === "" && names.every((name) => name === "default")) return null;

  const current = router.namespace || "default";
  const row = known?.find(({ Name }) => Name === current);
  // The anonymous token sees no namespace, which says nothing about the one that the user is about to log in to.
  const isAnonymous = config.aclsEnabled && access.token.value === "";
  const isUnknown = router.namespace !== "" && !isAnonymous && known !== undefined && row === undefined;
  const problem = isUnknown ? words.unknown : row?.DeletedAt === undefined ? "" : words.deleting;
  const { datacenter, route } = router.address.value;
  const section = items[itemOf(route) ?? "overview"].route;

  return (
    <details class="menu datacenter namespace">
      <summary aria-label={`${words.namespace}: ${current} ${problem}`.trim()}>
        <Icon name="folder" />
        <span>{current}</span>
        {problem === "" ? null : <span class="error">{problem}</span>}
      </summary>
      <ul class="menu-body from-left">
        {names.length > listedMax ? (
          <li>
            <input
              type="search"
              aria-label={words.filter}
              placeholder={words.filter}
              onInput={({ currentTarget }) => setTyped(currentTarget.value.toLowerCase())}
            />
          </li>
        ) : null}
        {names
          .filter((name) => name.includes(typed))
          .slice(0, listedMax)
          .map((name) => (
            <li key={name}>
              <a href={router.hrefIn(datacenter, section, name)} aria-current={name === current}>
                {name}
                {name === current ? <Icon name="check" /> : null}
              </a>
            </li>
          ))}
        <li>
          <a href={router.href({ page: "namespaces" })}>{words.all}</a>
        </li>
      </ul>
      {router.namespace === "" && access.token.value !== "" ? <ToOwnNamespace /> : null}
    </details>
  );
}

/** Requests without a namespace use the token's. Puts it into the URL, so that the page and its links name it. */
function ToOwnNamespace(): null {
  const { router } = useUi();
  const own = useLive(login).value.value?.Namespace ?? "";
  useEffect(() => {
    const { datacenter, route } = router.address.peek();
    if (own !== "" && own !== "default" && route.page !== "loginEnd") {
      location.replace(router.hrefIn(datacenter, route, own) + location.search);
    }
  }, [own]);
  return null;
}
