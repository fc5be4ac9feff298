/** Lists and edits the services exported to a peer. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { changeEntry } from "../../../client/mesh/entry-change.ts";
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { anyObject } from "../../../client/json/reader.ts";
import { read } from "../../../client/http/indexed-read.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import type { Source } from "../../data/live.ts";
import {
  everyService,
  exportsEntryKey,
  exportsTo,
  withExport,
  withoutExport,
} from "../../../client/mesh/exported-services.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { compareNames } from "../../model/names.ts";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { ErrorMessage } from "../../parts/error-message.tsx";
import { useDisabledReason, useServerErrorText } from "../../parts/rows/use-disabled-reason.ts";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { ServiceNames, serviceNamesId } from "../intentions/service-names.tsx";
import { exportText } from "./export-text.ts";
import { meshWrite } from "./permissions.ts";

/** The `exported-services` config entry. Fails with `missing` if nothing is exported. */
const exportsEntry: Source<JsonRecord> = {
  key: "exported-services",
  topics: ["config"],
  read: (agent, options) => {
    return read(
      agent,
      apiRoute("GET /v1/config/{kind}/{name}", { kind: exportsEntryKey.kind, name: exportsEntryKey.name }),
      { ...options, to: anyObject },
    );
  },
};

interface Row {
  readonly name: string;
  /** True if the entry names the service; false if `*` covers it. */
  readonly isNamed: boolean;
  /** True if the service has been sent to the peer. */
  readonly isSent: boolean;
}

export function ExportedServices({ peering }: { readonly peering: PeeringRow }): JSX.Element {
  const words = useText(exportText);
  const { live, notices, router } = useUi();
  const entry = useLive(exportsEntry);

  const isThere = entry.freshness.value.problem?.kind !== "missing";
  const named = new Set(exportsTo((isThere ? entry.value.value : undefined) ?? {}, peering.Name));
  const sent = new Set(peering.StreamStatus.ExportedServices);
  const rows = [...new Set([...named, ...sent])].toSorted(compareNames).map((name): Row => ({
    name,
    isNamed: named.has(name),
    isSent: sent.has(name) || (name === everyService && sent.size > 0),
  }));

  const [leaving, setLeaving] = useState<string>();
  const stop = async (service: string): Promise<void> => {
    await changeEntry(live.agent, exportsEntryKey, (now) => withoutExport(now, peering.Name, service));
    notices.notify(words.stopped(service));
  };
  const columns = useColumns(setLeaving);

  return (
    <>
      <AddExport peer={peering.Name} />
      <DataTable
        label={words.service}
        rows={rows}
        columns={columns}
        idOf={({ name }) => name}
        hrefOf={({ name }) =>
          router.href(name === everyService ? { page: "services" } : { page: "service", service: name })
        }
        empty={words.none}
      />
      {leaving === undefined ? null : (
        <ConfirmDialog
          title={words.stopTitle(leaving, peering.Name)}
          act={words.stopAct}
          isDangerous
          onAct={() => stop(leaving)}
          onClose={() => setLeaving(undefined)}
        >
          <p>{words.stopWhy}</p>
        </ConfirmDialog>
      )}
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
      cell: ({ name, isNamed }) =>
        isNamed ? (
          <button
            type="button"
            class="quiet-button"
            disabled={disabledReason !== undefined}
            title={disabledReason}
            onClick={() => onStop(name)}
          >
            {words.stop}
          </button>
        ) : (
          <span class="quiet">{words.byAll}</span>
        ),
    },
  ];
}

function AddExport({ peer }: { readonly peer: string }): JSX.Element {
  const words = useText(exportText);
  const { live, notices } = useUi();
  const disabledReason = useDisabledReason(meshWrite);
  const serverErrorText = useServerErrorText();
  const [name, setName] = useState("");
  const [fault, setFault] = useState("");

  const add = async (): Promise<void> => {
    const service = name.trim();
    await changeEntry(live.agent, exportsEntryKey, (now) => withExport(now, peer, service));
    setFault("");
    setName("");
    notices.notify(words.added(service));
  };

  return (
    <form
      class="toolbar"
      onSubmit={(event) => {
        event.preventDefault();
        add().catch((error: unknown) => setFault(serverErrorText(error)));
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
        onInput={({ currentTarget }) => setName(currentTarget.value)}
      />
      <ServiceNames />
      <button type="submit" class="main" disabled={disabledReason !== undefined} title={disabledReason}>
        {words.export}
      </button>
      {disabledReason === undefined ? null : <span class="quiet">{disabledReason}</span>}
      <ErrorMessage text={fault} />
    </form>
  );
}
