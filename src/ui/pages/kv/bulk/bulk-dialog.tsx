/** Single entry point for the bulk dialogs, so that they load as one chunk. */
import type { JSX } from "preact";
import { DeleteDialog } from "./delete-dialog.tsx";
import { ImportDialog } from "./import-dialog.tsx";
import { TransferDialog, type TransferAction } from "./transfer-dialog.tsx";

export type BulkAction = TransferAction | "delete" | "import";

export interface BulkDialogProps {
  readonly act: BulkAction;
  /** Selected keys and folders; for an import, the target folder. */
  readonly paths: readonly string[];
  readonly onClose: () => void;
}

export function BulkDialog({ act, paths, onClose }: BulkDialogProps): JSX.Element {
  if (act === "import") return <ImportDialog prefix={paths[0] ?? ""} onClose={onClose} />;
  if (act === "delete") return <DeleteDialog paths={paths} onClose={onClose} />;
  return <TransferDialog paths={paths} act={act} onClose={onClose} />;
}
