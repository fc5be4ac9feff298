/** The operator's name for this environment, from `ui_config.label`. */
import type { JSX } from "preact";
import { useUi } from "./ui.ts";

export function EnvironmentLabel(): JSX.Element | null {
  const { label } = useUi().config;
  if (label === undefined) return null;
  const { text, ...style } = label;
  return (
    <span class="environment" style={style} title={text}>
      {text}
    </span>
  );
}
