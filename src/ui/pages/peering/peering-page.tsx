/** Page for one peering: status, imported and exported services, and actions. */
import type { JSX } from "preact";
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { apiHref } from "../../../client/http/route.ts";
import { peeringOf } from "../../data/sources/peers.ts";
import { cliCommand, curlCommand } from "../../model/commands.ts";
import { lastContactOf } from "../../model/mesh/peers.ts";
import { Age } from "../../parts/age.tsx";
import { CopyCommands } from "../../parts/copy.tsx";
import { Fact, HeadFacts } from "../../parts/head-facts.tsx";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { Tabs } from "../../parts/tabs.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { lazy } from "../../parts/lazy.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderCount } from "../../text/language.ts";
import { ImportedServices } from "./imported.tsx";
import { PeeringBadge } from "./peering-badge.tsx";
import { peeringText } from "./peering-text.ts";
import { Reason } from "./reason.tsx";
import { text } from "./text.ts";

const Connection = lazy(async () => (await import("./connection.tsx")).Connection);
const DeletePeering = lazy(async () => (await import("./delete-peering.tsx")).DeletePeering);
const ExportedServices = lazy(async () => (await import("./exported.tsx")).ExportedServices);

export function PeeringPage({ name, tab }: { readonly name: string; readonly tab: string }): JSX.Element {
  const words = { ...useText(text), ...useText(peeringText) };
  const { router } = useUi();
  const live = useLive(peeringOf(name));
  const target = useTarget();
  const peering = live.value.value;

  return (
    <>
      <a class="up" data-keys="escape" href={router.href({ page: "peers" })}>
        {words.peerings}
      </a>
      <RowPage
        live={live}
        name={name}
        missing={words.missing}
        state={peering === undefined ? null : <PeeringBadge peering={peering} />}
        tools={
          <>
            <CopyCommands
              commands={{
                curl: curlCommand(target, apiHref("GET /v1/peering/{name}", { name })),
                CLI: cliCommand(target, "peering read", [`-name=${name}`]),
              }}
            />
            {peering === undefined ? null : <DeletePeering peering={peering} />}
          </>
        }
      >
        {(found) => (
          <>
            <Head peering={found} />
            <Reason peering={found} />
            <Views peering={found} tab={tab} />
          </>
        )}
      </RowPage>
    </>
  );
}

function Head({ peering }: { readonly peering: PeeringRow }): JSX.Element {
  const words = { ...useText(text), ...useText(peeringText) };
  const lastHeardMs = lastContactOf(peering);
  return (
    <HeadFacts>
      {peering.Remote.Datacenter === "" ? null : (
        <Fact title={words.datacenter}>{peering.Remote.Datacenter}</Fact>
      )}
      {lastHeardMs === undefined ? null : (
        <Fact title={words.lastContact}>
          <Age at={lastHeardMs} />
        </Fact>
      )}
      <Fact title={words.dials}>
        {peering.PeerServerAddresses.length > 0 ? words.dialsHere : words.dialsThere}
      </Fact>
    </HeadFacts>
  );
}

function Views({ peering, tab }: { readonly peering: PeeringRow; readonly tab: string }): JSX.Element {
  const words = { ...useText(text), ...useText(peeringText) };
  const { router, language } = useUi();

  const { ImportedServices: imported, ExportedServices: exported } = peering.StreamStatus;
  const views = [
    { name: "imported-services", title: words.imported, names: imported },
    { name: "exported-services", title: words.exported, names: exported },
    { name: "addresses", title: words.connection, names: undefined },
  ] as const;
  const open = views.find(({ name }) => name === tab)?.name ?? "imported-services";

  return (
    <>
      <Tabs
        label={words.views}
        tabs={views.map(({ name, title, names }) => ({
          title,
          href: router.href({ page: "peerTab", peer: peering.Name, tab: name }),
          isOpen: name === open,
          ...(names === undefined ? {} : { count: renderCount(names.length, language.value) }),
        }))}
      />
      {open === "imported-services" ? <ImportedServices peer={peering.Name} /> : null}
      {open === "exported-services" ? <ExportedServices peering={peering} /> : null}
      {open === "addresses" ? <Connection peering={peering} /> : null}
    </>
  );
}
