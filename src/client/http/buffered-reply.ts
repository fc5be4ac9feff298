import { readAll, replay } from "./http-client.ts";
import type { HttpReply } from "./transport.ts";

export type BufferedReply = HttpReply & { readonly bytes: Uint8Array };

/** Reads the whole body, and returns a reply that yields it again. */
export async function bufferReply(reply: HttpReply): Promise<BufferedReply> {
  const bytes = await readAll(reply.body);
  return { status: reply.status, header: (name) => reply.header(name), bytes, body: replay([bytes]) };
}
