/**
 * Encodes a small patch once for its watchers. Only the headers of their responses differ. With 2,000 watchers, this
 * saves over a tenth of the servers' CPU time.
 */
import type { Retention } from "../../lib/retention/retention.ts";
import type { MsgpackWriter } from "../../wire/msgpack/writer.ts";

/** Bounds the copy, which lives as long as the splices. */
const bytesMax = 8 * 1024;

type Fields = Readonly<Record<string, unknown>>;

interface Encoder {
  encode(writer: MsgpackWriter, reply: unknown): void;
}

interface Encoded {
  reply?: Fields;
  bytes?: Uint8Array;
}

/** Returns an encoder that repeats the bytes of the last reply with these splices, if all its fields are the same. */
export function patchEncoder(retention: Retention, splices: object, codec: Encoder): Encoder {
  const last = retention.derive(splices, codec, (): Encoded => ({}));
  return {
    encode: (writer, reply: Fields) => {
      if (last.bytes !== undefined && hasFields(last.reply, reply) && hasFields(reply, last.reply)) {
        return writer.raw(last.bytes);
      }
      const start = writer.length;
      codec.encode(writer, reply);
      if (writer.length - start <= bytesMax && (writer.omittedLists?.length ?? 0) === 0) {
        Object.assign(last, { reply, bytes: writer.view(start).slice() });
      }
    },
  };
}

function hasFields(one: Fields | undefined, fields: Fields | undefined): boolean {
  for (const name in fields) if (one?.[name] !== fields[name]) return false;
  return true;
}
