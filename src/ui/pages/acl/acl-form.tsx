/** Shared form and delete button for ACL resources. */
import type { ComponentChildren, JSX } from "preact";
import type { Permission } from "../../../client/acl/acl.ts";
import {
  aclCreate,
  aclDelete,
  aclRead,
  aclUpdate,
  type AclKind,
  type AclRequest,
} from "../../../client/acl/store.ts";
import { DeleteButton } from "../../parts/rows/delete-button.tsx";
import { RowForm, type RowFormProps } from "../../parts/rows/row-form.tsx";
import { useDisabledReason } from "../../parts/rows/use-disabled-reason.ts";
import { useUi } from "../../parts/ui.ts";

const permission: Permission = { Resource: "acl", Access: "write" };

/** Returns the reason why ACLs cannot be edited; undefined if there is no known one. */
export function useAclDisabledReason(): string | undefined {
  return useDisabledReason(permission);
}

export function AclForm<Row extends { readonly ModifyIndex: number }, Draft extends object>({
  kind,
  id,
  ...rest
}: Omit<RowFormProps<Row, Draft, AclRequest<Row>>, "store" | "permission" | "isNew"> & {
  readonly kind: AclKind<Row, unknown>;
  /** Undefined for a new resource. */
  readonly id: string | undefined;
}): JSX.Element {
  const { agent } = useUi().live;
  const key = id ?? "";
  const store = {
    create: (row: AclRequest<Row>) => aclCreate(agent, kind, row),
    read: () => aclRead(agent, kind, { key }),
    update: (row: AclRequest<Row>) => aclUpdate(agent, kind, { key, row }),
  };
  return <RowForm {...rest} store={store} permission={permission} isNew={id === undefined} />;
}

export function AclDeleteButton({
  kind,
  id,
  name,
  tab,
  children,
}: {
  readonly kind: AclKind<unknown, unknown>;
  readonly id: string;
  readonly name: string;
  /** Tab to open after the deletion. */
  readonly tab: string;
  /** Describes the consequences. */
  readonly children: ComponentChildren;
}): JSX.Element {
  const { live } = useUi();
  return (
    <DeleteButton
      name={name}
      permission={permission}
      remove={() => aclDelete(live.agent, kind, id)}
      next={{ page: "accessTab", tab }}
    >
      {children}
    </DeleteButton>
  );
}
