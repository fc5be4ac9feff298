import type { NodeInfo } from "../../../client/catalog/rows.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { useText } from "../../parts/ui.ts";
import type { SettingTarget } from "../../writers/overrides.ts";
import { useSubjectName } from "./terms.tsx";
import { text } from "./text.ts";

/** Change of a drain or a weight that a button offers. */
export interface Action extends SettingTarget {
  readonly verb: "set" | "end";
  /** Instances to change; absent for a node or a listed override. */
  readonly rows?: readonly InstanceRow[];
  readonly node?: NodeInfo;
}

export function useActionName({ subject, selection }: Action): string {
  const words = useText(text);
  const name = useSubjectName(subject);
  return selection === undefined ? name : words.selected(selection.length);
}
