/** Measures a download in a temporary file, for a client that could not otherwise detect its truncation. */
import { randomUUID } from "node:crypto";
import { open, unlink, type FileHandle } from "node:fs/promises";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Download, HttpResponse } from "../../http/types.ts";
import { messageOf } from "../../lib/errors.ts";
import { downloadPieces } from "./download.ts";

interface UnsizedResponse extends HttpResponse {
  readonly body: AsyncIterable<Uint8Array | string>;
  readonly download: Download;
}

/** Returns the response with its size, or else a 500. Releases the download. The file lasts until `socket` closes. */
export async function spoolDownload(response: UnsizedResponse, socket: Socket): Promise<HttpResponse> {
  const { body, download } = response;
  const opening = openUnlinked();
  // The client is gone, so a failure has no recipient.
  socket.once("close", () => void opening.then((file) => file.close()).catch(() => undefined));

  try {
    const file = await opening;
    let sizeBytes = 0;
    for await (const piece of downloadPieces(body, download, socket)) {
      await file.writeFile(piece);
      sizeBytes += piece.length;
    }

    const stored = file.createReadStream({ start: 0 });
    return { ...response, body: stored, download: { sizeBytes, release: () => void stored.destroy() } };
  } catch (error) {
    return {
      status: 500,
      headers: { "Content-Type": "text/plain; charset=utf-8" },
      body: `failed to buffer the response in a temporary file, which HTTP/1.1 does not need: ${messageOf(error)}`,
    };
  } finally {
    download.release();
  }
}

/** The content may be secret, so the file loses its name before it has any. */
async function openUnlinked(): Promise<FileHandle> {
  const path = join(tmpdir(), `proconsul-download-${randomUUID()}`);
  const file = await open(path, "wx+", 0o600);
  await unlink(path).catch(async (error: unknown) => {
    await file.close();
    throw error;
  });
  return file;
}
