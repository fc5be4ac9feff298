/** Collects the objects that the config entry reference lists, from their struct declarations. */
import { BootstrapSettings } from "../../../src/mesh/bootstrap/settings.ts";
import { GatewaySettings } from "../../../src/mesh/envoy/gateways/settings.ts";
import { ProxySettings } from "../../../src/mesh/envoy/settings.ts";
import { formOf, type StructForm } from "../../../src/wire/api/schema-registry.ts";
import type { Codec, FormMember } from "../../../src/wire/schema/codec.ts";
import { str } from "../../../src/wire/schema/scalars.ts";
import { bareName, struct } from "../../../src/wire/schema/struct.ts";
import { entryTail } from "../../../src/wire/structs/config/common.ts";
import { codecOfKind, configKinds } from "../../../src/wire/structs/config/entry.ts";
import * as extensions from "../../../src/wire/structs/config/extensions.ts";

/** A struct with its own table. */
export interface DocumentedObject {
  /** Heading on the page and in the description files. */
  readonly title: string;
  readonly struct: string;
  readonly members: readonly FormMember[];
}

/** A second-level section of the page. */
export interface Section {
  readonly title: string;
  /** The struct whose table stands directly under the heading. */
  readonly main: DocumentedObject | undefined;
  /** The structs that no earlier section has listed. */
  readonly nested: readonly DocumentedObject[];
}

const CommonFields = struct("AnyConfigEntry", { Kind: str, ...entryTail });

const extensionArguments: Readonly<Record<string, Codec<unknown>>> = {
  "builtin/lua": extensions.LuaArguments,
  "builtin/ext-authz": extensions.ExtAuthzArguments,
  [extensions.otelExtension]: extensions.OtelArguments,
  "builtin/wasm": extensions.WasmArguments,
  "builtin/aws/lambda": extensions.LambdaArguments,
  "builtin/property-override": extensions.OverrideArguments,
};

const proxySettings: Readonly<Record<string, Codec<unknown>>> = {
  "Listener settings": ProxySettings,
  "Gateway settings": GatewaySettings,
  "Bootstrap settings": BootstrapSettings,
};

export function collectSections(): readonly Section[] {
  const listed = new Set<string>();
  const below = ({ members }: DocumentedObject): readonly DocumentedObject[] =>
    members.flatMap(({ codec }) => {
      const form = structIn(codec);
      if (form === undefined) return [];
      // Two structs may share a name. They share a table only if they have the same fields.
      const signature = [form.name, ...form.members.map(({ name }) => name)].join(" ");
      if (listed.has(signature)) return [];
      listed.add(signature);
      return withNested(objectOf(titleOf(form), codec));
    });
  const withNested = (object: DocumentedObject): readonly DocumentedObject[] => [object, ...below(object)];
  const group = (title: string, objects: readonly DocumentedObject[]): Section => ({
    title,
    main: undefined,
    nested: objects.flatMap(withNested),
  });
  const kinds = configKinds.map((kind): Section => {
    const entry = objectOf(kind, codecOfKind(kind));
    const members = entry.members.filter(({ name }) => !CommonFields.fieldNames.includes(name));
    return { title: kind, main: { ...entry, members }, nested: below(entry) };
  });
  return [
    { title: "Common fields", main: objectOf("Common fields", CommonFields), nested: [] },
    ...kinds,
    group("Proxy settings", objectsOf(proxySettings).map(withFileNames)),
    group("Envoy extensions", objectsOf(extensionArguments)),
  ];
}

/** Returns a nested struct's heading. The anchor of `HttpService` would be that of a route's `HTTPService`. */
export function titleOf({ name }: StructForm): string {
  return name === "HttpService" ? "ExtAuthzHttpService" : bareName(name);
}

function objectsOf(codecs: Readonly<Record<string, Codec<unknown>>>): readonly DocumentedObject[] {
  return Object.entries(codecs).map(([title, codec]) => objectOf(title, codec));
}

function objectOf(title: string, codec: Codec<unknown>): DocumentedObject {
  const form = structIn(codec);
  if (form === undefined) throw new Error(`${title} is not a struct`);
  return { title, struct: bareName(form.name), members: form.members };
}

/** Names the members as the keys of an opaque `Config`. */
function withFileNames(object: DocumentedObject): DocumentedObject {
  return { ...object, members: object.members.map((one) => ({ ...one, name: one.file ?? one.name })) };
}

/** Returns the struct that a value is, or that a list or map holds. */
function structIn(codec: Codec<unknown>): StructForm | undefined {
  const form = formOf(codec);
  if (form.kind === "list" || form.kind === "map") return structIn(form.item);
  return form.kind === "struct" ? form : undefined;
}
