/** Calls an agent's HTTP API with one token. */
import { expect } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";

type Row = Readonly<Record<string, string>>;

export class ApiCaller {
  readonly #url: string;
  readonly token: string;

  constructor({ httpUrl }: { readonly httpUrl: string }, token = "") {
    this.#url = httpUrl;
    this.token = token;
  }

  /** `line` is like `PUT kv/a`. Returns the status and the body. */
  async send(line: string, body?: unknown): Promise<string> {
    const [method = "", path] = line.split(" ");
    const sent = body === undefined ? {} : { body: JSON.stringify(body) };
    const response = await fetch(`${this.#url}/v1/${path}`, {
      method,
      headers: { "X-Consul-Token": this.token },
      ...sent,
    });
    return `${response.status} ${await response.text()}`;
  }

  /** Fails the test unless the status is 200. */
  async json<T = Row>(line: string, body?: unknown): Promise<T> {
    const reply = await this.send(line, body);
    expect(reply, line).toStartWith("200 ");
    return JSON.parse(reply.slice(4) || "null") as T;
  }

  async until(line: string, wanted: RegExp): Promise<void> {
    await until(`${line} matches ${wanted}`, async () => wanted.test(await this.send(line)));
  }

  /** Creates a token, and returns a caller that sends it. */
  async withNewToken(token: object): Promise<ApiCaller> {
    return new ApiCaller({ httpUrl: this.#url }, (await this.json("PUT acl/token", token))["SecretID"]);
  }
}
