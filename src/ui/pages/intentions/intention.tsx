/** Page to view, edit or create an intention. */
import type { JSX } from "preact";
import type { Permission } from "../../../client/acl/acl.ts";
import { intentionOf, toRawIntention, type RawIntention } from "../../data/sources/intention.ts";
import { ClientUseError } from "../../../client/http/errors.ts";
import { apiHref } from "../../../client/http/route.ts";
import { peerings } from "../../data/sources/peers.ts";
import { cliCommand, curlCommand } from "../../model/commands.ts";
import { hasSlash, intentionKeyOf, withoutPartition } from "../../model/mesh/intention-key.ts";
import {
  anyService,
  endpointsOf,
  intentionId,
  renderEndpoints,
  actionOf,
  type Endpoints,
  type IntentionOutcome,
} from "../../model/mesh/intentions.ts";
import { CopyCommands } from "../../parts/copy.tsx";
import { lazy } from "../../parts/lazy.ts";
import { useMeshStyle } from "../../parts/mesh-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { ActionBadge } from "../../parts/action-badge.tsx";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { TextField } from "../../parts/rows/text-field.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";
import { intention } from "../../writers/intentions.ts";
import { DeleteButton } from "../../writes/delete-button.tsx";
import { EditForm } from "../../writes/edit-form.tsx";
import { deletionOf } from "../../writes/resource.ts";
import { isSameValue } from "../../writes/use-draft.ts";
import { useEdit } from "../../writes/use-edit.ts";
import { DestinationWarning } from "./destination-warning.tsx";
import {
  denyOthers,
  firstPermission,
  intentionDraftOf,
  intentionRequest,
  type IntentionDraft,
} from "./draft.ts";
import { PermissionFields } from "./permission-fields.tsx";
import { ServiceNames, serviceNamesId } from "./service-names.tsx";
import { text } from "./text.ts";

const EntryLoss = lazy(async () => (await import("./entry-loss.tsx")).EntryLoss);

export function IntentionPage({ ends }: { readonly ends: Endpoints | undefined }): JSX.Element {
  useMeshStyle();
  const words = useText(text);
  const { router } = useUi();
  const up = (
    <a class="up" data-keys="escape" href={router.href({ page: "intentions" })}>
      {words.intentions}
    </a>
  );

  if (ends !== undefined) {
    return (
      <>
        {up}
        <KnownIntention ends={ends} />
      </>
    );
  }

  const [SourceName, SourcePeer, DestinationName] = ["source", "peer", "destination"].map(
    (name) => router.query.peek().get(name) ?? "",
  );
  const Action = router.query.peek().get("action") ?? "deny";
  return (
    <>
      {up}
      <PageTitle title={words.create} />
      <IntentionForm
        ends={undefined}
        row={toRawIntention({ SourceName, SourcePeer, DestinationName, Action })}
      />
    </>
  );
}

function KnownIntention({ ends }: { readonly ends: Endpoints }): JSX.Element {
  const words = useText(text);
  const live = useLive(intentionOf(ends));
  const target = useTarget();

  const { source, destination, peer = "" } = ends;
  const name = renderEndpoints(ends);
  const row = live.value.value;
  const from = peer === "" ? source : `peer:${peer}/${source}`;
  const query = new URLSearchParams({ source: from, destination });

  return (
    <RowPage
      live={live}
      name={name}
      missing={words.missing}
      state={row === undefined ? null : <ActionBadge outcome={actionOf(row)} />}
      tools={
        row === undefined ? null : (
          <>
            {hasSlash(row.key) ? null : (
              <CopyCommands
                commands={{
                  curl: curlCommand(
                    target,
                    `${apiHref("GET /v1/connect/intentions/exact")}?${query.toString()}`,
                  ),
                  // The CLI command does not support peered sources.
                  ...(peer === ""
                    ? { CLI: cliCommand(target, "intention get", { names: [source, destination] }) }
                    : {}),
                }}
              />
            )}
            <DeleteButton
              writer={deletionOf(intention)}
              target={row}
              permission={permissionTo(destination)}
              next={{ page: "intentions" }}
            >
              <ManagedWarning meta={row.Meta} />
              <p>{words.deleteWhy}</p>
              {actionOf(row) === "allow" ? null : <p class="page-alert">{words.deleteWidens}</p>}
              <EntryLoss intentionKey={row.key} />
            </DeleteButton>
          </>
        )
      }
    >
      {(found) => <IntentionForm ends={ends} row={found} />}
    </RowPage>
  );
}

/** Intentions are authorized against the destination service. */
function permissionTo(destination: string): Permission {
  return { Resource: "intention", Access: "write", Segment: destination };
}

