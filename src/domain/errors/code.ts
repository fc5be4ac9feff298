/** A row of the table in `codes.ts`. */
export interface ErrorCode {
  /** Details may follow it. Each `%s` stands for one word or one quoted name. */
  readonly text: string;
  /** Position of the text in a message. By default, it begins the message or a wrapped cause. */
  readonly at?: "anywhere" | "end";
}

export interface StatusCode extends ErrorCode {
  /** HTTP status on the routes that expect the error. Others respond with 500, as Consul's do. */
  readonly status: number;
}

/** Each hop of an RPC adds this to the message. */
export const makingCallPrefix = "rpc error making call: ";

/** Fills the placeholders of a code's text. */
export function errorText({ text }: ErrorCode, ...values: readonly (string | number)[]): string {
  const rest = [...values];
  return text.replaceAll("%s", () => String(rest.shift()));
}
