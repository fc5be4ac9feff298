/** Writes a cluster's objects as the files of `config sync`. */
import { readCluster, type LiveObject } from "../../../client/config-sync/cluster.ts";
import { methodOf, policyKind, queryKind, ruleKind } from "../../../client/config-sync/objects.ts";
import { ownershipProblem } from "../../../client/config-sync/plan.ts";
import { replay } from "../../../client/http/http-client.ts";
import { forEachConcurrent } from "../../../lib/async/for-each-concurrent.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { isLeftoverFile } from "../../../lib/leftover-file.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { listAt, textAt } from "../../../lib/text/json-path.ts";
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import type { CliHost } from "../../host.ts";
import { withProgress } from "../../output/progress.ts";
import { folderOf, metaSuffix, noRulesText, pathOf } from "./layout.ts";
import { findScript, findSecret } from "./secrets.ts";
import { selectKinds } from "./source.ts";
import { availableKinds, openTarget, readFailure, targetFlags } from "./target.ts";

/** `-strict` checks these kinds only if their folder exists, and git drops a folder with its last file. */
const keptFolders = [queryKind, ruleKind].map(folderOf);
const keepFile = ".gitkeep";

export const configExportCommand = defineCommand({
  usage: "config export [options] DIR",
  writes: "files",
  about: `Writes policies, roles, binding rules, config entries and prepared queries to DIR, as files for
"config sync".

    $ {program} config export cluster/

DIR must be empty or absent. Objects that have an owner, a secret or a Lua script are skipped and named.
Tokens, built-in policies, auth methods, namespaces and inline certificates are never exported.`,
  flags: {
    ...targetFlags,
    scripts: boolFlag(
      "Also export config entries with Lua scripts. Check them for secrets before you commit.",
    ),
  },
  run: async (context) => {
    const { host } = context;
    const folder = takeArgument(context.args, "one", "DIR");
    if (folder === "") throw new CommandFailure("Missing DIR argument");
    await orFail(requireEmpty(host, folder), (reason) => `Error! ${reason}`);

    const { client, namespace, topology } = await openTarget(context);
    const kinds = availableKinds(selectKinds(context.flags.kind, namespace), topology);
    const { objects } = await orFail(
      withProgress(host, "Reading objects", (progress) => {
        progress.begin("Reading objects", "items");
        return readCluster(client, { kinds, namespace, onRead: (count) => progress.add(count) });
      }),
      readFailure,
    );

    const files = new Map<string, string>();
    const taken = new Set<string>();
    const rules: LiveObject[] = [];
    for (const object of [...objects.values()].filter(({ kind }) => kinds.includes(kind))) {
      const reason = skipReason(object, context.flags.scripts);
      if (reason === undefined) {
        if (object.kind === ruleKind) rules.push(object);
        else addFiles(files, object, takePath(object, taken));
      } else if (object.kind !== policyKind || object.exemption === undefined) {
        // The ID of an unnamed query grants access to it.
        context.err(escapeInline(`Skipped ${[object.kind, object.name].join(" ").trim()}: ${reason}`));
      }
    }

    addRuleFiles(files, rules);
    for (const name of keptFolders) {
      if (files.keys().some((path) => path.startsWith(`${name}/`))) files.set(`${name}/${keepFile}`, "");
    }

    await orFail(writeFiles(host, folder, files), (reason) => `Error! The export is incomplete: ${reason}`);
    const count = taken.size + rules.length;
    context.out(`Exported ${count} ${count === 1 ? "object" : "objects"} to ${escapeInline(folder)}`);
    const methods = [...new Set(rules.map(methodOf))].sort().join(", ");
    if (methods !== "") {
      context.err(
        escapeInline(`The binding rules need these auth methods, which are not exported: ${methods}`),
      );
    }
    return 0;
  },
});

/** A new or emptied repository counts as empty, and so does a folder with only a file such as `.DS_Store`. */
async function requireEmpty({ files }: CliHost, folder: string): Promise<void> {
  if (!(await files.exists(folder))) return;

  const namesIn = async (path: string): Promise<readonly string[]> =>
    (await files.listDirectory(path)).filter(
      (name) => ![".git", keepFile].includes(name) && !isLeftoverFile(name),
    );
  for (const name of await namesIn(folder)) {
    if (!keptFolders.includes(name) || (await namesIn(`${folder}/${name}`)).length > 0) {
      throw new CommandFailure(`Error! ${escapeInline(folder)} is not empty`);
    }
  }
}

function skipReason(object: LiveObject, includesScripts: boolean): string | undefined {
  const problem = ownershipProblem(object, "");
  if (problem !== undefined) return problem;
  if (object.copyOf !== undefined) return "an identical rule exists";

  const secret = findSecret(object);
  if (secret !== undefined) return `${secret} looks secret`;
  const script = includesScripts ? undefined : findScript(object);
  return script && `${script} may hold a secret. Add -scripts to export it`;
}

/** Numbers long names that are equal once cut. `taken` is in lower case, since macOS and Windows ignore the case. */
function takePath(object: LiveObject, taken: Set<string>): string {
  let path = pathOf(object);
  for (let copy = 2; taken.has(path.toLowerCase()); copy += 1) {
    path = pathOf(object).replace(/\.json$/u, `+${copy}.json`);
  }
  taken.add(path.toLowerCase());
  return path;
}

const json = (value: unknown): string => `${stringifyExact(value, 2)}\n`;

function addRuleFiles(files: Map<string, string>, rules: readonly LiveObject[]): void {
  for (const list of Map.groupBy(rules, methodOf).values()) {
    const [first] = list.sort((a, b) => (a.name < b.name ? -1 : 1));
    if (first !== undefined) files.set(pathOf(first), json(list.map(({ fields }) => fields)));
  }
}

function addFiles(files: Map<string, string>, object: LiveObject, path: string): void {
  const { body } = object;
  if (object.kind !== policyKind) return void files.set(path, json(body));

  files.set(path, textAt(object.fields, "Rules") === "" ? noRulesText : textAt(body, "Rules"));
  const [Description, Datacenters] = [textAt(body, "Description"), listAt(body, "Datacenters")];
  const meta = { ...(Description !== "" && { Description }), ...(Datacenters.length > 0 && { Datacenters }) };
  if (Object.keys(meta).length > 0) files.set(path.replace(/\.hcl$/u, metaSuffix), json(meta));
}

/** Each write waits for the disk. */
const writesMax = 16;

function writeFiles(host: CliHost, folder: string, files: ReadonlyMap<string, string>): Promise<void> {
  return withProgress(host, "Writing files", async (progress) => {
    progress.begin("Writing files", "items", files.size);
    const parents = [...files.keys()].map((path) => path.slice(0, path.lastIndexOf("/")));
    for (const parent of new Set(["", ...parents])) await host.files.makeDirectory(`${folder}/${parent}`);
    await forEachConcurrent(files, writesMax, async ([path, text]) => {
      await host.files.write(`${folder}/${path}`, replay([new TextEncoder().encode(text)]), { mode: 0o666 });
      progress.add(1);
    });
  });
}
