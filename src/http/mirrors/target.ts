import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { MirrorDefinition } from "../../wire/mirrors/structs.ts";

/** Returns the local prefix that a mirror will write, before the server has normalized its definition. */
export function targetOf({ Prefix, TargetPrefix }: MirrorDefinition): ByteString {
  return (TargetPrefix || Prefix).replace(/^\/+/u, "") as ByteString;
}
