/** Keeps the pages of a deleted namespace from inviting writes. */
import type { ComponentChildren, JSX } from "preact";
import { namespaces } from "../data/sources/namespaces.ts";
import { permissionsTo } from "../data/sources/permissions.ts";
import { useLive } from "../parts/hooks/use-live.ts";
import { PageTitle } from "../parts/page-title.tsx";
import { useText, useUi } from "../parts/ui.ts";
import { messages } from "../text/language.ts";
import { groups, itemOf } from "./navigation-items.ts";

const text = messages({
  en: {
    absent: (name: string) => `The namespace ${name} does not exist`,
    deleting: (name: string) => `The namespace ${name} is being deleted`,
    hidden: (name: string) =>
      `The namespace ${name} was not found, or is hidden from this token. Seeing all namespaces requires operator:read.`,
    refused: "Nothing can be written to it.",
    drafts: "Copy or discard your unsaved edits.",
    all: "All namespaces",
  },
  zh: {
    absent: (name: string) => `命名空间 ${name} 不存在`,
    deleting: (name: string) => `命名空间 ${name} 正在删除`,
    hidden: (name: string) =>
      `未找到命名空间 ${name}，或它对此令牌隐藏。查看全部命名空间需要 operator:read 权限。`,
    refused: "无法向其写入任何内容。",
    drafts: "请复制或放弃未保存的修改。",
    all: "全部命名空间",
  },
});

/** Sections that are the same in every namespace. */
const sharedSections = new Set<unknown>(["namespaces", "nodes", "peers", ...groups[3][1]]);

/**
 * Shows the page unless its namespace is known to be gone and nothing is unsaved. A token can have permissions in a
 * namespace that it cannot list.
 */
export function NamespaceGate({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const words = useText(text);
  const { router, access, config, drafts } = useUi();
  const { value, freshness } = useLive(namespaces({ withUsage: false }));
  const granted = useLive(
    permissionsTo(config.aclsEnabled ? [{ Resource: "operator", Access: "read" }] : []),
  );
  const row = value.value?.find(({ Name }) => Name === router.namespace);
  const isUnlisted = value.value !== undefined && granted.value.value !== undefined && row === undefined;
  const seesAll = granted.value.value?.[0] !== false && !freshness.value.isFiltered;

  const isGone = row?.DeletedAt !== undefined || (isUnlisted && seesAll);
  const isRefused = isGone && !sharedSections.has(itemOf(router.address.value.route));
  const title = (row === undefined ? words.absent : words.deleting)(router.namespace);
  if (isRefused && !drafts.hasAny.value) {
    return (
      <>
        <PageTitle title={title} />
        <p class="panel">
          {words.refused} <a href={router.href({ page: "namespaces" })}>{words.all}</a>
        </p>
      </>
    );
  }

  // The anonymous token sees no namespace, which says nothing about the one that the user is about to log in to.
  const isDoubtful = isUnlisted && !seesAll && access.token.value !== "";
  return (
    <>
      {isDoubtful ? <p class="page-alert">{words.hidden(router.namespace)}</p> : null}
      {isRefused ? (
        <div class="page-alert is-critical" role="alert">
          <strong>{title}</strong>
          <p>
            {words.refused} {words.drafts}
          </p>
        </div>
      ) : null}
      {children}
    </>
  );
}
