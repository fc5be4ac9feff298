/** Resolves a question with the real resolver, and records the reads. */
import { must } from "../../lib/assert.ts";
import { decodeMessage } from "../../wire/dns/decode.ts";
import { encodeMessage } from "../../wire/dns/encode.ts";
import { blankQuery, type DnsMessage, type DnsQuestion } from "../../wire/dns/message.ts";
import { internalServiceGateways } from "../../wire/rpc/mesh-methods.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import { catalogNodeServices, healthServiceNodes } from "../../wire/rpc/methods.ts";
import { preparedQueryExecute } from "../../wire/rpc/prepared-query-methods.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { HealthFloor } from "../../wire/structs/health-floor.ts";
import type { DnsServer } from "../dns-server.ts";

/** The parts of a reply that explain an answer. */
export interface Rows {
  readonly Nodes: readonly CheckServiceNode[];
  readonly HealthFloor: HealthFloor | null;
  readonly node: string | undefined;
  readonly lacksLeader: boolean;
}

export interface Read extends Rows {
  readonly method: Pick<RpcMethod<unknown, unknown>, "name" | "namespace">;
  readonly request: object;
  readonly error: unknown;
}

export interface Run {
  readonly response: DnsMessage;
  /** The first is the lookup itself. Those of aliases and of empty non-terminals follow. */
  readonly reads: readonly Read[];
}

const instanceMethods = [healthServiceNodes.name, internalServiceGateways.name, preparedQueryExecute.name];

export function rowsOf({ name }: { readonly name: string }, reply: unknown): Rows {
  const list = instanceMethods.includes(name)
    ? (reply as typeof healthServiceNodes.reply.zero | undefined)
    : undefined;
  const one =
    name === catalogNodeServices.name
      ? (reply as typeof catalogNodeServices.reply.zero | undefined)
      : undefined;
  return {
    Nodes: list?.Nodes ?? [],
    HealthFloor: list?.HealthFloor ?? null,
    node: one?.NodeServices?.Node?.Node,
    lacksLeader: (list ?? one)?.KnownLeader === false,
  };
}

export async function recordRun(
  rpc: Rpc,
  question: DnsQuestion,
  resolverFor: (rpc: Rpc) => Pick<DnsServer, "answer">,
): Promise<Run> {
  const reads: Read[] = [];
  const recording: Rpc = {
    call: async (method, request) => {
      const record = (reply: unknown, error?: unknown): number =>
        reads.push({ method, request: request as object, error, ...rowsOf(method, reply) });
      try {
        const reply = await rpc.call(method, request);
        record(reply);
        return reply;
      } catch (error) {
        record(undefined, error);
        throw error;
      }
    },
  };

  const query = encodeMessage({ ...blankQuery, questions: [question] }, { compress: false });
  const response = await resolverFor(recording).answer(query, { network: "tcp", address: "" });
  return { response: decodeMessage(must(response, "a query gets a response")), reads };
}
