import { HilError } from "../../domain/hil/parse.ts";
import { HilTemplate } from "../../domain/hil/template.ts";
import { TextBudget } from "../../domain/hil/text-budget.ts";

/** Replaces each `${variable}` in a template. Values are not interpolated again. Throws `HilError`. */
export function interpolate(template: string, variables: Readonly<Record<string, string>>): string {
  if (!template.includes("${")) return template;
  const names = { variables: new Set(Object.keys(variables)), functions: new Set<string>() };
  return HilTemplate.parse(template)
    .check(names)
    .render({
      budget: new TextBudget(),
      variable: (name) => variables[name] ?? "",
      call: (name) => {
        throw new HilError(`unknown function called: ${name}`);
      },
    });
}
