/** Describes the native libraries inside Bun as CycloneDX components. Source: `license.mdx` in bun-types. */

type Versions = Readonly<Record<string, string | undefined>>;

interface RuntimeLibrary {
  readonly name: string;
  /** SPDX expression. */
  readonly license: string;
  /** Key in `process.versions`, if Bun reports the version. */
  readonly key?: string;
  /** Package URL after `pkg:github/`. It has no version, which must be a tag or a commit: Bun builds several forks. */
  readonly repository: string;
  /** Vendor and product in the CPE dictionary. */
  readonly product?: string;
}

export interface RuntimeComponent {
  readonly "bom-ref": string;
  readonly name: string;
  readonly version?: string;
  readonly purl: string;
  readonly cpe?: string;
}

const runtimeLibraries: readonly RuntimeLibrary[] = [
  { name: "JavaScriptCore", license: "LGPL-2.0-or-later", key: "webkit", repository: "webkit/webkit" },
  {
    name: "TinyCC",
    license: "LGPL-2.1-or-later",
    key: "tinycc",
    repository: "tinycc/tinycc",
    product: "tinycc:tinycc",
  },
  {
    name: "BoringSSL",
    license: "Apache-2.0",
    key: "boringssl",
    repository: "google/boringssl",
    product: "google:boringssl",
  },
  {
    name: "ICU",
    license: "Unicode-3.0",
    key: "icu",
    repository: "unicode-org/icu",
    product: "unicode:international_components_for_unicode",
  },
  {
    name: "zstd",
    license: "BSD-3-Clause",
    key: "zstd",
    repository: "facebook/zstd",
    product: "facebook:zstandard",
  },
  // Only the Windows executable links libuv. Elsewhere, `process.versions.uv` is a constant.
  { name: "libuv", license: "MIT", repository: "libuv/libuv", product: "libuv:libuv" },
  { name: "c-ares", license: "MIT", key: "ares", repository: "c-ares/c-ares", product: "c-ares:c-ares" },
  { name: "mimalloc", license: "MIT", key: "mimalloc", repository: "microsoft/mimalloc" },
  // Bun documents zlib-ng, but reports a version of zlib. Scanners should check the advisories of both.
  { name: "zlib", license: "Zlib", key: "zlib", repository: "madler/zlib", product: "zlib:zlib" },
  { name: "zlib-ng", license: "Zlib", repository: "zlib-ng/zlib-ng" },
  { name: "Brotli", license: "MIT", repository: "google/brotli", product: "google:brotli" },
  // Bun keeps its fork in its own repository, so the version is Bun's commit.
  {
    name: "uSockets",
    license: "Apache-2.0",
    key: "usockets",
    repository: "oven-sh/bun#packages/bun-usockets",
  },
  { name: "llhttp", license: "MIT", key: "llhttp", repository: "nodejs/llhttp", product: "llhttp:llhttp" },
  {
    name: "SQLite",
    license: "blessing",
    key: "sqlite",
    repository: "sqlite/sqlite",
    product: "sqlite:sqlite",
  },
  {
    name: "uWebSockets",
    license: "Apache-2.0",
    key: "uwebsockets",
    repository: "oven-sh/bun#packages/bun-uws",
  },
  { name: "lol-html", license: "BSD-3-Clause", key: "lolhtml", repository: "cloudflare/lol-html" },
  { name: "picohttpparser", license: "MIT", repository: "h2o/picohttpparser" },
  { name: "ls-hpack", license: "MIT AND BSD-2-Clause", repository: "litespeedtech/ls-hpack" },
  { name: "ls-qpack", license: "MIT", repository: "litespeedtech/ls-qpack" },
  { name: "lsquic", license: "MIT AND BSD-3-Clause", repository: "litespeedtech/lsquic" },
  { name: "libarchive", license: "BSD-2-Clause AND BSD-3-Clause", repository: "libarchive/libarchive" },
  { name: "libdeflate", license: "MIT", repository: "ebiggers/libdeflate" },
  { name: "libbase64", license: "BSD-2-Clause", repository: "aklomp/base64" },
  { name: "simdutf", license: "Apache-2.0", repository: "simdutf/simdutf" },
  { name: "Highway", license: "Apache-2.0", repository: "google/highway" },
  { name: "HdrHistogram_c", license: "CC0-1.0 OR BSD-2-Clause", repository: "hdrhistogram/hdrhistogram_c" },
  {
    name: "libjpeg-turbo",
    license: "BSD-3-Clause AND IJG AND Zlib",
    repository: "libjpeg-turbo/libjpeg-turbo",
  },
  { name: "libspng", license: "BSD-2-Clause AND libpng-2.0", repository: "randy408/libspng" },
  { name: "libwebp", license: "BSD-3-Clause", repository: "webmproject/libwebp" },
  { name: "rcedit", license: "MIT", repository: "electron/rcedit" },
  { name: "stb_image", license: "MIT", repository: "nothings/stb" },
];

/** Throws if `versions` lacks a library's key, as after an upgrade of Bun that drops the library. */
export function runtimeComponents(versions: Versions): readonly RuntimeComponent[] {
  return runtimeLibraries.map(({ name, license, key, repository, product }) => {
    const version = key === undefined ? undefined : versions[key];
    if (key !== undefined && version === undefined) throw new Error(`Bun reports no version of ${name}`);

    return {
      "bom-ref": `bun/${name}`,
      type: "library",
      name,
      ...(version !== undefined && { version }),
      scope: "required",
      // The schema of CycloneDX 1.5 rejects an `id` that is newer than its list, such as Unicode-3.0.
      licenses: [{ expression: license }],
      purl: `pkg:github/${repository}`,
      ...(product !== undefined && { cpe: cpeOf(product, version) }),
    };
  });
}

/** Advisories name release numbers, so a commit or an unknown version becomes "any". */
function cpeOf(product: string, version = ""): string {
  // zlib labels every commit after the release X.Y.Z as X.Y.Z.1-motley, so that label proves no later fix.
  const release = /^\d+(?:\.\d+)+/u.exec(version.replace(".1-motley", ""))?.[0] ?? "*";
  return `cpe:2.3:a:${product}:${release}:*:*:*:*:*:*:*`;
}
