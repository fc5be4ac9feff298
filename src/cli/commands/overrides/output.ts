/** Renders drains and weight overrides. Reasons and authors are other users' text. */
import type { Override } from "../../../client/overrides/overrides.ts";
import { jsonTime } from "../../output/format.ts";
import { printable } from "../health/check-output.ts";

export type Setting = NonNullable<Override["Drain"]>;
export const overrideKinds = ["Drain", "Weight"] as const;
export type OverrideKind = (typeof overrideKinds)[number];

type Settings = Readonly<Record<OverrideKind, (Setting & { readonly SetOn?: string }) | undefined>>;

export function renderTime(ms: number | undefined): string {
  return jsonTime(ms)?.replace(/\.\d+/u, "") ?? "-";
}

export function renderEnd(setting: Setting | undefined): string {
  return setting?.ExpiresAt === undefined ? "" : ` until ${renderTime(setting.ExpiresAt)}`;
}

export function renderTarget({ Node, ServiceID, ServiceName }: Override): string {
  // The servers hide a node that the token may not read.
  if (Node === "") return printable(`an instance of ${ServiceName}`);
  return printable(ServiceID === "" ? `node ${Node}` : `${ServiceID} on ${Node}`);
}

/** Returns a line for each setting, such as `drained by AUTHOR at TIME until TIME: reason`. */
export function describeSettings(settings: Settings): readonly string[] {
  return overrideKinds.flatMap((kind) => {
    const setting = settings[kind];
    if (setting === undefined) return [];
    const { SetOn = "instance", Value, Author, AccessorID, Time, Reason } = setting;
    const author = Author || AccessorID;
    const parts = [
      SetOn === "instance" ? "" : `${SetOn} `,
      kind === "Drain" ? "drained" : `weight ${Value} set`,
      author && ` by ${author}`,
      ` at ${renderTime(Time)}`,
      renderEnd(setting),
      Reason && `: ${Reason}`,
    ];
    return [printable(parts.join(""))];
  });
}

/** Gives the settings of a row the API's form. */
export function withJsonSettings(row: Settings): object {
  const toJson = (setting: Setting | undefined): object | undefined =>
    setting && {
      ...setting,
      Value: setting.Value || undefined,
      Time: jsonTime(setting.Time),
      ExpiresAt: jsonTime(setting.ExpiresAt),
    };
  return { ...row, Drain: toJson(row.Drain), Weight: toJson(row.Weight) };
}

export function overrideJson(row: Override): object {
  return { ...withJsonSettings(row), RetainedUntil: jsonTime(row.RetainedUntil) };
}
