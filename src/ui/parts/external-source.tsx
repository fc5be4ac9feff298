import type { JSX } from "preact";
import { isManagedByKubernetes, type Metadata } from "../model/external-source.ts";
import { messages } from "../text/language.ts";
import { useText } from "./ui.ts";

const text = messages({
  en: {
    managed: "Kubernetes manages this, and may undo your change. To make it last, change it in Kubernetes.",
  },
  zh: { managed: "此对象由 Kubernetes 管理，您的修改可能被还原。如需长期生效，请在 Kubernetes 中修改。" },
});

/** Renders nothing unless Kubernetes manages the object with this metadata. */
export function ManagedWarning({ meta }: { readonly meta: Metadata }): JSX.Element | null {
  const words = useText(text);
  return isManagedByKubernetes(meta) ? <p class="banner">{words.managed}</p> : null;
}
