/** Forms for both steps of peering: generating a token, and establishing the peering with it. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { generatePeeringToken, establishPeering } from "../../../client/peering/peering-writes.ts";
import { cliCommand } from "../../model/commands.ts";
import { CommandLine } from "../../parts/command-line.tsx";
import { CopyButton } from "../../parts/copy.tsx";
import { ErrorMessage } from "../../parts/error-message.tsx";
import { MissingPermission } from "../../parts/missing-rule.tsx";
import { TextField } from "../../parts/rows/text-field.tsx";
import {
  permissionName,
  useDisabledReason,
  useServerErrorText,
} from "../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../parts/ui.ts";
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

function GenerateToken(): JSX.Element {
  const words = useText(addText);
  const { live, router } = useUi();
  const [name, setName] = useState(router.query.peek().get("name") ?? "");
  const [addresses, setAddresses] = useState("");
  const [token, setToken] = useState("");

  const make = async (): Promise<void> => {
    setToken("");
    const listed = addresses.split(/[\s,，、]+/u).filter((address) => address !== "");
    setToken(await generatePeeringToken(live.agent, { name: name.trim(), addresses: listed }));
  };

  if (token !== "") return <Token token={token} />;
  return (
    <ActForm act={words.generate} onAct={make}>
      <NameField value={name} onChange={setName} />
      <TextField
        label={words.addresses}
        why={words.addressesWhy}
        hint={words.addressesHint}
        value={addresses}
        onChange={setAddresses}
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
  const { live, notices, router } = useUi();
  const [name, setName] = useState(router.query.peek().get("name") ?? "");
  const [token, setToken] = useState("");

  const take = async (): Promise<void> => {
    const peer = name.trim();
    // Strips the line breaks that terminals add to long tokens.
    await establishPeering(live.agent, { name: peer, token: token.replaceAll(/\s+/gu, "") });
    notices.notify(words.linked(peer));
    router.go({ page: "peer", peer });
  };

  return (
    <ActForm act={words.establish} onAct={take}>
      <NameField value={name} onChange={setName} />
      <label class="field">
        <span class="field-name">{words.peeringToken}</span>
        <textarea
          class="code"
          rows={4}
          value={token}
          required
          autocomplete="off"
          spellcheck={false}
          onInput={({ currentTarget }) => setToken(currentTarget.value)}
        />
      </label>
    </ActForm>
  );
}

function NameField(props: {
  readonly value: string;
  readonly onChange: (value: string) => void;
}): JSX.Element {
  const words = useText(addText);
  return <TextField label={words.name} why={words.nameWhy} hint="east" isRequired {...props} />;
}

/** Form with a submit button. Shows server errors verbatim. */
function ActForm({
  act,
  onAct,
  children,
}: {
  readonly act: string;
  readonly onAct: () => Promise<void>;
  readonly children: ComponentChildren;
}): JSX.Element {
  const words = useText(addText);
  const disabledReason = useDisabledReason(peeringWrite);
  const serverErrorText = useServerErrorText();
  const [fault, setFault] = useState("");
  const [isBusy, setBusy] = useState(false);

  const run = async (): Promise<void> => {
    setBusy(true);
    setFault("");
    await onAct().catch((error: unknown) => setFault(serverErrorText(error)));
    setBusy(false);
  };

  return (
    <form
      class="row-form"
      onSubmit={(event) => {
        event.preventDefault();
        void run();
      }}
    >
      {children}
      <ErrorMessage text={fault} />
      <div class="toolbar">
        <button
          type="submit"
          class="main"
          title={disabledReason}
          disabled={isBusy || disabledReason !== undefined}
        >
          {isBusy ? words.working : act}
        </button>
        {disabledReason === undefined ? null : <span class="quiet">{disabledReason}</span>}
      </div>
      {disabledReason === undefined ? null : (
        <MissingPermission right={permissionName(peeringWrite)} name="" />
      )}
    </form>
  );
}
