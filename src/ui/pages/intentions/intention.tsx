/** Page to view, edit or create an intention. */
import type { JSX } from "preact";
import type { Permission } from "../../../client/acl/acl.ts";
import { intentionOf, toRawIntention, type RawIntention } from "../../data/sources/mesh.ts";
import { ClientUseError } from "../../../client/http/errors.ts";
import { apiHref } from "../../../client/http/route.ts";
import { peerings } from "../../data/sources/peers.ts";
import { cliCommand, curlCommand } from "../../model/commands.ts";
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
import { useMeshStyle } from "../../parts/mesh-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { ActionBadge } from "../../parts/action-badge.tsx";
import { DeleteButton } from "../../parts/rows/delete-button.tsx";
import { RowForm, type RowStore } from "../../parts/rows/row-form.tsx";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { TextField } from "../../parts/rows/text-field.tsx";
import { useDraft } from "../../parts/rows/use-draft.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { firstPermission, intentionDraftOf, intentionRequest, type IntentionDraft } from "./draft.ts";
import { PermissionFields } from "./permission-fields.tsx";
import { ServiceNames, serviceNamesId } from "./service-names.tsx";
import { text } from "./text.ts";
import { findIntention, removeIntention, writeIntention } from "./write.ts";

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
  const { live: data } = useUi();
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
        <>
          <CopyCommands
            commands={{
              curl: curlCommand(target, `${apiHref("GET /v1/connect/intentions/exact")}?${query.toString()}`),
              // The CLI command does not support peered sources.
              ...(peer === ""
                ? { CLI: cliCommand(target, "intention get", { names: [source, destination] }) }
                : {}),
            }}
          />
          <DeleteButton
            name={name}
            permission={permissionTo(destination)}
            remove={() => removeIntention(data.agent, ends)}
            next={{ page: "intentions" }}
          >
            {words.deleteWhy}
          </DeleteButton>
        </>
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
  const { live, router } = useUi();
  const draft = useDraft(row, intentionDraftOf);
  const { destination, description, outcome, permissions } = draft.value;

  const store: RowStore<RawIntention, IntentionDraft> = {
    create: async (value) => {
      const existing = await findIntention(live.agent, value);
      if (existing !== undefined) throw new ClientUseError(words.exists(renderEndpoints(value)));
      return write(value);
    },
    read: () => readNow(ends ?? draft.value),
    update: (value) => write(value),
  };
  const readNow = async (at: Endpoints): Promise<RawIntention> =>
    (await intentionOf(at).read(live.agent, {})).value;
  const write = async (value: IntentionDraft): Promise<RawIntention> => {
    await writeIntention(live.agent, value, intentionRequest(value, row));
    return readNow(value);
  };

  return (
    <RowForm
      store={store}
      permission={permissionTo(destination.trim() || anyService)}
      isNew={ends === undefined}
      row={row}
      draft={draft}
      toRequest={(value) => {
        if (value.outcome === "requests" && value.permissions.length === 0) {
          throw new ClientUseError(words.noPermission);
        }
        return { ...value, source: value.source.trim(), destination: value.destination.trim() };
      }}
      onCreated={(written) => router.go({ page: "intention", id: intentionId(endpointsOf(written)) })}
    >
      {ends === undefined ? <EndFields value={draft.value} onChange={draft.change} /> : null}
      <ActionField value={draft.value} onChange={draft.change} />
      {outcome === "requests" ? (
        <PermissionFields
          permissions={permissions}
          onChange={(changed) => draft.change({ permissions: changed })}
        />
      ) : null}
      <TextField
        label={words.description}
        value={description}
        onChange={(value) => draft.change({ description: value })}
      />
      {ends === undefined || outcome === intentionDraftOf(row).outcome ? null : (
        <p class="page-alert" role="status">
          {words[`saving_${outcome}`](renderEndpoints(ends))}
        </p>
      )}
    </RowForm>
  );
}

interface FieldsProps {
  readonly value: IntentionDraft;
  readonly onChange: (changes: Partial<IntentionDraft>) => void;
}

function EndFields({ value, onChange }: FieldsProps): JSX.Element {
  const words = useText(text);
  // Empty on agents without peering support.
  const clusters = useLive(peerings).value.value ?? [];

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
            {clusters.map(({ Name }) => (
              <option key={Name} value={Name}>
                {Name}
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
    onChange({ outcome: wanted, ...(isFirst ? { permissions: [firstPermission] } : {}) });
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
