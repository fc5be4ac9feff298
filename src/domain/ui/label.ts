/** Environment label of the web UI. */

export interface UiLabel {
  readonly text: string;
  /** A name of `labelColors`, or `#RRGGBB`. */
  readonly color: string;
}

const labelColors: ReadonlyMap<string, string> = new Map([
  ["red", "#c62828"],
  ["orange", "#ff9800"],
  ["yellow", "#ffd54f"],
  ["green", "#1b7a43"],
  ["blue", "#1565c0"],
  ["purple", "#7b3fb5"],
  ["gray", "#5a656a"],
]);

const textLengthMax = 32;

/** Returns the invalid field and the reason, if there is one. */
export function labelProblem({ text, color }: UiLabel): string | undefined {
  if (Array.from(text).length > textLengthMax) return `text must have at most ${textLengthMax} characters`;
  if (labelColors.has(color) || /^#[\da-f]{6}$/iu.test(color)) return undefined;
  return `color must be ${[...labelColors.keys()].join(", ")} or #RRGGBB. received: ${JSON.stringify(color)}`;
}

/** Returns the background, and black or white, whichever has more contrast. Source: WCAG 2.2, relative luminance. */
export function labelStyle(color: string): { readonly background: string; readonly color: string } {
  const background = labelColors.get(color) ?? color;
  const luminance = [0.2126, 0.7152, 0.0722].reduce((sum, weight, at) => {
    const channel = Number.parseInt(background.slice(1 + 2 * at, 3 + 2 * at), 16) / 255;
    return sum + weight * (channel <= 0.040_45 ? channel / 12.92 : ((channel + 0.055) / 1.055) ** 2.4);
  }, 0);
  return { background, color: luminance > 0.179 ? "#000" : "#fff" };
}
