/** `acl templated-policy …`: shows the built-in policy templates. */
import type { AclPolicyTemplate } from "../../../client/acl/rows.ts";
import { listTemplates, previewTemplate, readTemplate, takesName } from "../../../client/acl/templates.ts";
import { aclPolicyTemplateShape } from "../../../client/go/acl-shapes.ts";
import { goMap } from "../../../client/go/go-shape.ts";
import { boolFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { connect } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { connectionFlags } from "./flags.ts";
import { policyFormat } from "./policy.ts";
import { checkFormat, printRow, type RowFormat } from "./print.ts";
import { loadTemplates, templateFileHelp, variableFlag } from "./template-input.ts";
import { fieldLines } from "./text.ts";
import { formatFlag } from "../../output/format.ts";

const nameFlag = { name: stringFlag("Name of the templated policy, such as builtin/service.") } as const;

const listFormat: RowFormat<Readonly<Record<string, AclPolicyTemplate>>> = {
  shape: goMap(aclPolicyTemplateShape),
  pretty: (all) => Object.keys(all).toSorted().join("\n"),
};

function templateFormat(program: string): RowFormat<AclPolicyTemplate> {
  return {
    shape: aclPolicyTemplateShape,
    pretty: (template, withMeta) => {
      const { TemplateName, Description, Schema, Template } = template;
      const hasName = takesName(template);
      const example = `${program} acl token create -templated-policy ${TemplateName}${hasName ? " -var name:api" : ""}`;
      const lines = [
        hasName
          ? "Input variables:\n\tName: String - Required - The name that the rules apply to."
          : "Input variables: None",
        `Example usage:\n\t${example}`,
        ...(withMeta && Schema !== "" ? [`Schema:\n${Schema}`] : []),
        ...(withMeta ? [`Raw Template:${Template}`] : []),
      ];
      const head = [
        ["Name", TemplateName],
        ["Description", Description],
      ] as const;
      return fieldLines(head, { width: 17 }) + lines.join("\n");
    },
  };
}

export const templateListCommand = defineCommand({
  usage: "acl templated-policy list [options]",
  writes: "nothing",
  about: `Lists the templated policies: built-in rule sets that tokens and roles can have without a stored policy.

    $ {program} acl templated-policy list`,
  flags: { ...connectionFlags, format: formatFlag },
  run: async (context) => {
    checkFormat(context.flags);
    const all = listTemplates(await connect(context));
    printRow(
      context,
      listFormat,
      await orFail(all, (reason) => `Failed to retrieve the templated policies list: ${reason}`),
    );
    return 0;
  },
});

export const templateReadCommand = defineCommand({
  usage: "acl templated-policy read -name NAME [options]",
  writes: "nothing",
  about: `Shows a templated policy with its variables.

    $ {program} acl templated-policy read -name=builtin/service`,
  flags: {
    ...connectionFlags,
    format: formatFlag,
    ...nameFlag,
    meta: boolFlag("Also show the schema of the variables, and the rules."),
  },
  run: async (context) => {
    const { flags, host } = context;
    if (flags.name === "") throw new CommandFailure("Must specify the -name parameter");
    checkFormat(flags);
    const template = await orFail(
      readTemplate(await connect(context), flags.name),
      (reason) => `Error reading templated policy ${quoteGo(flags.name)}: ${reason}`,
    );
    printRow(context, templateFormat(host.programName), template);
    return 0;
  },
});

export const templatePreviewCommand = defineCommand({
  usage: "acl templated-policy preview [options]",
  writes: "nothing",
  about: `Shows the policy that a templated policy yields.

    $ {program} acl templated-policy preview -name=builtin/service -var=name:api
    $ {program} acl templated-policy preview -file=api.hcl

Nothing is stored.`,
  flags: {
    ...connectionFlags,
    format: formatFlag,
    ...nameFlag,
    ...variableFlag,
    file: stringFlag(templateFileHelp),
  },
  run: async (context) => {
    const { flags } = context;
    if (flags.name === "" && flags.file === "") {
      throw new CommandFailure("Cannot preview a templated policy without specifying -name or -file");
    }
    checkFormat(flags);
    const names = flags.name === "" ? [] : [flags.name];
    const source = { names, variables: flags.var, file: flags.file, flagNames: ["name", "file"] } as const;
    const [use, ...others] = await loadTemplates(context, source);
    if (use === undefined || others.length > 0) {
      throw new CommandFailure("The file must contain exactly one templated policy");
    }
    const policy = previewTemplate(await connect(context), use);
    printRow(
      context,
      policyFormat,
      await orFail(policy, (reason) => `Failed to generate the templated policy preview: ${reason}`),
    );
    return 0;
  },
});
