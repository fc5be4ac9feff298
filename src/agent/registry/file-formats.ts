/** Reads the registrations in the data directory. The JSON is Consul's, with `RegisteredAt` added. */
import { localServiceId, localCheckId } from "../../domain/local-ids.ts";
import type { Log } from "../../lib/log.ts";
import type { Infer, JsonValue } from "../../wire/schema/codec.ts";
import { namespacedStruct } from "../../wire/schema/namespaced.ts";
import { field, struct } from "../../wire/schema/struct.ts";
import { ptr } from "../../wire/schema/collections.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { bool, str, int } from "../../wire/schema/scalars.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { CheckType } from "../../wire/definitions/check.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import type { AgentFileKind, AgentFiles, PersistedFile } from "../files.ts";

/** Unix milliseconds; 0 in the files of Consul and of earlier releases. */
const RegisteredAt = field(int, { omitEmptyJson: true });

export const PersistedService = struct("persistedService", {
  Token: str,
  Service: ptr(NodeService),
  Source: str,
  LocallyRegisteredAsSidecar: field(bool, { omitEmptyJson: true }),
  RegisteredAt,
});
export type PersistedService = Infer<typeof PersistedService>;

export const PersistedCheck = struct("persistedCheck", {
  Check: ptr(HealthCheck),
  ChkType: ptr(CheckType),
  Token: str,
  Source: str,
  RegisteredAt,
});
export type PersistedCheck = Infer<typeof PersistedCheck>;

/** The last report of a TTL check. Expires: unix seconds. */
export const PersistedCheckState = namespacedStruct("persistedCheckState", {
  CheckID: str,
  Output: str,
  Status: str,
  Expires: int,
});
export type PersistedCheckState = Infer<typeof PersistedCheckState>;

/** The contents of all readable files. */
export interface Persisted {
  readonly services: readonly PersistedService[];
  readonly checks: readonly PersistedCheck[];
  readonly states: readonly PersistedCheckState[];
  /** Check files that hold no definition. */
  readonly damaged: readonly PersistedFile[];
}

const stringOrInfinity = /"[^"\\]*(?:\\.[^"\\]*)*"|-?Infinity/gsu;

/** Keeps 64-bit integers exact. Older files may hold a bare `Infinity`, which is invalid JSON and reads as `null`. */
function parseFile(text: string): JsonValue {
  if (!text.includes("Infinity")) return parseJsonText(text);
  return parseJsonText(text.replace(stringOrInfinity, (found) => (found.startsWith('"') ? found : "null")));
}

/** Renames a file that is not named after its ID, such as one of Consul 1.10. Resolves to false for a duplicate. */
async function adopt(file: PersistedFile, id: string | undefined, log: Log): Promise<boolean> {
  if (id === undefined || file.assignTo === undefined) return true;
  try {
    if (await file.assignTo(id)) return true;
    log.warn('moved a second file of a registration to the subdirectory "duplicates"', {
      file: file.path,
      id,
    });
    return false;
  } catch (error) {
    log.error("a registration file has the wrong name: remove it", { file: file.path, error: String(error) });
    return true;
  }
}

/** Skips and logs corrupt files. Rejects if a directory cannot be read. */
export async function readPersisted(files: AgentFiles, log: Log): Promise<Persisted> {
  const damaged: PersistedFile[] = [];
  const read = async <T>(
    kind: AgentFileKind,
    decode: (value: JsonValue) => T,
    idOf: (saved: T) => string | undefined,
  ): Promise<readonly T[]> => {
    const loaded: T[] = [];
    for (const file of await files.list(kind)) {
      const { path, text } = file;
      try {
        const saved = decode(parseFile(text));
        if (kind === "checks" && !idOf(saved)) damaged.push(file);
        if (await adopt(file, idOf(saved), log)) loaded.push(saved);
      } catch (error) {
        if (kind === "checks") damaged.push(file);
        const fields = { file: path, error: text === "" ? "the file is empty" : String(error) };
        // States are not synced, so a power cut may damage them.
        if (kind === "checks/state") {
          log.warn("ignoring a corrupt check state: the check is critical until its next update", fields);
        } else log.error("a registration is lost: register it again", fields);
      }
    }
    return loaded;
  };

  const [services, checks, states] = await Promise.all([
    read(
      "services",
      (value) => PersistedService.fromJson(value, ""),
      ({ Service }) => (Service === null ? undefined : localServiceId(Service)),
    ),
    read(
      "checks",
      (value) => PersistedCheck.fromJson(value, ""),
      ({ Check }) => (Check?.CheckID ? localCheckId(Check) : undefined),
    ),
    read("checks/state", (value) => PersistedCheckState.fromJson(value, ""), localCheckId),
  ]);
  return { services, checks, states, damaged };
}
