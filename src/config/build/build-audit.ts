/** Builds the audit log sinks. Keys and values follow the Consul Enterprise documentation. */
import type { AuditSinkConfig } from "../config.ts";
import { nonEmpty, limit, readDurationMs, type BuildContext } from "../readers.ts";
import type { SettingTree, SettingValue } from "../settings.ts";

const ownerOnly = 0o600;

/** Returns the sinks, or `undefined` if the audit log is disabled. Sinks are validated only if it is enabled. */
export function buildAudit(context: BuildContext): readonly AuditSinkConfig[] | undefined {
  const { settings } = context;
  if (settings.bool("audit.enabled") !== true) return undefined;
  const sinks = (settings.at("audit.sink") ?? {}) as Readonly<Record<string, SettingTree>>;
  return Object.entries(sinks).map(([name, sink]) => readSink(context, name, sink));
}

function readSink({ problems }: BuildContext, name: string, sink: SettingTree): AuditSinkConfig {
  const fieldPath = `audit.sink[${JSON.stringify(name)}]`;
  const oneOf = (key: string, allowed: readonly string[]): string => {
    const given = textOf(sink[key]) ?? allowed[0] ?? "";
    if (!allowed.includes(given)) {
      problems.add(
        `${fieldPath}.${key}: invalid value: ${JSON.stringify(given)}. It must be ${allowed.join(" or ")}`,
      );
    }
    return given;
  };

  oneOf("type", ["file"]);
  oneOf("format", ["json"]);
  const guarantee = oneOf("delivery_guarantee", ["best-effort", "enforced"]);

  const path = textOf(sink["path"]);
  if (path === undefined || path.endsWith("/")) {
    problems.add(`${fieldPath}.path: the name of a file is needed`);
  }

  const statuses = textsOf(sink["statuses"]);
  if (guarantee === "enforced" && statuses.length > 0) {
    // The status is known only after the request has run, too late to reject it.
    problems.add(`${fieldPath}.statuses: delivery_guarantee = "enforced" needs requests of every status`);
  }

  const mode = textOf(sink["mode"]);
  if (mode !== undefined && !/^0?o?[0-7]{3}$/u.test(mode)) {
    problems.add(
      `${fieldPath}.mode: invalid permissions: ${JSON.stringify(mode)}. They are octal, such as "0600"`,
    );
  }

  return {
    name,
    path: path ?? "",
    mode: mode === undefined ? ownerOnly : Number.parseInt(mode.slice(-3), 8),
    isEnforced: guarantee === "enforced",
    rotateBytes: limit(countOf(sink["rotate_bytes"])),
    rotateDurationMs: limit(
      readDurationMs(problems, textOf(sink["rotate_duration"]), `${fieldPath}.rotate_duration`),
    ),
    filesMax: limit(countOf(sink["rotate_max_files"])),
    endpoints: textsOf(sink["endpoints"]),
    methods: textsOf(sink["methods"]),
    statuses,
  };
}

function textOf(value: SettingValue | undefined): string | undefined {
  return typeof value === "string" ? nonEmpty(value) : undefined;
}

function countOf(value: SettingValue | undefined): number | undefined {
  return typeof value === "number" ? value : undefined;
}

function textsOf(value: SettingValue | undefined): readonly string[] {
  return Array.isArray(value) ? value.filter((item): item is string => typeof item === "string") : [];
}
