/** Parses the templated policies given in flags and files. */
import type { TemplatedPolicy } from "../../../client/acl/rows.ts";
import { parseTemplateFile } from "../../../client/acl/template-file.ts";
import { templateLabel } from "../../../client/acl/templates.ts";
import { listFlag, stringFlag, type FlagValues } from "../../../lib/go/flag-table.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { CommandFailure, type CommandContext } from "../../command.ts";
import { fileSource, loadTextSource, parseSource } from "../../data-source.ts";

type Context<Flags> = Pick<CommandContext, "host" | "err"> & { readonly flags: Flags };

export const templateFileHelp = `HCL or JSON file with blocks such as 'TemplatedPolicy "builtin/service" { Name = "web" }'.`;

export const variableFlag = { var: listFlag("Variable of the templated policy, as name:VALUE.") } as const;

/** Flags of `create`. */
export const templateFlags = {
  "templated-policy": listFlag(
    "Templated policy to attach, such as builtin/service. Set its variable with -var.",
  ),
  "templated-policy-file": stringFlag(templateFileHelp),
  ...variableFlag,
} as const;

/** Flags of `update`. */
export const templateUpdateFlags = {
  "append-templated-policy": listFlag("Adds a templated policy. Set its variable with -var."),
  "append-templated-policy-file": stringFlag(`Adds the templated policies of an ${templateFileHelp}`),
  "replace-templated-policy": listFlag(
    "Replaces all templated policies by this one. Set its variable with -var.",
  ),
  "replace-templated-policy-file": stringFlag(
    "Replaces all templated policies by those of a file; an empty file removes them.",
  ),
  ...variableFlag,
} as const;

/** Templates given by name with `-var`, or in a file. */
interface TemplateSource {
  readonly names: readonly string[];
  readonly variables: readonly string[];
  readonly file: string;
  /** Names of the two flags, for messages. */
  readonly flagNames: readonly [byName: string, byFile: string];
}

/** Parses `name:VALUE`, the only variable that templates have. Returns `undefined` without any. */
export function parseVariables(texts: readonly string[], flag: string): TemplatedPolicy["TemplateVariables"] {
  const values = texts.map((text) => {
    const value = /^name[:=](.+)$/isu.exec(text)?.[1];
    if (value !== undefined) return value;
    throw new CommandFailure(`Malformed -${flag} argument: ${quoteGo(text)}. The format is name:VALUE`);
  });
  if (values.length > 1) throw new CommandFailure(`The variable name is given more than once in -${flag}`);
  return values[0] === undefined ? undefined : { Name: values[0] };
}

export async function loadTemplates(
  { host, err }: Context<unknown>,
  { names, variables, file, flagNames: [byName, byFile] }: TemplateSource,
): Promise<readonly TemplatedPolicy[]> {
  if (names.length > 0 && file !== "") {
    throw new CommandFailure(`Cannot combine the use of -${byName} with -${byFile}`);
  }
  if (variables.length > 0 && names.length !== 1) {
    throw new CommandFailure(
      `-var requires exactly one -${byName}. For several templated policies, use -${byFile}`,
    );
  }
  const TemplateVariables = parseVariables(variables, "var");
  if (file === "") return names.map((TemplateName) => ({ TemplateName, TemplateVariables, Datacenters: [] }));
  const [source, prefix] = [fileSource(file), `Invalid -${byFile}: `];
  const text = await loadTextSource(host, source, prefix);
  return parseSource(source, prefix, () => parseTemplateFile(text, err));
}

/** Returns the templated policies of a `create` command. */
export function givenTemplates(
  context: Context<FlagValues<typeof templateFlags>>,
): Promise<readonly TemplatedPolicy[]> {
  const { flags } = context;
  return loadTemplates(context, {
    names: flags["templated-policy"],
    variables: flags.var,
    file: flags["templated-policy-file"],
    flagNames: ["templated-policy", "templated-policy-file"],
  });
}

/** Returns the templated policies after an `update` command. For a duplicate, the new datacenters win. */
export async function updatedTemplates(
  context: Context<FlagValues<typeof templateUpdateFlags>>,
  present: readonly TemplatedPolicy[],
): Promise<readonly TemplatedPolicy[]> {
  const { flags } = context;
  const isGiven = (verb: "append" | "replace"): boolean =>
    flags[`${verb}-templated-policy`].length > 0 || flags[`${verb}-templated-policy-file`] !== "";
  if (isGiven("append") && isGiven("replace")) {
    throw new CommandFailure(
      "Cannot combine the use of -append-templated-policy with -replace-templated-policy, or their -file variants",
    );
  }
  const flag = isGiven("replace") ? "replace-templated-policy" : "append-templated-policy";
  const given = await loadTemplates(context, {
    names: flags[flag],
    variables: flags.var,
    file: flags[`${flag}-file`],
    flagNames: [flag, `${flag}-file`],
  });
  if (isGiven("replace")) return given;
  const labels = new Set(given.map(templateLabel));
  return [...present.filter((one) => !labels.has(templateLabel(one))), ...given];
}
