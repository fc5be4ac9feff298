/** Lists of tokens, policies, roles and auth methods. */
import type { ComponentChildren, JSX } from "preact";
import type { AclAuthMethodEntry, AclPolicyEntry, AclRole, AclToken } from "../../../client/acl/rows.ts";
import { templateLabel } from "../../../client/acl/templates.ts";
import { authMethods, policies, roles, tokens } from "../../data/sources/access.ts";
import type { Source } from "../../data/live.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { Age } from "../../parts/age.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderNode, renderService } from "../../model/acl/identities.ts";
import { text } from "./text.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { cliCommand } from "../../model/commands.ts";
import { markedDescription } from "./marked-description.tsx";

/** Searchable list. */
function List<Row>({
  tab,
  source,
  fields,
  columns,
  idOf,
  empty,
}: {
  readonly tab: "tokens" | "policies" | "roles" | "auth-methods";
  readonly source: Source<readonly Row[]>;
  readonly fields: SearchFields<Row>;
  readonly columns: readonly Column<Row>[];
  readonly idOf: (row: Row) => string;
  readonly empty: ComponentChildren;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(source);
  const search = useSearch(fields);

  return (
    <>
      <div class="toolbar">
        <SearchField search={search} hint={tab === "tokens" ? words.hint : words.name} />
      </div>
      <Loaded live={live}>
        {(rows) => (
          <DataTable
            label={words[tab]}
            rows={rows.filter(search.fits).toSorted(columns[0]?.compare)}
            columns={columns}
            idOf={idOf}
            hrefOf={(row) => router.href({ page: "accessItem", tab, id: idOf(row) })}
            empty={search.typed === "" ? empty : <NothingFound typed={search.typed} />}
          />
        )}
      </Loaded>
    </>
  );
}

/** Returns the display names of the linked policies, roles and identities. */
function grantsOf(row: AclToken | AclRole): readonly string[] {
  return [
    ...row.Policies.map(({ Name }) => Name),
    ...("Roles" in row ? row.Roles.map(({ Name }) => Name) : []),
    ...row.ServiceIdentities.map(renderService),
    ...row.NodeIdentities.map(renderNode),
    ...row.TemplatedPolicies.map(templateLabel),
  ];
}

function Grants({ row }: { readonly row: AclToken | AclRole }): JSX.Element {
  return (
    <>
      {grantsOf(row).map((name, at) => (
        <span key={at} class="tag">
          {name}
        </span>
      ))}
    </>
  );
}

/** Builds the first column, which is also the default sort order. */
function nameColumn<Row>(title: string, nameOf: (row: Row) => string): Column<Row> {
  return {
    name: "name",
    title,
    width: "minmax(160px, 3fr)",
    cell: nameOf,
    compare: (one, other) => (nameOf(one) < nameOf(other) ? -1 : 1),
  };
}

/** Returns the variables with which a template is used. */
function namesOf(entries: AclToken["TemplatedPolicies"], template: string): readonly string[] {
  return entries.flatMap((one) => (one.TemplateName === template ? (one.TemplateVariables?.Name ?? []) : []));
}

const tokenFields: SearchFields<AclToken> = {
  name: ({ Name, Description, AccessorID }) => [Name, Description, AccessorID],
  policy: ({ Policies }) => Policies.map(({ Name }) => Name),
  role: ({ Roles }) => Roles.map(({ Name }) => Name),
  service: ({ ServiceIdentities, TemplatedPolicies }) => [
    ...ServiceIdentities.map(({ ServiceName }) => ServiceName),
    ...namesOf(TemplatedPolicies, "builtin/service"),
  ],
  node: ({ NodeIdentities, TemplatedPolicies }) => [
    ...NodeIdentities.map(({ NodeName }) => NodeName),
    ...namesOf(TemplatedPolicies, "builtin/node"),
  ],
  template: ({ TemplatedPolicies }) => TemplatedPolicies.map(templateLabel),
  method: ({ AuthMethod }) => [AuthMethod],
};

export function TokenList(): JSX.Element {
  const words = useText(text);
  return (
    <List
      tab="tokens"
      source={tokens}
      fields={tokenFields}
      idOf={({ AccessorID }) => AccessorID}
      empty={<p>{words.noTokens}</p>}
      columns={[
        nameColumn<AclToken>(
          words.tokenName,
          ({ Name, Description }) => [Name, Description].filter(Boolean).join(" · ") || words.noDescription,
        ),
        {
          name: "id",
          title: "AccessorID",
          width: "minmax(90px, 1fr)",
          cell: ({ AccessorID }) => <code title={AccessorID}>{AccessorID.slice(0, 8)}</code>,
        },
        {
          name: "grants",
          title: words.grants,
          width: "minmax(160px, 3fr)",
          cell: (row) => <Grants row={row} />,
        },
        {
          name: "created",
          title: words.created,
          width: "minmax(90px, 1fr)",
          cell: ({ CreateTime }) => <Age at={CreateTime} />,
          compare: (one, other) => (one.CreateTime > other.CreateTime ? -1 : 1),
        },
      ]}
    />
  );
}

const namedFields: SearchFields<AclPolicyEntry> = {
  name: ({ Name, Description, ID }) => [Name, Description, ID],
};

export function PolicyList(): JSX.Element {
  const words = useText(text);
  const target = useTarget();
  const rules = `'key_prefix "app/" { policy = "read" }'`;

  return (
    <List
      tab="policies"
      source={policies}
      fields={namedFields}
      idOf={({ ID }) => ID}
      empty={
        <EmptyHint
          text={words.noPolicies}
          command={`${cliCommand(target, "acl policy create")} -name=app-reader -rules=${rules}`}
        />
      }
      columns={[
        nameColumn<AclPolicyEntry>(words.name, ({ Name }) => Name),
        {
          name: "description",
          title: words.description,
          width: "minmax(160px, 4fr)",
          cell: markedDescription,
        },
      ]}
    />
  );
}

const roleFields: SearchFields<AclRole> = {
  name: ({ Name, Description, ID }) => [Name, Description, ID],
  policy: ({ Policies }) => Policies.map(({ Name }) => Name),
};

export function RoleList(): JSX.Element {
  const words = useText(text);
  const target = useTarget();

  return (
    <List
      tab="roles"
      source={roles}
      fields={roleFields}
      idOf={({ ID }) => ID}
      empty={
        <EmptyHint
          text={words.noRoles}
          command={cliCommand(target, "acl role create", ["-name=app", "-policy-name=app-reader"])}
        />
      }
      columns={[
        nameColumn<AclRole>(words.name, ({ Name }) => Name),
        {
          name: "description",
          title: words.description,
          width: "minmax(120px, 3fr)",
          cell: markedDescription,
        },
        {
          name: "grants",
          title: words.grants,
          width: "minmax(160px, 3fr)",
          cell: (row) => <Grants row={row} />,
        },
      ]}
    />
  );
}

const methodFields: SearchFields<AclAuthMethodEntry> = {
  name: ({ Name, DisplayName, Description }) => [Name, DisplayName, Description],
  type: ({ Type }) => [Type],
};

export function MethodList(): JSX.Element {
  const words = useText(text);
  return (
    <List
      tab="auth-methods"
      source={authMethods}
      fields={methodFields}
      idOf={({ Name }) => Name}
      empty={<p>{words.noMethods}</p>}
      columns={[
        nameColumn<AclAuthMethodEntry>(words.name, ({ Name }) => Name),
        { name: "type", title: words.type, width: "minmax(100px, 1fr)", cell: ({ Type }) => Type },
        {
          name: "description",
          title: words.description,
          width: "minmax(120px, 3fr)",
          cell: ({ DisplayName, Description }) => Description || DisplayName,
        },
        {
          name: "ttl",
          title: words.gives,
          width: "minmax(90px, 1fr)",
          cell: ({ MaxTokenTTL }) => MaxTokenTTL || words.noLimit,
        },
      ]}
    />
  );
}
