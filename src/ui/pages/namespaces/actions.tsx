/** Buttons and dialogs that create, edit and delete a namespace. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Permission } from "../../../client/acl/acl.ts";
import { ClientUseError } from "../../../client/http/errors.ts";
import { defaultNamespace } from "../../../domain/namespaces.ts";
import { defaultNamespaceLinks } from "../../data/sources/access.ts";
import { toNamespace, type NamespaceRow } from "../../data/sources/namespaces.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";
import { TextField } from "../../parts/rows/text-field.tsx";
import { useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { namespace } from "../../writers/namespaces.ts";
import { DeleteDialog } from "../../writes/delete-button.tsx";
import { EditDialog } from "../../writes/edit-form.tsx";
import { deletionOf } from "../../writes/resource.ts";
import { useEdit } from "../../writes/use-edit.ts";
import { LinkPicker } from "../acl/link-picker.tsx";
import { isManagedByKubernetes, type Metadata } from "../../model/external-source.ts";
import { resources, text as listText } from "./text.ts";

const text = messages({
  en: {
    create: "New namespace",
    edit: "Edit…",
    editTitle: (name: string) => `Edit the namespace ${name}`,
    description: "Description",
    policies: "Default policies",
    roles: "Default roles",
    defaultsWhy: "These come from the namespace default, and apply to every token of this namespace.",
    anonymousWarning: "Defaults of this namespace also apply to requests without a token.",
    quota: "Quota in each datacenter",
    unlimited: "Unlimited",
    Bytes: "Key/Value bytes",
    RequestsPerSecond: "Requests per second",
    notWhole: (typed: string) => `A quota must be a whole number, such as 5000, not “${typed}”.`,
    tooLarge: (typed: string) => `The quota ${typed} is too large. Leave the field empty for no limit.`,
    delete: "Delete…",
    deleteWhy:
      "All datacenters lose the contents of this namespace: its keys, services, sessions, config entries and ACL tokens. This cannot be undone.",
    typeName: (name: string) => `Type “${name}” to confirm`,
  },
  zh: {
    create: "新建命名空间",
    edit: "编辑…",
    editTitle: (name: string) => `编辑命名空间 ${name}`,
    description: "描述",
    policies: "默认策略",
    roles: "默认角色",
    defaultsWhy: "它们来自 default 命名空间，并对此命名空间的所有令牌生效。",
    anonymousWarning: "此命名空间的默认权限对不带令牌的请求同样生效。",
    quota: "每个数据中心的配额",
    unlimited: "不限",
    Bytes: "键值字节数",
    RequestsPerSecond: "每秒请求数",
    notWhole: (typed: string) => `配额必须是整数（如 5000），不能是“${typed}”。`,
    tooLarge: (typed: string) => `配额 ${typed} 过大。留空表示不限。`,
    delete: "删除…",
    deleteWhy: "所有数据中心都会丢失此命名空间的内容：键、服务、会话、配置条目和 ACL 令牌。此操作无法撤销。",
    typeName: (name: string) => `输入“${name}”以确认`,
  },
});

const operatorWrite: Permission = { Resource: "operator", Access: "write" };
const blank = toNamespace({});
const limits = [...resources, "RequestsPerSecond"] as const;

/** Each limit is a field of its own, so that concurrent changes of different limits merge. */
type NamespaceFields = Pick<NamespaceRow, "Name" | "Description"> &
  NamespaceRow["ACLs"] &
  Partial<Record<(typeof limits)[number], string>>;

/** Create and Edit are always offered, since a `namespace` rule also permits them. */
export function CreateButton(): JSX.Element {
  const { dialogs } = useUi();
  return (
    <button type="button" data-keys="n" onClick={() => dialogs.open(<NamespaceDialog row={blank} />)}>
      {useText(text).create}
    </button>
  );
}

export function RowActions({ row }: { readonly row: NamespaceRow }): JSX.Element {
  const words = useText(text);
  const { dialogs } = useUi();
  const disabledReason = useDisabledReason(operatorWrite);

  return (
    <>
      <button type="button" class="quiet-button" onClick={() => dialogs.open(<NamespaceDialog row={row} />)}>
        {words.edit}
      </button>
      {row.Name === defaultNamespace ? null : (
        <button
          type="button"
          class="quiet-button"
          disabled={disabledReason !== undefined}
          title={disabledReason}
          onClick={() => dialogs.open(<DeleteNamespace row={row} />)}
        >
          {words.delete}
        </button>
      )}
    </>
  );
}

