/**
 * Encodes and decodes gossip packets.
 *
 *     label → encryption → CRC → compress → compound → message
 *
 * Layers are listed outermost first, and each is optional. Decoding is strict about encryption and lenient about
 * content: a malformed part does not affect the others. Source: protocol reference, gossip-memberlist section 2.
 */
import { assert } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/errors.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { decodeMessage } from "./bodies.ts";
import {
  decodeCompound,
  decodeCompressed,
  decodeCrc,
  encodeCompound,
  encodeCompressed,
  encodeCrc,
} from "./containers.ts";
import { decrypt, encrypt, type Encryption } from "./encryption.ts";
import { labelBytes, labelHeader, takeLabel } from "./label.ts";
import { LzwEncoder } from "./lzw.ts";
import { messageType } from "./message-type.ts";
import type { GossipMessage } from "./messages.ts";

/** Encryption, label and compression settings of a gossip pool. */
export interface GossipSecurity {
  /** `undefined` disables encryption. */
  readonly encryption: Encryption | undefined;
  /** Rejects plaintext if keys are configured (`encrypt_verify_incoming`). */
  readonly verifyIncoming: boolean;
  /** Encrypts outgoing data if keys are configured (`encrypt_verify_outgoing`). */
  readonly verifyOutgoing: boolean;
  /** "" for none, as in Consul CE. */
  readonly label: string;
  readonly compression: boolean;
}

/** Reason for a drop; also the metric label. */
export type PacketDropReason = "label" | "decrypt" | "crc" | "compound" | "compress" | "message";

/** A dropped packet or message. */
export interface PacketDrop {
  readonly reason: PacketDropReason;
  /** Log message. */
  readonly text: string;
}

/** The decoded messages of a packet, in order, and its dropped parts. */
export interface PacketContent {
  readonly messages: readonly GossipMessage[];
  readonly drops: readonly PacketDrop[];
}

/** Limit on the decompressed size of all parts of a packet. Legitimate packets hold at most one datagram's worth. */
const unpackedBytesMax = 256 * 1024;
/** Limit on container nesting. Legitimate senders use two levels. */
const nestingMax = 8;

/** Encodes and decodes the packets of one pool. Reads the settings for each packet, since keys may change. */
export class PacketCodec {
  readonly #security: () => GossipSecurity;
  readonly #lzw = new LzwEncoder();

  constructor(security: () => GossipSecurity) {
    this.#security = security;
  }

  /**
   * Builds a packet from 1 to 127 encoded messages, compressed if that is shorter. Set `crc` if the receiver is known
   * to support checksums (protocolMax 5 or more).
   */
  encode(parts: readonly Uint8Array[], { crc }: { readonly crc: boolean }): Uint8Array {
    const [first] = parts;
    assert(first !== undefined, "a packet holds at least one message");
    const { encryption, verifyOutgoing, label, compression } = this.#security();
    let bytes = parts.length === 1 ? first : encodeCompound(parts);
    if (compression) {
      const compressed = encodeCompressed(this.#lzw, bytes);
      if (compressed.length < bytes.length) bytes = compressed;
    }
    if (crc) bytes = encodeCrc(bytes);
    if (encryption !== undefined && verifyOutgoing) {
      bytes = encrypt(encryption, bytes, { aad: labelBytes(label) });
    }
    return label === "" ? bytes : joinBytes([labelHeader(label), bytes]);
  }

  /** Never throws. Messages may alias the input. */
  decode(packet: Uint8Array): PacketContent {
    const messages: GossipMessage[] = [];
    const drops: PacketDrop[] = [];
    const drop = (reason: PacketDropReason, text: string): PacketContent => {
      drops.push({ reason, text });
      return { messages, drops };
    };
    const security = this.#security();
    const unlabelled = withoutLabel(packet, security.label);
    if (typeof unlabelled === "string") return drop("label", unlabelled);
    const plain = decrypted(unlabelled, security);
    if (typeof plain === "string") return drop("decrypt", `Decrypt packet failed: ${plain}`);
    const checked = decodeCrc(plain);
    if (checked === undefined) return drop("crc", "Got invalid checksum for UDP packet");
    new Unpacker({ messages, drops }).unpack(checked, 0);
    return { messages, drops };
  }
}

function withoutLabel(packet: Uint8Array, label: string): Uint8Array | string {
  try {
    const found = takeLabel(packet);
    if (found === undefined) {
      return packet.length === 0
        ? "missing message type byte"
        : "cannot decode label; packet has been truncated";
    }
    if (found.label !== label) {
      return `discarding packet with unacceptable label ${JSON.stringify(found.label)}`;
    }
    return packet.subarray(found.bytes);
  } catch (error) {
    return textOf(error);
  }
}

function decrypted(bytes: Uint8Array, security: GossipSecurity): Uint8Array | string {
  if (security.encryption === undefined) return bytes;
  try {
    return decrypt(security.encryption, bytes, labelBytes(security.label));
  } catch (error) {
    return security.verifyIncoming ? textOf(error) : bytes;
  }
}

/** Unpacks containers in order, within the per-packet limits. */
class Unpacker {
  readonly #messages: GossipMessage[];
  readonly #drops: PacketDrop[];
  #bytesLeft = unpackedBytesMax;

  constructor(into: { readonly messages: GossipMessage[]; readonly drops: PacketDrop[] }) {
    this.#messages = into.messages;
    this.#drops = into.drops;
  }

  unpack(bytes: Uint8Array, depth: number): void {
    if (depth > nestingMax) {
      this.#drops.push({ reason: "compound", text: `containers nest more than ${nestingMax} deep` });
      return;
    }

    switch (bytes[0]) {
      case messageType.compound:
        return this.#attempt("compound", () => {
          const { parts, truncated } = decodeCompound(bytes);
          if (truncated > 0) {
            this.#drops.push({
              reason: "compound",
              text: `Compound request had ${truncated} truncated messages`,
            });
          }
          for (const part of parts) this.unpack(part, depth + 1);
        });

      case messageType.compress:
        return this.#attempt("compress", () => {
          const inner = decodeCompressed(bytes, this.#bytesLeft);
          this.#bytesLeft -= inner.length;
          this.unpack(inner, depth + 1);
        });

      case undefined:
      default:
        return this.#attempt("message", () => void this.#messages.push(decodeMessage(bytes)));
    }
  }

  #attempt(reason: PacketDropReason, work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#drops.push({ reason, text: textOf(error) });
    }
  }
}

/** Returns the message of a `DecodeError`. Rethrows anything else, which is a bug. */
function textOf(error: unknown): string {
  if (error instanceof DecodeError) return error.message;
  throw error;
}
