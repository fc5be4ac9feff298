/**
 * Builds the images of `deploy/docker/Dockerfile` with buildah, without a daemon or a registry.
 *
 * As in a release, `build-from-archive.sh` supplies the executable. This host's Debian files replace the base images.
 * All other instructions run as published.
 */
import { linkSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { licensesName } from "../../../tools/packages/licenses.ts";
import { atEnd } from "../../support/at-end.ts";
import { builtContent } from "../built-content.ts";
import { SystemRoot } from "../system-root.ts";
import { run } from "./command.ts";
import { packFiles } from "../../../tools/packages/tarballs.ts";

const root = join(import.meta.dirname, "../../..");
const dockerfile = join(root, "deploy/docker/Dockerfile");

/** Essential packages, which every Debian image has. */
const essentialPackages = ["coreutils", "dash", "grep", "sed", "tar", "util-linux"];
/** The programs of the stand-in for the stage `tools`. */
const tools =
  `base64 cat chown cp curl date env grep head id install ln ls mktemp mv rm sed setpriv sh sha256sum sleep tail tar
  tee tini tr`.split(/\s+/u);

/** Content of the executable during a build, since buildah copies and hashes each file several times. */
const placeholder = "the executable";

export interface Image {
  /** Directory with the image's files. */
  readonly files: string;
  readonly config: {
    readonly User: string;
    readonly Env: readonly string[];
    readonly Entrypoint: readonly string[];
    readonly Cmd: readonly string[];
    readonly WorkingDir?: string;
    readonly Healthcheck?: { readonly Test: readonly string[] };
  };
  /** Returns the `buildah run` command line for `argv`. It uses the caller's network. */
  command(argv: readonly string[]): readonly string[];
}

type Target = "minimal" | "full";
const images = new Map<Target, Promise<Image>>();

/** Builds an image once for all tests. */
export function builtImage(target: Target): Promise<Image> {
  const image = images.get(target) ?? build(target);
  images.set(target, image);
  return image;
}

async function build(target: Target): Promise<Image> {
  const content = await builtContent();
  const store = mkdtempSync(join(tmpdir(), "proconsul-images-"));
  atEnd(() => Promise.resolve(rmSync(store, { recursive: true, force: true })));
  const program = ["buildah", "--storage-driver=vfs", `--root=${store}/root`, `--runroot=${store}/run`];
  const buildah = async (...argv: readonly string[]): Promise<string> =>
    (await run(...program, ...argv)).trim();

  const base = await buildah("from", "scratch");
  await writeBase(target, await buildah("mount", base));
  await buildah("config", "--env=PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", base);
  await buildah("commit", "--quiet", "--rm", base, "localhost/base");

  const stage = join(content, `stage-${target}`);
  const archive = join(stage, "proconsul.tar.gz");
  mkdirSync(stage);
  linkSync(join(content, licensesName), join(stage, licensesName));
  writeFileSync(join(stage, "proconsul"), placeholder, { mode: 0o755 });
  writeFileSync(archive, packFiles({ folder: stage, paths: ["proconsul", licensesName], timeS: 1e9 }));

  writeFileSync(join(store, "docker"), `#!/bin/sh\nexec '${program.join("' '")}' "$@"\n`, { mode: 0o755 });
  const script = [
    "env",
    `PATH=${store}:${process.env["PATH"]}`,
    join(root, "deploy/docker/build-from-archive.sh"),
  ];
  const standIns = [
    "--build-arg=BASE=localhost/base",
    "--build-context=tools=container-image://localhost/base",
  ];
  const offline = ["--isolation=chroot", "--pull-never", ...standIns];
  // The default target must stay the minimal image.
  const chosen = target === "full" ? ["--target=full"] : [];
  await run(...script, archive, ...offline, ...chosen, "--format=docker", "-t", target);

  const container = await buildah("from", "--pull-never", target);
  const { Docker } = JSON.parse(await buildah("inspect", "--type=image", target)) as {
    readonly Docker: Pick<Image, "config">;
  };
  const files = await buildah("mount", container);
  const installed = join(files, "usr/bin/proconsul");
  if (readFileSync(installed, "utf8") !== placeholder)
    throw new Error(`${target} lacks the built executable`);
  // `cp` keeps the owner and mode that the Dockerfile gave the file.
  await run("cp", join(content, "proconsul"), installed);
  return {
    files,
    config: Docker.config,
    command: (argv) => [...program, "run", "--isolation=chroot", container, "--", ...argv],
  };
}

/** Writes a base image: the C and C++ libraries, and for `full` the tools. */
async function writeBase(target: Target, folder: string): Promise<void> {
  const programs = target === "full" ? await toolPaths() : [];
  using system = new SystemRoot([]);
  // The executable needs the same libraries as `true`, and those that every added program brings.
  system.addProgram("/bin/true");
  rmSync(system.path("/bin/true"));
  for (const path of programs) system.addProgram(path);
  await run("cp", "--archive", "--one-file-system", `${system.folder}/.`, folder);
}

/** Finds each tool in the packages that the real stage has. Throws if the Dockerfile does not install one. */
async function toolPaths(): Promise<readonly string[]> {
  const installed = /--no-install-recommends ([^\\]+)/u.exec(readFileSync(dockerfile, "utf8"))?.[1] ?? "";
  const files = (
    await run("dpkg", "--listfiles", ...essentialPackages, ...installed.trim().split(" "))
  ).split("\n");
  return tools.map((tool) => {
    const path = files.find((file) => file.endsWith(`/bin/${tool}`));
    if (path === undefined) throw new Error(`no package of the image has ${tool}`);
    return path;
  });
}
