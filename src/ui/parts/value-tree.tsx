/** Renders arbitrary JSON as nested name/value lists. */
import type { JSX } from "preact";

export function ValueTree({ value }: { readonly value: unknown }): JSX.Element {
  if (isLine(value)) return <Line value={value} />;

  if (Array.isArray(value)) {
    const items: readonly unknown[] = value;
    return (
      <ol class="value-list">
        {items.map((item, at) => (
          <li key={at}>
            <ValueTree value={item} />
          </li>
        ))}
      </ol>
    );
  }

  return (
    <dl class="value-members">
      {Object.entries(value as object).map(([name, member]) => (
        <div key={name} class={isLine(member) ? "is-line" : ""}>
          <dt>{name}</dt>
          <dd>
            <ValueTree value={member} />
          </dd>
        </div>
      ))}
    </dl>
  );
}

/** Reports if a value fits on one line: a scalar, an empty object or a list of scalars. */
function isLine(value: unknown): boolean {
  if (Array.isArray(value)) return value.every((item) => typeof item !== "object");
  return typeof value !== "object" || value === null || Object.keys(value).length === 0;
}

function Line({ value }: { readonly value: unknown }): JSX.Element {
  if (typeof value === "string") {
    return <span class={value.includes("\n") ? "output" : "setting"}>{value}</span>;
  }
  const caption = Array.isArray(value) ? value.map(String).join(", ") : JSON.stringify(value);
  return <span>{caption === "" || caption === "{}" ? "–" : caption}</span>;
}
