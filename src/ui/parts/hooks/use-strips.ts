import { useEffect, useMemo } from "preact/hooks";
import type { Strips } from "../charts/strips.tsx";
import { useLazyModule } from "../lazy.ts";
import { useUi } from "../ui.ts";

/** Loads the last hour of a list's rows after the list itself. One source serves all rows. */
export function useStrips(of: "services" | "nodes"): Strips | undefined {
  const ui = useUi();
  const part = useLazyModule(() => import("../charts/strips.tsx"));
  const strips = useMemo(() => part?.openStrips(ui, of), [part]);
  useEffect(() => strips?.close, [strips]);
  return strips;
}
