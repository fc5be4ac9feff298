/** Editor for the rules of a policy: templates, errors while typing, and a permission test on the unsaved text. */
import type { JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { resources } from "../../../client/acl/explain.ts";
import {
  findWildcards,
  parsePolicy,
  testPermission,
  type ParsedPolicy,
  type Permission,
} from "../../model/policy-rules.ts";
import { CommandLine } from "../../parts/command-line.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/rule-editor.css" with { type: "text" };
import { cleanServerMessage } from "../../text/server-message.ts";
import { templates, text } from "./rule-editor-text.ts";
import { foldNamespace } from "../../../domain/namespaces.ts";

export function RuleEditor({
  value,
  onChange,
}: {
  readonly value: string;
  readonly onChange: (value: string) => void;
}): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const area = useRef<HTMLTextAreaElement>(null);
  const namespace = foldNamespace(useUi().router.namespace);

  const parsed = useMemo(() => parsePolicy(value, namespace), [value]);
  const offered = useMemo(
    () => templates.filter(([, rules]) => parsePolicy(rules, namespace).kind === "valid"),
    [],
  );
  const lines = value.split("\n");
  const errorLine = parsed.kind === "invalid" ? parsed.line : undefined;

  const insert = ({ currentTarget: menu }: { readonly currentTarget: HTMLSelectElement }): void => {
    const rules = templates.find(([name]) => name === menu.value)?.[1] ?? "";
    onChange(value.trim() === "" ? `${rules}\n` : `${value.trimEnd()}\n\n${rules}\n`);
    menu.selectedIndex = 0;
    area.current?.focus();
  };

  return (
    <div class="field rule-editor">
      <div class="field-name">
        <label for="rules">{words.rules}</label>
        <select aria-label={words.template} onChange={insert}>
          <option hidden>{words.template}</option>
          {offered.map(([name]) => (
            <option key={name} value={name}>
              {words[name]}
            </option>
          ))}
        </select>
      </div>
      <div class="rule-text mono">
        <div aria-hidden="true">
          {lines.map((_, at) => (
            <div key={at} class={at + 1 === errorLine ? "is-error" : undefined}>
              {at + 1}
            </div>
          ))}
        </div>
        <textarea
          ref={area}
          id="rules"
          value={value}
          placeholder='key_prefix "app/" { policy = "read" }'
          spellcheck={false}
          autocapitalize="off"
          wrap="off"
          rows={Math.max(8, lines.length + 1)}
          aria-invalid={parsed.kind === "invalid"}
          aria-describedby="rule-status"
          onInput={({ currentTarget }) => onChange(currentTarget.value)}
        />
      </div>
      <Problems parsed={parsed} />
      <PermissionTest parsed={parsed} />
    </div>
  );
}

function Problems({ parsed }: { readonly parsed: ParsedPolicy }): JSX.Element {
  const words = useText(text);
  return (
    <div id="rule-status" class="rule-status" aria-live="polite">
      {parsed.kind === "invalid" ? (
        <StatusBadge state="critical" label={cleanServerMessage(parsed.message)} />
      ) : (
        <>
          <StatusBadge state={parsed.count === 0 ? "unknown" : "passing"} label={words.valid(parsed.count)} />
          {findWildcards(parsed.all).map(({ name, replacement }, at) => (
            <p key={at} class="page-alert">
              {words.wildcard(name)} <code>{replacement}</code>
            </p>
          ))}
        </>
      )}
    </div>
  );
}

const permissions: readonly Permission[] = resources.flatMap((resource) => [
  `${resource}:read` as const,
  ...(resource === "key" ? ["key:list" as const] : []),
  `${resource}:write` as const,
]);

function PermissionTest({ parsed }: { readonly parsed: ParsedPolicy }): JSX.Element {
  const words = useText(text);
  const [permission, setPermission] = useState<Permission>("key:read");
  const [name, setName] = useState("");
  const isUntouched = permission === "key:read" && name === "";
  const result =
    parsed.kind === "invalid" || isUntouched ? undefined : testPermission(parsed.rules, { permission, name });

  return (
    <div class="card rule-test" role="group" aria-label={words.test}>
      <div class="toolbar">
        <b>{words.test}</b>
        <select
          aria-label={words.permission}
          value={permission}
          onChange={({ currentTarget }) =>
            setPermission(permissions[currentTarget.selectedIndex] ?? permission)
          }
        >
          {permissions.map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
        <input
          aria-label={words.resource}
          placeholder={words.resource}
          value={name}
          autocomplete="off"
          spellcheck={false}
          onInput={({ currentTarget }) => setName(currentTarget.value)}
          // Enter would submit the policy's form.
          onKeyDown={(event) => event.key === "Enter" && event.preventDefault()}
        />
      </div>
      <div aria-live="polite">
        {result === undefined ? (
          <p class="quiet">{words.testWhy}</p>
        ) : (
          <p>
            <StatusBadge
              state={result.isAllowed ? "passing" : "critical"}
              label={
                result.isAllowed ? words.allowed : result.rule === undefined ? words.notGranted : words.denied
              }
            />{" "}
            {result.rule === undefined ? words.noRule : <code>{result.rule}</code>}
          </p>
        )}
        {result === undefined || result.missing === "" ? null : <CommandLine command={result.missing} />}
      </div>
    </div>
  );
}