/** `config sync` manages no namespaces, so their `managed-by` is not its mark. */
const managedMetaOf = ({ Meta }: NamespaceRow): Metadata => (isManagedByKubernetes(Meta) ? Meta : undefined);

function toFields({ Name, Description, ACLs, Quota }: NamespaceRow): NamespaceFields {
  return {
    Name,
    Description,
    ...ACLs,
    ...Object.fromEntries(limits.map((limit) => [limit, String(Quota[limit] || "")])),
  };
}

function applyFields(
  row: NamespaceRow,
  fields: NamespaceFields,
  { notWhole, tooLarge }: Readonly<Record<"notWhole" | "tooLarge", (typed: string) => string>>,
): NamespaceRow {
  const quota = limits.map((limit) => {
    const typed = fields[limit]?.trim() ?? "";
    if (!/^\d*$/u.test(typed)) throw new ClientUseError(notWhole(typed));
    if (!Number.isSafeInteger(Number(typed))) throw new ClientUseError(tooLarge(typed));
    return [limit, Number(typed)];
  });

  const { Name, Description, PolicyDefaults, RoleDefaults } = fields;
  return {
    ...row,
    Name: Name.trim(),
    Description,
    ACLs: { PolicyDefaults, RoleDefaults },
    Quota: { ...row.Quota, ...Object.fromEntries(quota) },
  };
}

function NamespaceDialog({ row }: { readonly row: NamespaceRow }): JSX.Element {
  const words = { ...useText(listText), ...useText(text) };
  const { aclsEnabled } = useUi().config;
  const isNew = row === blank;
  const edit = useEdit({
    resource: namespace,
    form: row.Name,
    row,
    isNew,
    toFields,
    apply: (stored, fields) => applyFields(stored, fields, words),
  });
  const { value, change } = edit;

  return (
    <EditDialog
      edit={edit}
      title={isNew ? words.create : words.editTitle(row.Name)}
      isPossible={value.Name.trim() !== ""}
    >
      <ManagedWarning meta={managedMetaOf(row)} />
      {isNew ? (
        <TextField label={words.name} value={value.Name} onChange={(Name) => change({ Name })} />
      ) : null}
      <TextField
        label={words.description}
        value={value.Description}
        onChange={(Description) => change({ Description })}
      />
      {aclsEnabled ? (
        <>
          <LinkPicker
            label={words.policies}
            source={defaultNamespaceLinks("policies")}
            links={value.PolicyDefaults}
            onChange={(PolicyDefaults) => change({ PolicyDefaults })}
          />
          <LinkPicker
            label={words.roles}
            source={defaultNamespaceLinks("roles")}
            links={value.RoleDefaults}
            onChange={(RoleDefaults) => change({ RoleDefaults })}
          />
          <p class="quiet">{words.defaultsWhy}</p>
          {row.Name === defaultNamespace ? <p class="page-alert">{words.anonymousWarning}</p> : null}
        </>
      ) : null}
      {row.Name === defaultNamespace ? null : (
        <fieldset class="quota-fields">
          <legend>{words.quota}</legend>
          {limits.map((limit) => (
            <TextField
              key={limit}
              label={words[limit]}
              hint={words.unlimited}
              value={value[limit] ?? ""}
              onChange={(typed) => change({ [limit]: typed })}
            />
          ))}
        </fieldset>
      )}
    </EditDialog>
  );
}

function DeleteNamespace({ row }: { readonly row: NamespaceRow }): JSX.Element {
  const words = useText(text);
  const [typed, setTyped] = useState("");
  return (
    <DeleteDialog writer={deletionOf(namespace)} target={row} isPossible={typed.trim() === row.Name}>
      <p>{words.deleteWhy}</p>
      <ManagedWarning meta={managedMetaOf(row)} />
      <TextField label={words.typeName(row.Name)} value={typed} onChange={setTyped} />
    </DeleteDialog>
  );
}
