/** An image registry for the guest, with the pull requests of the OCI distribution API. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { digest } from "../../../tools/packages/formats/entry.ts";
import { atEnd } from "../../support/at-end.ts";
import { run } from "../containers/command.ts";
import { builtImage } from "../containers/images.ts";
import { hostAddress, registryPort } from "./settings.ts";

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

const manifestType = "application/vnd.oci.image.manifest.v1+json";

/** Has a file for each digest and tag. Copying a tag's file adds a tag. */
export const registryFolder: string = mkdtempSync(join(tmpdir(), "registry-"));

/** Serves the image `full` with each of these executables by tag, and the sandbox image as `pause`. */
export async function startRegistry(executables: Readonly<Record<string, string>>): Promise<void> {
  const { files, config } = await builtImage("full");
  const base = await storeLayer(files, "--exclude=./dev/*", "--exclude=./usr/bin/proconsul", ".");
  storeImage("pause", { Env: config.Env, User: "65535:65535", Entrypoint: ["sleep", "infinity"] }, [base]);

  for (const [tag, executable] of Object.entries(executables)) {
    await run("install", "-D", executable, join(registryFolder, "usr/bin/proconsul"));
    storeImage(tag, config, [base, await storeLayer(registryFolder, "usr")]);
  }

  const server = Bun.serve({ hostname: hostAddress, port: registryPort, idleTimeout: 0, fetch: respond });
  atEnd(() => server.stop(true));
}

async function respond(request: Request): Promise<Response> {
  const { pathname } = new URL(request.url);
  const file = Bun.file(join(registryFolder, basename(pathname)));
  if (!(await file.exists())) return new Response("", { status: 404 });

  const type = pathname.includes("/manifests/") ? manifestType : "application/octet-stream";
  return new Response(file, { headers: { "Content-Type": type } });
}

function storeImage(tag: string, config: object, layers: readonly Descriptor[]): void {
  const rootfs = { type: "layers", diff_ids: layers.map((layer) => layer.digest) };
  const image = JSON.stringify({ architecture: "amd64", os: "linux", config, rootfs });
  const descriptor = store("application/vnd.oci.image.config.v1+json", Buffer.from(image));

  const manifest = JSON.stringify({ schemaVersion: 2, mediaType: manifestType, config: descriptor, layers });
  store(manifestType, Buffer.from(manifest));
  writeFileSync(join(registryFolder, tag), manifest);
}

/** Leaves the layer uncompressed, which the guest unpacks faster. */
async function storeLayer(folder: string, ...members: readonly string[]): Promise<Descriptor> {
  const archive = join(registryFolder, "layer.tar");
  await run("tar", "--numeric-owner", "-C", folder, "-cf", archive, ...members);
  return store("application/vnd.oci.image.layer.v1.tar", readFileSync(archive));
}

function store(mediaType: string, bytes: Uint8Array): Descriptor {
  const name = `sha256:${digest("sha256", bytes)}`;
  writeFileSync(join(registryFolder, name), bytes);
  return { mediaType, digest: name, size: bytes.length };
}
