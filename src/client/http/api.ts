/**
 * Calls a route of the API table. Only types are imported from it, so the UI's bundles do not grow.
 *
 *     await call(client, "GET /v1/operator/feature/{name}", { name, stale: true, to: toGate });
 *
 * An unknown route or query parameter, a missing path variable, or a reader of a field that the response lacks does
 * not compile. All functions reject like `HttpClient.request`, or with `DecodeError`.
 */
import type { OperationOf, RouteName } from "../../wire/api/table.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import type { Reader } from "../json/reader.ts";
import {
  readQuery,
  readRequest,
  type ApiRequest,
  type HttpClient,
  type Reading,
  type ReadOptions,
} from "./http-client.ts";
import { read } from "./indexed-read.ts";
import { fillRoute, type Variables } from "./route.ts";

/** `true` sends a flag; `false` and `undefined` omit the parameter. */
type QueryValue = string | number | boolean | readonly string[] | undefined;

type Arguments<Name extends RouteName> = ReadOptions &
  Variables<Name> & {
    readonly query?: Readonly<
      Partial<Record<keyof NonNullable<OperationOf<Name>["query"]> | "ns", QueryValue>>
    >;
    readonly json?: unknown;
  };

type ResponseOf<Name extends RouteName> = OperationOf<Name>["response"] extends infer Content
  ? Content extends Codec<infer Value>
    ? Value
    : never
  : never;

/** Consul Enterprise sends these on rows whose struct lacks them here. */
type EnterpriseField = "Namespace" | "Partition" | "AuthMethodNamespace";

/** Fields of `Row`, or of its items, that `Wire` lacks. An untyped record names none. */
type UnknownFields<Row, Wire> = Row extends readonly (infer Item)[]
  ? Wire extends readonly (infer WireItem)[]
    ? UnknownFields<Item, NonNullable<WireItem>>
    : "the response is not a list"
  : Row extends object
    ? string extends keyof Row
      ? never
      : Exclude<keyof Row, keyof Wire | EnterpriseField>
    : never;

/** Decodes the response. The CLI also talks to other agents, so it cannot trust the declared type. */
interface Decoding<Name extends RouteName, Row> {
  readonly to: Reader<Row> & NoInfer<Checked<UnknownFields<Row, NonNullable<ResponseOf<Name>>>>>;
}

type Checked<Unknown> = [Unknown] extends [never] ? unknown : { readonly unknownFields: Unknown };

/** Sends a request and discards the response. */
export async function send<Name extends RouteName>(
  client: HttpClient,
  route: Name,
  given: Arguments<Name>,
): Promise<void> {
  await client.send(requestOf(route, given));
}

/** Returns the decoded response. */
export async function call<Name extends RouteName, Row>(
  client: HttpClient,
  route: Name,
  given: Arguments<Name> & Decoding<Name, Row>,
): Promise<Row> {
  return given.to(await client.json(requestOf(route, given)));
}

/** Like `call`, and also returns the index for the next blocking query. */
export function callIndexed<Name extends RouteName & `GET ${string}`, Row>(
  client: HttpClient,
  route: Name,
  given: Arguments<Name> & Decoding<Name, Row>,
): Promise<Reading<Row>> {
  return read<Row>(client, { ...requestOf(route, given), method: "GET" }, given);
}

function requestOf(
  route: RouteName,
  given: ReadOptions & { readonly query?: object; readonly json?: unknown },
): ApiRequest {
  const parameters = Object.entries(given.query ?? {}).flatMap(([name, value]: [string, QueryValue]) => {
    if (value === undefined || value === false) return [];
    return [[name, value === true ? "" : typeof value === "number" ? String(value) : value]];
  });
  const query = { ...readQuery(given), ...Object.fromEntries(parameters) };
  return { ...fillRoute(route, given), query, json: given.json, ...readRequest(given) };
}
