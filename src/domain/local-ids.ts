/** Keys of an agent's services and checks, whose IDs are unique only within a namespace. */
import type { Log, LogFields } from "../lib/log.ts";
import { qualifiedId, splitQualifiedId, type QualifiedId } from "./qualified-name.ts";

interface InNamespace {
  readonly Namespace?: string;
}

export function localServiceId({ Namespace, ID }: InNamespace & { readonly ID: string }): QualifiedId {
  return qualifiedId(Namespace, ID);
}

export function localCheckId({
  Namespace,
  CheckID,
}: InNamespace & { readonly CheckID: string }): QualifiedId {
  return qualifiedId(Namespace, CheckID);
}

/** Returns the key of a check's service; "" for a check of the node. */
export function localOwnerId({
  Namespace,
  ServiceID,
}: InNamespace & { readonly ServiceID: string }): QualifiedId {
  return ServiceID && qualifiedId(Namespace, ServiceID);
}

/** Wraps a log so that a key in the field `service` or `check` appears as an ID and a namespace. */
export function withPlainIds(log: Log): Log {
  const split = (fields: LogFields | undefined): LogFields | undefined => {
    for (const name of ["service", "check"]) {
      const { Namespace: namespace, Name: id } = splitQualifiedId(String(fields?.[name]));
      if (namespace !== "") return split({ ...fields, [name]: id, namespace });
    }
    return fields;
  };
  return {
    trace: (message, fields) => log.trace(message, split(fields)),
    debug: (message, fields) => log.debug(message, split(fields)),
    info: (message, fields) => log.info(message, split(fields)),
    warn: (message, fields) => log.warn(message, split(fields)),
    error: (message, fields) => log.error(message, split(fields)),
    wants: (level) => log.wants(level),
    named: (component) => withPlainIds(log.named(component)),
  };
}
