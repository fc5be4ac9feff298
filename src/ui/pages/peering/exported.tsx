/** Lists and edits the services exported to a peer. */
import type { JSX } from "preact";
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { anyObject } from "../../../client/json/reader.ts";
import { configEntryOf } from "../../data/sources/mesh.ts";
import { everyService, exportsEntryKey, exportsTo } from "../../../client/mesh/exported-services.ts";
import { compareNames } from "../../model/names.ts";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { ErrorMessage } from "../../parts/error-message.tsx";
import { useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { ServiceNames, serviceNamesId } from "../intentions/service-names.tsx";
import {
  isWildcardName,
  localName,
  parseResourceName,
  patternsOf,
  qualify,
  spelledNamespace,
} from "../../../domain/qualified-name.ts";
import { resolveName, unambiguousName } from "../../model/mesh/relative-names.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";
import { serviceHref } from "../../parts/service-href.ts";
import { exportCreation, exportDeletion } from "../../writers/exported-services.ts";
import { useDraft } from "../../writes/use-draft.ts";
import { useWrite, type Perform } from "../../writes/use-write.ts";
import { WriteButton } from "../../writes/write-button.tsx";
import { WriteDialog } from "../../writes/write-dialog.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { exportText } from "./export-text.ts";
import { meshWrite } from "./permissions.ts";

/** The `exported-services` config entry. Fails with `missing` if nothing is exported. */
const exportsEntry = configEntryOf({ ...exportsEntryKey, namespace: "default" });

interface Row {
  /** Qualified name. */
  readonly service: string;
  /** Name relative to the page's namespace. */
  readonly name: string;
  /** True if the entry names the service, false if `*` covers it, and undefined if the entry was not read. */
  readonly isNamed: boolean | undefined;
  /** True if the service has been sent to the peer. */
  readonly isSent: boolean;
}

export function ExportedServices({ peering }: { readonly peering: PeeringRow }): JSX.Element {
  const words = useText(exportText);
  const { dialogs, router } = useUi();
  const entry = useLive(exportsEntry);

  const isThere = entry.freshness.value.problem?.kind !== "missing";
  const isUnread = isThere && entry.value.value === undefined;
  const stored = (isThere ? entry.value.value : undefined) ?? {};
  const named = new Set(exportsTo(stored, peering.Name));
  const sent = new Set(peering.StreamStatus.ExportedServices.map(parseResourceName));
  const rows = [...new Set([...named, ...sent])].toSorted(compareNames).map((service): Row => ({
    service,
    name: unambiguousName(router.namespace, spelledNamespace(service), localName(service)),
    isNamed: isUnread ? undefined : named.has(service),
    isSent: isWildcardName(service)
      ? [...sent].some((one) => patternsOf(one).includes(service))
      : sent.has(service),
  }));

  const coverOf = (service: string): string | undefined =>
    patternsOf(service).find((pattern) => pattern !== service && named.has(pattern));
  const effectOfStop = (service: string): string => {
    const covering = coverOf(service);
    if (covering !== undefined) return words.stopCovered(covering);
    return isWildcardName(service) ? words.stopAllWhy : words.stopWhy;
  };
  const warning = <ManagedWarning meta={anyObject(stored["Meta"] ?? {})} />;
  const columns = useColumns((service) =>
    dialogs.open(
      <WriteDialog
        writer={exportDeletion}
        targets={[{ peer: peering.Name, service }]}
        input={undefined}
        title={words.stopTitle(service, peering.Name)}
        act={words.stopAct}
        isDangerous
        success={() => (coverOf(service) === undefined ? words.stopped(service) : effectOfStop(service))}
      >
        {warning}
        <p>{effectOfStop(service)}</p>
      </WriteDialog>,
    ),
  );

  return (
    <>
      {warning}
      {isUnread ? null : <AddExport peer={peering.Name} />}
      {isUnread && rows.length === 0 ? null : (
        <DataTable
          label={words.service}
          rows={rows}
          columns={columns}
          idOf={({ name }) => name}
          hrefOf={({ service, name }) =>
            isWildcardName(service) ? router.href({ page: "services" }) : serviceHref(router, name)
          }
          empty={words.none}
        />
      )}
      {isUnread && entry.freshness.value.problem !== undefined ? <p>{words.onlySent}</p> : null}
      {isUnread ? <Loaded live={entry}>{() => null}</Loaded> : null}
    </>
  );
}

function useColumns(onStop: (service: string) => void): readonly Column<Row>[] {
  const words = useText(exportText);
  const disabledReason = useDisabledReason(meshWrite);
  return [
    {
      name: "name",
      title: words.service,
      width: "minmax(140px, 2fr)",
      cell: ({ name }) => (name === everyService ? `* (${words.all})` : name),
      compare: (one, other) => compareNames(one.name, other.name),
    },
    {
      name: "state",
      title: words.state,
      width: "minmax(160px, 2fr)",
      cell: ({ isSent }) => (
        <StatusBadge state={isSent ? "passing" : "unknown"} label={isSent ? words.exported : words.pending} />
      ),
    },
    {
      name: "stop",
      title: "",
      width: "100px",
      cell: ({ service, isNamed }) =>
        isNamed ? (
          <button
            type="button"
            class="quiet-button"
            disabled={disabledReason !== undefined}
            title={disabledReason}
            onClick={() => onStop(service)}
          >
            {words.stop}
          </button>
        ) : (
          <span class="quiet">{isNamed === false ? words.byAll : ""}</span>
        ),
    },
  ];
}

function AddExport({ peer }: { readonly peer: string }): JSX.Element {
  const words = useText(exportText);
  const { notices, router } = useUi();
  const disabledReason = useDisabledReason(meshWrite);
  const { isBusy, error, run } = useWrite();
  const draft = useDraft("export", { name: "" });
  const { name } = draft.value;

  const add = async (perform: Perform): Promise<void> => {
    const service = qualify(...resolveName(router.namespace, name.trim()));
    await perform(exportCreation, { peer, service }, undefined);
    draft.discard();
    notices.notify(words.added(service));
  };

  return (
    <form
      class="toolbar"
      onSubmit={(event) => {
        event.preventDefault();
        void run(add);
      }}
    >
      <input
        class="wide"
        aria-label={words.exportName}
        placeholder={words.exportName}
        list={serviceNamesId}
        value={name}
        required
        autocomplete="off"
        spellcheck={false}
        onInput={({ currentTarget }) => draft.change({ name: currentTarget.value })}
      />
      <ServiceNames />
      <WriteButton
        type="submit"
        class="main"
        disabled={isBusy || disabledReason !== undefined}
        title={disabledReason}
      >
        {words.export}
      </WriteButton>
      {disabledReason === undefined ? null : <span class="quiet">{disabledReason}</span>}
      <ErrorMessage text={error} />
    </form>
  );
}
