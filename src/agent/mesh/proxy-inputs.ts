/** Reads the inputs of one proxy state, and decides what follows if one is unknown or refused. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { localName, namespacePart } from "../../domain/qualified-name.ts";
import { messageOf } from "../../lib/errors.ts";
import type { CommonState } from "../../mesh/proxy-state.ts";
import { IssuedCert } from "../../wire/structs/connect-ca.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import type { Input, ReadInput, Source } from "./dependencies.ts";

export const filteredText = "the token may not read a service or its nodes";

export class ProxyInputs {
  readonly #readInput: ReadInput;
  readonly #datacenter: string;
  /** Lets Envoy keep what the token may not read, because another token has provided it. */
  keepsRefused = false;
  /** A required input is unknown. */
  isBlocked = false;
  missing: CommonState["missing"];
  /** The first refusal that may explain why there is no state. */
  refusal: unknown;
  /** The first reason why the state is not current. */
  problem: string | undefined;
  /** A source whose token this datacenter does not know. Another datacenter knows no local token. */
  withoutToken: Source<unknown> | undefined;

  constructor(readInput: ReadInput, datacenter: string) {
    this.#readInput = readInput;
    this.#datacenter = datacenter;
  }

  /** Reads an input without which the state could be wrong. There is no state while it is unknown. */
  readonly read = <R>(source: Source<R>): R | undefined => {
    const { status, value, error } = this.#readStructure(source);
    if (status === "unknown") this.isBlocked = true;
    if (status === "refused") this.refusal ??= error;
    return value;
  };

  /** Reads an input of one upstream or service, which the state omits while it is unknown. */
  readonly readPart = <R>(source: Source<R>): R | undefined => {
    const { value, status } = this.#readStructure(source);
    if (status === "unknown") this.missing = "parts";
    return value;
  };

  /** Returns `undefined` unless the list is known. A list that ACLs have emptied is not. */
  readonly readEndpoints = <R>(source: Source<readonly R[]>): readonly R[] | undefined => {
    const input = this.#readAndReport(source);
    if (input.status === "known" && input.isFiltered && input.value.length === 0)
      this.problem ??= filteredText;
    else if (input.value !== undefined) return input.value;
    this.missing ??= "endpoints";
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
    if (
      this.keepsRefused &&
      (input.status === "known" ? input.isFiltered : input.error instanceof PermissionDeniedError)
    ) {
      this.missing = "parts";
      this.problem ??= filteredText;
    }
    return input;
  }

  #readAndReport<R>(source: Source<R>): Input<R> {
    const input = this.#readInput(source);
    if (input.error === undefined) return input;
    this.problem ??= messageOf(input.error);
    const isLocal = (source.datacenter || this.#datacenter) === this.#datacenter;
    if (isLocal && hasCode(input.error, codes.aclNotFound)) this.withoutToken = source;
    return input;
  }
}
