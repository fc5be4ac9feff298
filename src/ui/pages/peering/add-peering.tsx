/** Forms for both steps of peering: generating a token, and establishing the peering with it. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { cliCommand } from "../../model/commands.ts";
import { CommandLine } from "../../parts/command-line.tsx";
import { CopyButton } from "../../parts/copy.tsx";
import { ErrorMessage } from "../../parts/error-message.tsx";
import { MissingPermission } from "../../parts/missing-rule.tsx";
import { TextField } from "../../parts/rows/text-field.tsx";
import { permissionName, useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { peerings } from "../../data/sources/peers.ts";
import { peeringEstablishment, peeringToken, type PeeringTarget } from "../../writers/peerings.ts";
import { useDraft, type Draft } from "../../writes/use-draft.ts";
import { useWrite, type Perform } from "../../writes/use-write.ts";
import { WriteButton } from "../../writes/write-button.tsx";
import { addText } from "./add-text.ts";
import { peeringWrite } from "./permissions.ts";

/** Shows the form selected by `way` above the list. */
export function AddPeering({ way }: { readonly way: "token" | "link" }): JSX.Element {
  const words = useText(addText);
  const { router } = useUi();
  return (
    <section class="reasons" aria-labelledby="add-link">
      <header class="page-title">
        <h2 id="add-link">{words[way]}</h2>
        <span class="gap" />
        <a data-keys="escape" href={router.href({ page: "peers" })}>
          {words.close}
        </a>
      </header>
      <p class="quiet">{words[`${way}Why`]}</p>
      {way === "token" ? <GenerateToken /> : <EstablishPeering />}
    </section>
  );
}

interface PeeringFields extends PeeringTarget {
  /** The form's second field: the addresses or the token. */
  readonly input: string;
}

/** A peering's page links here with its name and ID, to renew it. */
function usePeeringDraft(form: string): Draft<PeeringFields> {
  const query = useUi().router.query.value;
  const ID = query.get("renew") ?? "";
  return useDraft(`${form} ${ID}`, { Name: query.get("name") ?? "", ID, input: "" });
}

function GenerateToken(): JSX.Element {
  const words = useText(addText);
  const draft = usePeeringDraft("generate");
  const { Name, ID, input: addresses } = draft.value;
  const [token, setToken] = useState("");

  const make = async (perform: Perform): Promise<void> => {
    const listed = addresses.split(/[\s,，、]+/u).filter((address) => address !== "");
    setToken(await perform(peeringToken, { Name: Name.trim(), ID }, listed));
    draft.discard();
  };

  if (token !== "") return <Token token={token} />;
  return (
    <ActForm act={words.generate} onAct={make}>
      <NameField draft={draft} />
      <TextField
        label={words.addresses}
        why={words.addressesWhy}
        hint={words.addressesHint}
        value={addresses}
        onChange={(input) => draft.change({ input })}
      />
    </ActForm>
  );
}

/** Shows the token and the command that uses it. The token is not stored, so leaving the page loses it. */
function Token({ token }: { readonly token: string }): JSX.Element {
  const words = useText(addText);
  const { router } = useUi();
  // The command runs in the peer cluster, against its default agent address.
  const there = { origin: "http://127.0.0.1:8500", datacenter: "", hasTokens: false };
  const own = router.address.value.datacenter;
  return (
    <div role="status">
      <p>{words.once}</p>
      <CommandLine
        command={cliCommand(there, "peering establish", [`-name=${own}`, `-peering-token=${token}`])}
      />
      <CopyButton value={token} label={words.onlyToken} />
    </div>
  );
}

function EstablishPeering(): JSX.Element {
  const words = useText(addText);
  const { notices, router } = useUi();
  const draft = usePeeringDraft("establish");
  const { Name, ID, input: token } = draft.value;

  const take = async (perform: Perform, signal: AbortSignal): Promise<void> => {
    const peer = Name.trim();
    // Strips the line breaks that terminals add to long tokens.
    await perform(peeringEstablishment, { Name: peer, ID }, token.replaceAll(/\s+/gu, ""));

    draft.discard();
    notices.notify(words.linked(peer));
    if (!signal.aborted) router.go({ page: "peer", peer });
  };

  return (
    <ActForm act={words.establish} onAct={take}>
      <NameField draft={draft} />
      <label class="field">
        <span class="field-name">{words.peeringToken}</span>
        <textarea
          class="code"
          rows={4}
          value={token}
          required
          autocomplete="off"
          spellcheck={false}
          onInput={({ currentTarget }) => draft.change({ input: currentTarget.value })}
        />
      </label>
    </ActForm>
  );
}

/** A taken name is refused, unless the operator chooses to renew its peering. */
function NameField({ draft }: { readonly draft: Draft<PeeringFields> }): JSX.Element {
  const words = useText(addText);
  const { Name, ID } = draft.value;
  const holder = useLive(peerings).value.value?.find((row) => row.Name === Name.trim());

  return (
    <>
      <TextField
        label={words.name}
        why={words.nameWhy}
        hint="east"
        isRequired
        value={Name}
        onChange={(typed) => draft.change({ Name: typed, ID: "" })}
      />
      {holder === undefined && ID === "" ? null : (
        <label class="choice">
          <input
            type="checkbox"
            checked={ID !== ""}
            onChange={({ currentTarget }) =>
              draft.change({ ID: currentTarget.checked ? (holder?.ID ?? "") : "" })
            }
          />
          {words.renew(Name.trim())}
        </label>
      )}
    </>
  );
}

/** Form with a submit button. Shows server errors verbatim. */
function ActForm({
  act,
  onAct,
  children,
}: {
  readonly act: string;
  readonly onAct: (perform: Perform, signal: AbortSignal) => Promise<void>;
  readonly children: ComponentChildren;
}): JSX.Element {
  const words = useText(addText);
  const disabledReason = useDisabledReason(peeringWrite);
  const { isBusy, error, run } = useWrite();

  return (
    <form
      class="row-form"
      onSubmit={(event) => {
        event.preventDefault();
        void run(onAct);
      }}
    >
      {children}
      <ErrorMessage text={error} />
      <div class="toolbar">
        <WriteButton
          type="submit"
          class="main"
          title={disabledReason}
          disabled={isBusy || disabledReason !== undefined}
        >
          {isBusy ? words.working : act}
        </WriteButton>
        {disabledReason === undefined ? null : <span class="quiet">{disabledReason}</span>}
      </div>
      {disabledReason === undefined ? null : (
        <MissingPermission right={permissionName(peeringWrite)} name="" />
      )}
    </form>
  );
}
