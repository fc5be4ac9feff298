/** Banner above the last known state of a deleted resource. */
import type { JSX } from "preact";
import { renderMoment } from "../text/age.ts";
import { messages } from "../text/language.ts";
import { useText, useUi } from "./ui.ts";
import { Absent, type AbsentProps } from "./absent.tsx";

const text = messages({
  en: { gone: (moment: string) => `Removed at ${moment}. Showing the last known state.` },
  zh: { gone: (moment: string) => `已于 ${moment} 移除。以下是最后已知的状态。` },
});

/** Renders nothing while the resource exists. */
export function DeletedBanner({
  atMs,
  needs,
}: Pick<AbsentProps, "needs"> & { readonly atMs: number | undefined }): JSX.Element | null {
  const words = useText(text);
  const { nowMs, language } = useUi();
  if (atMs === undefined) return null;
  return (
    <div class="banner" role="status">
      <Absent isObject needs={needs}>
        {words.gone(renderMoment(atMs, { nowMs: nowMs.value, language: language.value }))}
      </Absent>
    </div>
  );
}
