/** Answers queries that carry an ACL token, as those of consul-dataplane do. */
import { rcode } from "../wire/dns/message.ts";
import type { DnsServer } from "./dns-server.ts";
import type { DnsClient } from "./resolver-deps.ts";

type Answerer = Pick<DnsServer, "ask">;

const tokensMax = 64;

/** Reads ANCOUNT from the header. */
const hasAnswers = (message: Uint8Array): boolean => (message[6] ?? 0) + (message[7] ?? 0) > 0;
const isServerFailure = (message: Uint8Array): boolean => ((message[3] ?? 0) & 0x0f) === rcode.serverFailure;

/**
 * Uses the caller's token if the agent's finds nothing. Deployments of Consul 1.16 rely on the agent's token, and newer
 * ones on the caller's. Each token has its own resolver, so that no cached answer reaches another caller.
 */
export class CallerDns {
  readonly #agent: Answerer;
  readonly #create: (token: string) => Answerer;
  /** Least recently used first. */
  readonly #byToken = new Map<string, Answerer>();

  constructor(agent: Answerer, create: (token: string) => Answerer) {
    this.#agent = agent;
    this.#create = create;
  }

  /** Returns `undefined` for non-queries. `token` is "" for none. Never rejects. */
  async ask(question: Uint8Array, client: DnsClient, token: string): Promise<Uint8Array | undefined> {
    const agentReply = await this.#agent.ask(question, client);
    if (token === "" || agentReply === undefined || hasAnswers(agentReply)) return agentReply;
    const callerReply = await this.#answererFor(token).ask(question, client);
    // An invalid token must not turn NXDOMAIN into SERVFAIL.
    return callerReply === undefined || isServerFailure(callerReply) ? agentReply : callerReply;
  }

  #answererFor(token: string): Answerer {
    const answerer = this.#byToken.get(token) ?? this.#create(token);
    this.#byToken.delete(token);
    this.#byToken.set(token, answerer);
    const [oldest] = this.#byToken.keys();
    if (oldest !== undefined && this.#byToken.size > tokensMax) this.#byToken.delete(oldest);
    return answerer;
  }
}
