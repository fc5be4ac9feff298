import type { JSX } from "preact";
import type { AclRole } from "../../../client/acl/rows.ts";
import type { Source } from "../../data/live.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText } from "../../parts/ui.ts";
import { text } from "./editor-text.ts";
import { usePageStyle } from "../../parts/page-style.ts";
import pickerStyle from "../../style/picker.css" with { type: "text" };

type Links = AclRole["Policies"];

/** Shows the linked items as removable chips, and the rest in a dropdown. */
export function LinkPicker<Row extends { readonly ID: string; readonly Name: string }>({
  label,
  source,
  links,
  onChange,
}: {
  readonly label: string;
  readonly source: Source<readonly Row[]>;
  readonly links: Links;
  readonly onChange: (links: Links) => void;
}): JSX.Element {
  usePageStyle(pickerStyle);
  const words = useText(text);
  const all = useLive(source).value.value ?? [];
  const others = all
    .filter(({ ID }) => !links.some((link) => link.ID === ID))
    .toSorted((one, other) => (one.Name < other.Name ? -1 : 1));

  return (
    <fieldset class="field picker">
      <legend>{label}</legend>
      {links.map((link) => (
        <button
          key={link.ID}
          type="button"
          class="chip"
          aria-label={words.take(link.Name)}
          onClick={() => onChange(links.filter((one) => one !== link))}
        >
          {link.Name} ×
        </button>
      ))}
      <select
        aria-label={`${label}: ${words.add}`}
        value=""
        onChange={({ currentTarget }) => {
          const chosen = others.find(({ ID }) => ID === currentTarget.value);
          currentTarget.value = "";
          if (chosen !== undefined) onChange([...links, { ID: chosen.ID, Name: chosen.Name }]);
        }}
      >
        <option value="">{words.add}</option>
        {others.map(({ ID, Name }) => (
          <option key={ID} value={ID}>
            {Name}
          </option>
        ))}
      </select>
    </fieldset>
  );
}
