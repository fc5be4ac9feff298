/** Page for one token: details, effective permissions and edit form. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AclToken, ExpandedAclToken } from "../../../client/acl/rows.ts";
import { aclRead, aclTokens } from "../../../client/acl/store.ts";
import { thisToken, tokenOf } from "../../data/sources/access.ts";
import { Age } from "../../parts/age.tsx";
import { CopyButton } from "../../parts/copy.tsx";
import { Fact, HeadFacts } from "../../parts/head-facts.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useServerErrorText, useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { RowPage } from "../../parts/rows/row-page.tsx";
import { NewSecret, useOpenNewToken } from "./new-secret.tsx";
import { TokenForm } from "./token-form.tsx";
import { TokenPermissions } from "./token-permissions.tsx";
import { text } from "./token-text.ts";
import { aclWrite } from "./permission.ts";
import { DeleteButton } from "../../writes/delete-button.tsx";
import { deletionOf } from "../../writes/resource.ts";
import { token as tokenResource, tokenClone } from "../../writers/acl.ts";
import { useWrite, type Perform } from "../../writes/use-write.ts";
import { WriteButton } from "../../writes/write-button.tsx";
import { languageTags } from "../../text/language.ts";
import { anonymousId } from "../../../domain/well-known-names.ts";
import { useIsOwnDatacenter } from "../../parts/hooks/use-target.ts";

export function TokenPage({ id }: { readonly id: string | undefined }): JSX.Element {
  const words = useText(text);
  if (id !== undefined) return <KnownToken id={id} />;
  return (
    <>
      <PageTitle title={words.create} />
      <TokenForm />
    </>
  );
}

function KnownToken({ id }: { readonly id: string }): JSX.Element {
  const words = useText(text);
  const live = useLive(tokenOf(id));
  const isOwn = useLive(thisToken).value.value?.AccessorID === id;
  const row = live.value.value;
  const isWritable = useIsOwnDatacenter() || row?.Local === false;
  const name = row?.Name || row?.Description || id;

  return (
    <RowPage
      live={live}
      name={name}
      missing={words.gone}
      tools={
        row &&
        isWritable && (
          <>
            <CloneButton token={row} />
            {id === anonymousId ? null : (
              <DeleteButton
                writer={deletionOf(tokenResource)}
                target={row}
                permission={aclWrite}
                next={{ page: "accessTab", tab: "tokens" }}
              >
                <p>{isOwn ? words.deleteOwn : words.deleteWhy}</p>
              </DeleteButton>
            )}
          </>
        )
      }
    >
      {(token) => (
        <>
          <NewSecret key={id} id={id} />
          <TokenFacts token={token} />
          <TokenPermissions token={token} />
          <h2 class="part">{words.change}</h2>
          {isWritable ? <TokenForm row={token} /> : <p class="quiet">{words.localElsewhere}</p>}
        </>
      )}
    </RowPage>
  );
}

function TokenFacts({ token }: { readonly token: ExpandedAclToken }): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  return (
    <HeadFacts>
      <Fact title="AccessorID">
        <code>{token.AccessorID}</code> <CopyButton value={token.AccessorID} />
      </Fact>
      <Fact title={words.secret}>
        <Secret key={token.AccessorID} id={token.AccessorID} />
      </Fact>
      <Fact title={words.created}>
        <Age at={token.CreateTime} />
      </Fact>
      <Fact title={words.ends}>
        {token.ExpirationTime === ""
          ? words.never
          : new Date(token.ExpirationTime).toLocaleString(languageTags[language.value], {
              timeZoneName: "short",
            })}
      </Fact>
      <Fact title={words.scope}>{token.Local ? words.local : words.global}</Fact>
      {token.AuthMethod === "" ? null : <Fact title={words.method}>{token.AuthMethod}</Fact>}
    </HeadFacts>
  );
}

/** Fetches the secret on demand and discards it on unmount. */
function Secret({ id }: { readonly id: string }): JSX.Element {
  const words = useText(text);
  const { live, notices } = useUi();
  const serverErrorText = useServerErrorText();
  const [secret, setSecret] = useState("");

  if (secret === "<hidden>") return <span class="quiet">{words.hidden}</span>;
  if (secret !== "") {
    return (
      <>
        <code>{secret}</code> <CopyButton value={secret} />
        <button type="button" class="quiet-button" onClick={() => setSecret("")}>
          {words.hide}
        </button>
      </>
    );
  }

  const show = (): void => {
    aclRead(live.agent, aclTokens, { key: id }).then(
      ({ SecretID }) => setSecret(SecretID),
      (error: unknown) => notices.fail(serverErrorText(error)),
    );
  };
  return (
    <button type="button" class="quiet-button" onClick={show}>
      {words.show}
    </button>
  );
}

function CloneButton({ token }: { readonly token: AclToken }): JSX.Element {
  const words = useText(text);
  const { notices } = useUi();
  const openNewToken = useOpenNewToken();
  const disabledReason = useDisabledReason(aclWrite);
  const { isBusy, run } = useWrite({ errors: "toast" });

  const clone = async (perform: Perform): Promise<void> => {
    const created = await perform(tokenClone, token, undefined);
    notices.notify(words.cloned);
    openNewToken(created);
  };

  return (
    <WriteButton
      disabled={isBusy || disabledReason !== undefined}
      title={disabledReason}
      onClick={() => void run(clone)}
    >
      {words.clone}
    </WriteButton>
  );
}
