/** Form fields for an intention's L7 permissions. */
import type { ComponentChildren, JSX } from "preact";
import { useText } from "../../parts/ui.ts";
import {
  canIgnoreCase,
  denyOthers,
  firstHeader,
  headerKinds,
  matchesAll,
  pathKinds,
  withNewPermission,
  type HeaderDraft,
  type PermissionDraft,
} from "./draft.ts";
import { text } from "./text.ts";

/** Returns `list` with the item at `at` replaced, or removed if `item` is undefined. */
function replaced<T>(list: readonly T[], at: number, item: T | undefined): readonly T[] {
  return list.flatMap((one, index) => (index === at ? (item ?? []) : one)) as readonly T[];
}

export function PermissionFields({
  permissions,
  onChange,
}: {
  readonly permissions: readonly PermissionDraft[];
  readonly onChange: (permissions: readonly PermissionDraft[]) => void;
}): JSX.Element {
  const words = useText(text);
  return (
    <section class="part">
      <h2>{words.permissions}</h2>
      <p class="quiet">{words.requestsWhy}</p>
      <ol class="permissions">
        {permissions.map((permission, at) => (
          <li key={at}>
            <OnePermission
              name={words.permission(String(at + 1))}
              permission={permission}
              onChange={(changed) => onChange(replaced(permissions, at, changed))}
            >
              {at === 0 ? null : (
                <button
                  type="button"
                  class="quiet-button"
                  onClick={() =>
                    onChange([
                      ...permissions.slice(0, at - 1),
                      permission,
                      ...permissions.slice(at - 1, at),
                      ...permissions.slice(at + 1),
                    ])
                  }
                >
                  {words.earlier}
                </button>
              )}
              <button
                type="button"
                class="quiet-button"
                onClick={() => onChange(replaced(permissions, at, undefined))}
              >
                {words.remove}
              </button>
            </OnePermission>
          </li>
        ))}
      </ol>
      <button type="button" onClick={() => onChange(withNewPermission(permissions))}>
        {words.addPermission}
      </button>
      {permissions.find(matchesAll)?.action === "allow" ? (
        <p class="page-alert" role="status">
          {words.allowsRest}
        </p>
      ) : null}
      {permissions.some(matchesAll) ? null : (
        <div class="page-alert unmatched" role="status">
          <p>{words.unmatched}</p>
          <button type="button" onClick={() => onChange([...permissions, denyOthers])}>
            {words.denyOthers}
          </button>
        </div>
      )}
    </section>
  );
}

function OnePermission({
  name,
  permission,
  onChange,
  children,
}: {
  readonly name: string;
  readonly permission: PermissionDraft;
  readonly onChange: (permission: PermissionDraft) => void;
  /** Buttons that move or remove the permission. */
  readonly children: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const { action, methods, headers, raw } = permission;
  const change = (changes: Partial<PermissionDraft>): void => onChange({ ...permission, ...changes });

  return (
    <fieldset class="permission">
      <legend>{name}</legend>
      <span class="match-name">{words.action}</span>
      <select
        aria-label={words.action}
        value={action}
        onChange={({ currentTarget }) =>
          change({ action: currentTarget.value === "allow" ? "allow" : "deny" })
        }
      >
        <option value="allow">{words.allow}</option>
        <option value="deny">{words.deny}</option>
      </select>
      <PathFields permission={permission} onChange={change} />
      <span class="match-name">{words.methods}</span>
      <input
        class="match-wide"
        aria-label={words.methods}
        type="text"
        value={methods}
        placeholder={words.allMethods}
        title={words.methodsWhy}
        spellcheck={false}
        onInput={({ currentTarget }) => change({ methods: currentTarget.value })}
      />
      {headers.map((header, at) => (
        <OneHeader
          key={at}
          header={header}
          onChange={(changed) => change({ headers: replaced(headers, at, changed) })}
        />
      ))}
      {raw["JWT"] === undefined ? null : <p class="quiet">{words.hasTokens}</p>}
      <div class="match-tools">
        <button
          type="button"
          class="quiet-button"
          onClick={() => change({ headers: [...headers, firstHeader] })}
        >
          {words.addHeader}
        </button>
        <span class="gap" />
        {children}
      </div>
    </fieldset>
  );
}

function PathFields({
  permission: { pathKind, path },
  onChange,
}: {
  readonly permission: PermissionDraft;
  readonly onChange: (changes: Partial<PermissionDraft>) => void;
}): JSX.Element {
  const words = useText(text);
  return (
    <>
      <span class="match-name">{words.path}</span>
      <select
        aria-label={words.path}
        value={pathKind}
        onChange={({ currentTarget }) =>
          onChange({ pathKind: pathKinds.find((kind) => kind === currentTarget.value) ?? "" })
        }
      >
        <option value="">{words.anyPath}</option>
        {pathKinds.map((kind) => (
          <option key={kind} value={kind}>
            {words[kind]}
          </option>
        ))}
      </select>
      {pathKind === "" ? null : (
        <input
          type="text"
          class="match-value"
          aria-label={`${words.path} ${words[pathKind]}`}
          value={path}
          required
          spellcheck={false}
          onInput={({ currentTarget }) => onChange({ path: currentTarget.value })}
        />
      )}
    </>
  );
}

interface HeaderProps {
  readonly header: HeaderDraft;
  /** Called with undefined to remove the header. */
  readonly onChange: (header: HeaderDraft | undefined) => void;
}

function OneHeader({ header, onChange }: HeaderProps): JSX.Element {
  const words = useText(text);
  const change = (changes: Partial<HeaderDraft>): void => onChange({ ...header, ...changes });

  return (
    <>
      <span class="match-name">{words.header}</span>
      <input
        class="match-wide"
        type="text"
        aria-label={words.header}
        placeholder="x-name"
        value={header.name}
        required
        spellcheck={false}
        onInput={({ currentTarget }) => change({ name: currentTarget.value })}
      />
      <label class="match-name">
        <input
          type="checkbox"
          checked={header.isInverted}
          onChange={({ currentTarget }) => change({ isInverted: currentTarget.checked })}
        />
        {words.not}
      </label>
      <select
        aria-label={words.header}
        value={header.kind}
        onChange={({ currentTarget }) =>
          change({ kind: headerKinds.find((kind) => kind === currentTarget.value) ?? "Exact" })
        }
      >
        {headerKinds.map((kind) => (
          <option key={kind} value={kind}>
            {words[kind]}
          </option>
        ))}
      </select>
      {header.kind === "Present" ? null : (
        <input
          type="text"
          class="match-value"
          aria-label={words.value}
          value={header.value}
          required
          spellcheck={false}
          onInput={({ currentTarget }) => change({ value: currentTarget.value })}
        />
      )}
      <div class="match-options">
        {canIgnoreCase(header.kind) ? (
          <label>
            <input
              type="checkbox"
              checked={header.ignoresCase}
              onChange={({ currentTarget }) => change({ ignoresCase: currentTarget.checked })}
            />
            {words.ignoreCase}
          </label>
        ) : null}
        <button type="button" class="quiet-button" onClick={() => onChange(undefined)}>
          {words.removeHeader}
        </button>
      </div>
    </>
  );
}
