/** Actions on keys and folders: rename, duplicate, copy, export and delete. */
import type { ComponentChildren, JSX } from "preact";
import { Icon } from "../../../parts/icon.tsx";
import { lazy } from "../../../parts/lazy.ts";
import { useProblemText } from "../../../parts/loaded.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { messages } from "../../../text/language.ts";
import type { TransferAction } from "./transfer-dialog.tsx";

const text = messages({
  en: {
    rename: "Rename…",
    duplicate: "Duplicate…",
    copy: "Copy to…",
    move: "Move to…",
    delete: "Delete…",
    import: "Import…",
    export_json: "Export JSON",
    export_yaml: "Export YAML",
    incomplete: (folders: string) =>
      `The export may be incomplete: ACLs may hide keys under ${folders} from you.`,
  },
  zh: {
    rename: "重命名…",
    duplicate: "创建副本…",
    copy: "复制到…",
    move: "移动到…",
    delete: "删除…",
    import: "导入…",
    export_json: "导出 JSON",
    export_yaml: "导出 YAML",
    incomplete: (folders: string) => `导出可能不完整：ACL 可能对您隐藏了 ${folders} 下的部分键。`,
  },
});

export type PathAction = TransferAction | "delete" | "import" | "export_json" | "export_yaml";

export interface PathActions {
  readonly run: (act: PathAction, paths: readonly string[]) => void;
}

const DeleteDialog = lazy(async () => (await import("./delete-dialog.tsx")).DeleteDialog);
const ImportDialog = lazy(async () => (await import("./import-dialog.tsx")).ImportDialog);
const TransferDialog = lazy(async () => (await import("./transfer-dialog.tsx")).TransferDialog);

export function usePathActions(): PathActions {
  const { dialogs, live, notices } = useUi();
  const words = useText(text);
  const problemText = useProblemText();

  const download = async (paths: readonly string[], format: "json" | "yaml"): Promise<void> => {
    const { exportKeys } = await import("./export-keys.ts");
    const filtered = await exportKeys(live.agent, { paths, format });
    if (filtered.length > 0) notices.fail(words.incomplete(filtered.join(", ")));
  };

  return {
    run: (act, paths) => {
      if (act === "import") return dialogs.open(<ImportDialog prefix={paths[0] ?? ""} />);
      if (act === "delete") return dialogs.open(<DeleteDialog paths={paths} />);
      if (act !== "export_json" && act !== "export_yaml") {
        return dialogs.open(<TransferDialog act={act} paths={paths} />);
      }

      download(paths, act === "export_json" ? "json" : "yaml").catch((error: unknown) =>
        notices.fail(problemText(error)),
      );
    },
  };
}

/** Actions that change the paths themselves. A copy needs no write permission on its source. */
const changing: ReadonlySet<PathAction> = new Set(["rename", "move", "delete"]);

export function ActionButtons({
  acts,
  paths,
  actions,
  disabledReason,
}: {
  readonly acts: readonly PathAction[];
  readonly paths: readonly string[];
  readonly actions: PathActions;
  /** Reason why the paths cannot be changed, if any. */
  readonly disabledReason?: string | undefined;
}): JSX.Element {
  const words = useText(text);
  return (
    <>
      {acts.map((act) => (
        <button
          key={act}
          type="button"
          class={act === "delete" ? "danger" : undefined}
          disabled={changing.has(act) && disabledReason !== undefined}
          title={changing.has(act) ? disabledReason : undefined}
          onClick={() => actions.run(act, paths)}
        >
          {words[act]}
        </button>
      ))}
    </>
  );
}

/** Menu that closes after a click inside it. */
export function ActionMenu({
  label,
  isCompact = false,
  children,
}: {
  readonly label: string;
  /** True to show an icon instead of the label. */
  readonly isCompact?: boolean;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <details class={isCompact ? "menu row-menu" : "menu"}>
      <summary aria-label={isCompact ? label : undefined}>{isCompact ? <Icon name="dots" /> : label}</summary>
      <div class="menu-body acts" onClick={closeMenu}>
        {children}
      </div>
    </details>
  );
}

/** Focuses the menu's button, so that a dialog returns focus to it. */
function closeMenu({ currentTarget }: MouseEvent): void {
  const menu = currentTarget instanceof Element ? currentTarget.closest("details") : null;
  menu?.querySelector("summary")?.focus();
  menu?.removeAttribute("open");
}
