/**
 * Names the feature level in a key command that needs a field which older servers would ignore.
 *
 *     type  [ level, body ]
 *
 * The gate keeps an older server from joining, but a peer can be restarted on an older release at any time. It cannot
 * decode this form, so it rejects the entry, or stops if its own log has it, and never applies it with another effect.
 */
import { DecodeError } from "../../lib/errors.ts";
import { ownFeatureLevel, type Feature } from "../../wire/gossip/features.ts";
import type { Command } from "../command.ts";

/** The servers of the lower levels read only a plain body. */
const declaredLevelMin = 16;

type BodyCodec<Body> = Command<Body, unknown>["codec"];

export function withDeclaredLevel<Body>(
  codec: BodyCodec<Body>,
  featureOf: (body: Body) => Feature | undefined,
): BodyCodec<Body> {
  return {
    encode: (writer, body) => {
      const level = featureOf(body)?.level ?? 0;
      if (level >= declaredLevelMin) {
        writer.arrayHeader(2);
        writer.int(level);
      }
      codec.encode(writer, body);
    },
    decode: (reader) => {
      if (reader.peek() !== "array") return codec.decode(reader);

      if (reader.arrayHeader() !== 2) throw new DecodeError("a command with a level must have two items");
      const level = reader.uint();
      if (level > ownFeatureLevel) {
        throw new DecodeError(`the command needs feature level ${level}: start the newer release again`);
      }
      return codec.decode(reader);
    },
  };
}
