/** Application shell: header and navigation bar. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { catalogDatacenters } from "../../client/catalog/catalog.ts";
import type { Route } from "../model/address.ts";
import { NoticeList } from "../parts/confirm.tsx";
import { Icon } from "../parts/icon.tsx";
import { lazy } from "../parts/lazy.ts";
import { usePageStyle } from "../parts/page-style.ts";
import { useText, useUi } from "../parts/ui.ts";
import style from "../style/main.css" with { type: "text" };
import { ConnectionState, DisconnectedBanner } from "./connection.tsx";
import { Overlays } from "./overlays.tsx";
import { PageOutlet } from "./page-outlet.tsx";
import { SettingsMenu } from "./settings-menu.tsx";
import { text } from "./text.ts";

/** Loaded lazily, since many agents run without ACLs. */
const AccessMenu = lazy(async () => (await import("./access-menu.tsx")).AccessMenu);
const LoginForm = lazy(async () => (await import("./access-menu.tsx")).LoginForm);

/** Navigation item, with its target and the pages that highlight it. */
interface Item {
  readonly name:
    | "overview"
    | "services"
    | "map"
    | "nodes"
    | "keys"
    | "sessions"
    | "intentions"
    | "access"
    | "more";
  readonly route: Route;
  readonly pages: readonly Route["page"][];
  readonly keys: string;
}

const items: readonly Item[] = [
  { name: "overview", keys: "g o", route: { page: "overview" }, pages: ["overview", "servers"] },
  {
    name: "services",
    keys: "g s",
    route: { page: "services" },
    pages: ["services", "service", "serviceTab", "instance", "instanceTab"],
  },
  { name: "nodes", keys: "g n", route: { page: "nodes" }, pages: ["nodes", "node", "nodeTab"] },
  { name: "keys", keys: "g k", route: { page: "folder", prefix: "" }, pages: ["folder", "key", "newKey"] },
  { name: "sessions", keys: "g l", route: { page: "sessions" }, pages: ["sessions"] },
  { name: "map", keys: "g t", route: { page: "map" }, pages: ["map"] },
  {
    name: "intentions",
    keys: "g i",
    route: { page: "intentions" },
    pages: ["intentions", "newIntention", "intention"],
  },
  {
    name: "access",
    keys: "g a",
    route: { page: "access" },
    pages: ["access", "accessTab", "accessItem"],
  },
  {
    name: "more",
    keys: "g m",
    route: { page: "more" },
    pages: [
      "more",
      "queries",
      "query",
      "events",
      "logs",
      "metrics",
      "watch",
      "config",
      "newConfigEntry",
      "configEntry",
      "peers",
      "peer",
      "peerTab",
    ],
  },
];

/** Root component. */
export function Frame(): JSX.Element {
  usePageStyle(style);
  const { router, config, isLoginShown } = useUi();
  const words = useText(text);
  const { route } = router.address.value;
  // Hides access control if ACLs are disabled. "More" still links to the setup instructions.
  const shown = items.filter(({ name }) => name !== "access" || config.aclsEnabled);
  return (
    <div class="frame">
      <a class="skip" href="#page">
        {words.skip}
      </a>
      <header class="top">
        <a class="home" href={router.href({ page: "overview" })}>
          <Logo />
          Proconsul
        </a>
        <DatacenterMenu />
        <span class="gap" />
        <Overlays />
        <ConnectionState />
        {config.aclsEnabled ? <AccessMenu /> : null}
        <SettingsMenu />
      </header>
      <nav class="bar" aria-label={words.pages}>
        {shown.map(({ name, keys, route: target, pages }) => (
          <a
            key={name}
            href={router.href(target)}
            class={`bar-${name}`}
            data-keys={keys}
            aria-current={pages.includes(route.page) ? "page" : undefined}
          >
            <Icon name={name} />
            {words[name]}
          </a>
        ))}
        <span class="version">v{config.version}</span>
      </nav>
      <main id="page">
        <DisconnectedBanner />
        {config.aclsEnabled && isLoginShown.value ? <LoginForm /> : null}
        <PageOutlet />
      </main>
      <NoticeList />
    </div>
  );
}

/** Shows the favicon, a Roman gate with a node in it, which the document already contains. */
function Logo(): JSX.Element {
  const src = document.querySelector<HTMLLinkElement>('link[rel="icon"]')?.href;
  return <img src={src} alt="" width={26} height={26} />;
}

/** Fetches the datacenters only when toggled, since most clusters have just one. */
function DatacenterMenu(): JSX.Element {
  const { router, live } = useUi();
  const words = useText(text);
  const { datacenter, route } = router.address.value;
  // Stays in the section, but leaves a page of one item, which the other datacenter may not have.
  const section = items.find(({ pages }) => pages.includes(route.page))?.route ?? { page: "overview" };
  const [known, setKnown] = useState<readonly string[]>([datacenter]);
  const load = (): void => {
    catalogDatacenters(live.agent).then(setKnown, () => setKnown([datacenter]));
  };
  return (
    <details class="menu datacenter" onToggle={load}>
      <summary aria-label={`${words.datacenter}: ${datacenter}`}>
        <Icon name="datacenter" />
        <span>{datacenter}</span>
      </summary>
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
    </details>
  );
}
