/** Services that configuration files define, for the `services` commands. */
import type { ServiceDefinition } from "../../../config/definitions.ts";
import { FileError } from "../../../lib/errors/file-error.ts";
import { decodeTextFile } from "../../../lib/text/text-file.ts";
import { CommandFailure } from "../../command.ts";
import type { CliFiles } from "../../host.ts";
import { requireSameNamespace, type TenancyContext } from "../../file-flags.ts";

/** `{}`, `{"services":[]}` or `services=[]`, without white space: a template's output for an empty list. */
const emptyList = /^(?:\{(?:"services":\[\])?\}|services=\[\])$/u;

/**
 * Reads the services of `paths`, and prints warnings. Fails if a file is invalid, or if there is no service and no file
 * says so explicitly. `nameFlag` is suggested for a missing file that looks like a service's name.
 */
export async function readServiceFiles(
  context: TenancyContext,
  paths: readonly string[],
  nameFlag?: "id" | "name",
): Promise<readonly ServiceDefinition[]> {
  const { host, err } = context;
  const found = await host.config.services(paths);
  if (found.kind === "invalid") {
    const [word = ""] = paths;
    const isName = /^\w[\w.:-]*$/u.test(word) && !/\.(?:json|hcl)$/u.test(word);
    if (nameFlag !== undefined && isName && !(await host.files.exists(word))) {
      throw new CommandFailure(
        `Error: there is no file "${word}". To name a service, use -${nameFlag}=${word}.`,
      );
    }
    throw new CommandFailure(`Error: ${found.problem}`);
  }

  for (const warning of found.warnings) err(warning);
  requireSameNamespace(
    context,
    found.services.map(({ Namespace }) => Namespace),
  );

  if (found.services.length > 0) return found.services;
  for (const path of paths) if (await isEmptyList(host.files, path)) return [];
  throw new CommandFailure(`Error: no service is defined in ${paths.join(", ")}`);
}

async function isEmptyList(files: CliFiles, path: string): Promise<boolean> {
  try {
    return emptyList.test(decodeTextFile(await files.read(path)).replace(/\s/gu, ""));
  } catch (error) {
    // The path is a directory.
    if (error instanceof FileError) return false;
    throw error;
  }
}
