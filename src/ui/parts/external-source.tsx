import type { JSX } from "preact";
import { isManagedByKubernetes, type Metadata, ownerOf } from "../model/external-source.ts";
import { messages } from "../text/language.ts";
import { useText } from "./ui.ts";

const text = messages({
  en: {
    owned: (owner: string) =>
      `${owner} manages this with “config sync”, whose next run undoes your change. To make it last, change the files.`,
    managed: "Kubernetes manages this, and may undo your change. To make it last, change it in Kubernetes.",
  },
  zh: {
    owned: (owner: string) =>
      `${owner} 通过“config sync”管理此对象，下次同步会还原您的修改。如需长期生效，请修改其文件。`,
    managed: "此对象由 Kubernetes 管理，您的修改可能被还原。如需长期生效，请在 Kubernetes 中修改。",
  },
});

/** Renders nothing unless Kubernetes or `config sync` manages the object with this metadata. */
export function ManagedWarning({ meta }: { readonly meta: Metadata }): JSX.Element | null {
  const words = useText(text);
  return isManagedByKubernetes(meta) ? (
    <p class="banner">{words.managed}</p>
  ) : (
    <OwnerWarning owner={ownerOf(meta)} />
  );
}

/** Renders nothing for "". */
export function OwnerWarning({ owner }: { readonly owner: string }): JSX.Element | null {
  const words = useText(text);
  return owner === "" ? null : <p class="banner">{words.owned(owner)}</p>;
}
