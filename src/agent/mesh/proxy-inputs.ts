/** Reads the inputs of one proxy state, and decides what follows if one is unknown or refused. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { localName, namespacePart } from "../../domain/qualified-name.ts";
import { messageOf } from "../../lib/errors.ts";
import { IssuedCert } from "../../wire/structs/connect-ca.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import type { Input, ReadInput, Source } from "./dependencies.ts";

export const filteredText = "the token may not read a service or its nodes";

export interface InputRules {
  readonly datacenter: string;
  /** Set while another token stands in for the registration's: the named values that the latter has read. */
  readonly kept?: ReadonlyMap<string, unknown> | undefined;
}

export class ProxyInputs {
  readonly #readInput: ReadInput;
  readonly #rules: InputRules;
  /** The values of the sources that have a name. */
  readonly named = new Map<string, unknown>();
  /** The kinds of input that are missing. */
  readonly lacks = new Set<"required" | "unknown part" | "refused part" | "endpoints">();
  /** The first refusal that may explain why there is no state. */
  refusal: unknown;
  /** The first reason why the state is not current. */
  problem: string | undefined;
  /** A source whose token this datacenter does not know. Another datacenter knows no local token. */
  withoutToken: Source<unknown> | undefined;

  constructor(readInput: ReadInput, rules: InputRules) {
    this.#readInput = readInput;
    this.#rules = rules;
  }

  /** Reads an input without which the state could be wrong. There is no state while it is unknown. */
  readonly read = <R>(source: Source<R>): R | undefined => {
    const { status, value, error } = this.#readStructure(source);
    if (status === "unknown") this.lacks.add("required");
    if (status === "refused") this.refusal ??= error;
    return value;
  };

  /** Reads an input of one upstream or service, which the state omits while it is unknown. */
  readonly readPart = <R>(source: Source<R>): R | undefined => {
    const { value, status } = this.#readStructure(source);
    if (status === "unknown") this.lacks.add("unknown part");
    return value;
  };

  /** Returns `undefined` unless the list is known. A list that ACLs have emptied is not. */
  readonly readEndpoints = <R>(source: Source<readonly R[]>): readonly R[] | undefined => {
    const input = this.#readAndReport(source);
    if (input.status === "known" && input.isFiltered && input.value.length === 0) {
      this.problem ??= filteredText;
    } else if (input.value !== undefined) return input.value;
    this.lacks.add("endpoints");
    return undefined;
  };

  /** Returns a leaf without a certificate while the CA cannot sign. The service "" is a mesh gateway. */
  readonly readLeaf = (source: Source<IssuedCert>, service: string): IssuedCert | undefined => {
    const { value, error } = this.#readAndReport(source);
    if (error instanceof PermissionDeniedError) return this.read(source);
    if (value !== undefined) return value;
    const Kind = service === "" ? "mesh-gateway" : "";
    return IssuedCert.make({ Kind, Service: localName(service), Namespace: namespacePart(service) });
  };

  #readStructure<R>(source: Source<R>): Input<R> {
    const input = this.#readAndReport(source);
    const { kept } = this.#rules;
    const { name = "" } = source;
    if (name !== "") this.named.set(name, input.value);
    const isDenied =
      input.status === "known" ? input.isFiltered : input.error instanceof PermissionDeniedError;
    // A server's own failure does not show that the upstream is gone.
    if (input.status === "refused" && !isDenied) this.lacks.add("refused part");
    if (kept === undefined || !isDenied) return input;
    this.lacks.add("refused part");
    this.problem ??= filteredText;
    return { status: "refused", value: (kept.get(name) as R | undefined) ?? input.value, error: input.error };
  }

  #readAndReport<R>(source: Source<R>): Input<R> {
    const input = this.#readInput(source);
    if (input.error === undefined) return input;
    this.problem ??= messageOf(input.error);
    const isLocal = !source.datacenter || source.datacenter === this.#rules.datacenter;
    if (isLocal && hasCode(input.error, codes.aclNotFound)) this.withoutToken = source;
    return input;
  }
}
