/** Application shell: header and navigation bar. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { EnvironmentLabel } from "../parts/environment-label.tsx";
import { Icon } from "../parts/icon.tsx";
import { lazy } from "../parts/lazy.ts";
import { usePageStyle } from "../parts/page-style.ts";
import { useText, useUi } from "../parts/ui.ts";
import style from "../style/main.css" with { type: "text" };
import { ConnectionState } from "./connection.tsx";
import { Navigation } from "./navigation.tsx";
import { Overlays } from "./overlays.tsx";
import { PageOutlet } from "./page-outlet.tsx";
import { SettingsMenu } from "./settings-menu.tsx";
import { text } from "./text.ts";

/** Loaded lazily, since many agents run without ACLs. */
const AccessMenu = lazy(async () => (await import("./access-menu.tsx")).AccessMenu);
const AccessNotice = lazy(async () => (await import("./access-menu.tsx")).AccessNotice);
const NamespaceMenu = lazy(async () => (await import("./deferred.ts")).NamespaceMenu);
const NamespaceGate = lazy(async () => (await import("./namespace-gate.tsx")).NamespaceGate);
const NoticeList = lazy(async () => (await import("./deferred.ts")).NoticeList);
const ClusterBanner = lazy(async () => (await import("./deferred.ts")).ClusterBanner);
const DisconnectedBanner = lazy(async () => (await import("./deferred.ts")).DisconnectedBanner);
const IncompleteBanner = lazy(async () => (await import("./deferred.ts")).IncompleteBanner);
const DatacenterList = lazy(async () => (await import("./deferred.ts")).DatacenterList);
const Settings = lazy(async () => (await import("./deferred.ts")).Settings);

/** Root component. */
export function Frame(): JSX.Element {
  usePageStyle(style);
  const { router, config, live, access, isLoginShown, language } = useUi();
  const words = useText(text);
  const { route } = router.address.value;
  const isLoginPage = config.aclsEnabled && isLoginShown.value && access.token.value === "";

  return (
    <div class={isLoginPage ? "frame shows-login" : "frame"}>
      <a class="skip" href="#page">
        {words.skip}
      </a>
      <header class="top">
        <a class="home" href={router.href({ page: "overview" })}>
          <Logo />
          Proconsul
        </a>
        <DatacenterMenu />
        <NamespaceMenu />
        <EnvironmentLabel />
        <span class="gap" />
        <Overlays />
        <ConnectionState />
        {config.aclsEnabled ? <AccessMenu /> : null}
        <SettingsMenu language={language.value}>
          <Settings language={language.value} />
        </SettingsMenu>
      </header>
      <Navigation route={route} />
      <main id="page" class={live.connection.value.isStale ? "is-leaderless" : undefined}>
        <DisconnectedBanner />
        <ClusterBanner />
        <IncompleteBanner />
        {config.aclsEnabled ? <AccessNotice /> : null}
        {router.namespace === "" ? (
          <PageOutlet />
        ) : (
          <NamespaceGate>
            <PageOutlet />
          </NamespaceGate>
        )}
        <DialogOutlet />
      </main>
      <NoticeList />
    </div>
  );
}

function DialogOutlet(): JSX.Element | null {
  return useUi().dialogs.current.value ?? null;
}

/** Shows the favicon, a Roman gate with a node in it, which the document already contains. */
function Logo(): JSX.Element {
  const src = document.querySelector<HTMLLinkElement>('link[rel="icon"]')?.href;
  return <img src={src} alt="" width={26} height={26} />;
}

function DatacenterMenu(): JSX.Element {
  const words = useText(text);
  const { datacenter } = useUi().router.address.value;
  const [isOpen, setOpen] = useState(false);

  return (
    <details class="menu datacenter" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary aria-label={`${words.datacenter}: ${datacenter}`}>
        <Icon name="datacenter" />
        <span>{datacenter}</span>
      </summary>
      <DatacenterList isOpen={isOpen} />
    </details>
  );
}