const outcomes: readonly IntentionOutcome[] = ["allow", "deny", "requests"];

function IntentionForm({
  ends,
  row,
}: {
  /** Undefined for a new intention. */
  readonly ends: Endpoints | undefined;
  readonly row: RawIntention;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const isNew = ends === undefined;

  const apply = (current: RawIntention, fields: IntentionDraft): RawIntention => {
    if (fields.outcome === "requests") {
      if (fields.permissions.length === 0) throw new ClientUseError(words.noPermission);
      if (current.raw["ID"] && Object.keys(current.Meta).length > 0) throw new ClientUseError(words.hasMeta);
    }

    const linked = intentionDraftOf(current);
    const nameOf = (end: "source" | "destination"): string =>
      fields[end] === linked[end] ? linked[end].trim() : withoutPartition(fields[end].trim());
    const typed = { peer: fields.peer, source: nameOf("source"), destination: nameOf("destination") };
    const key = isNew ? intentionKeyOf(typed, router.namespace) : current.key;
    return toRawIntention({ ...intentionRequest(fields, current), ...key }, router.namespace);
  };
  const edit = useEdit({
    resource: intention,
    // Links to a new intention differ only in their query.
    form: router.query.value.toString(),
    row,
    isNew,
    toFields: intentionDraftOf,
    apply,
    onCreated: (saved) => router.go({ page: "intention", id: intentionId(endpointsOf(saved)) }),
  });
  const { destination, description, outcome, permissions } = edit.value;
  const stored = intentionDraftOf(edit.base);
  const isSameRuling =
    outcome === stored.outcome && (outcome !== "requests" || isSameValue(permissions, stored.permissions));

  return (
    <EditForm edit={edit} permission={permissionTo(destination.trim() || anyService)}>
      {isNew ? <EndFields value={edit.value} onChange={edit.change} /> : null}
      {isNew ? <DestinationWarning destination={destination.trim()} /> : <ManagedWarning meta={row.Meta} />}
      <ActionField value={edit.value} onChange={edit.change} />
      {outcome === "requests" ? (
        <PermissionFields
          permissions={permissions}
          onChange={(changed) => edit.change({ permissions: changed })}
        />
      ) : null}
      <TextField
        label={words.description}
        value={description}
        onChange={(value) => edit.change({ description: value })}
      />
      {ends === undefined || isSameRuling ? null : (
        <p class="page-alert" role="status">
          {words[`saving_${outcome}`](renderEndpoints(ends))}
        </p>
      )}
    </EditForm>
  );
}

interface FieldsProps {
  readonly value: IntentionDraft;
  readonly onChange: (changes: Partial<IntentionDraft>) => void;
}

function EndFields({ value, onChange }: FieldsProps): JSX.Element {
  const words = useText(text);
  // Empty on agents without peering support.
  const listed = useLive(peerings).value.value ?? [];
  // The chosen peer stays visible if it is deleted, or if only the address names it.
  const clusters = [...new Set([...listed.map(({ Name }) => Name), value.peer])].filter(
    (name) => name !== "",
  );

  return (
    <>
      {clusters.length === 0 ? null : (
        <label class="field">
          {words.sourceCluster}
          <select
            value={value.peer}
            onChange={({ currentTarget }) => onChange({ peer: currentTarget.value })}
          >
            <option value="">{words.here}</option>
            {clusters.map((name) => (
              <option key={name} value={name}>
                {name}
              </option>
            ))}
          </select>
        </label>
      )}
      {(["source", "destination"] as const).map((end) => (
        <TextField
          key={end}
          label={words[end]}
          why={words.endWhy}
          list={serviceNamesId}
          value={value[end]}
          isRequired
          onChange={(name) => onChange({ [end]: name })}
        />
      ))}
      <ServiceNames />
    </>
  );
}

function ActionField({ value: { outcome, permissions }, onChange }: FieldsProps): JSX.Element {
  const words = useText(text);
  const choose = (wanted: IntentionOutcome): void => {
    const isFirst = wanted === "requests" && permissions.length === 0;
    // Without the second one, allowing one path would hand all others to the default policy.
    const first = outcome === "deny" ? [firstPermission, denyOthers] : [firstPermission];
    onChange({ outcome: wanted, ...(isFirst ? { permissions: first } : {}) });
  };
  return (
    <fieldset class="field choices">
      <legend>{words.action}</legend>
      {outcomes.map((one) => (
        <label key={one}>
          <input type="radio" name="ruling" checked={outcome === one} onChange={() => choose(one)} />
          {words[one]}
        </label>
      ))}
    </fieldset>
  );
}
