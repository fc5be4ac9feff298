/** Writes unsigned RPM packages of format version 4, as `format_v4.md` and `tags.md` in rpm's manual describe them. */
import { constants } from "node:fs";
import { posix } from "node:path";
import {
  digest,
  gzip,
  packageVersion,
  padding,
  sortByPath,
  totalBytes,
  type Entry,
  type LinuxPackage,
} from "./entry.ts";
import { binary, encodeHeader, int16, int32, string, strings, translated, type Tag } from "./rpm-header.ts";

export interface RpmPackage extends LinuxPackage {
  /** Packages, libraries or files. */
  readonly requires: readonly { readonly name: string; readonly minVersion?: string }[];
}

const plainRelease = "1";
const architectures = {
  amd64: { name: "x86_64", isa: "x86-64", leadNumber: 1 },
  arm64: { name: "aarch64", isa: "aarch-64", leadNumber: 19 },
} as const;

const signatureTag = {
  region: 62,
  sha1: 269,
  sha256: 273,
  size: 1000,
  md5: 1004,
  payloadSize: 1007,
} as const;
const tag = {
  region: 63,
  locales: 100,
  name: 1000,
  version: 1001,
  release: 1002,
  summary: 1004,
  description: 1005,
  buildTime: 1006,
  buildHost: 1007,
  size: 1009,
  vendor: 1011,
  license: 1014,
  packager: 1015,
  group: 1016,
  os: 1021,
  arch: 1022,
  postIn: 1024,
  preUn: 1025,
  postUn: 1026,
  fileSizes: 1028,
  fileModes: 1030,
  fileRdevs: 1033,
  fileMtimes: 1034,
  fileDigests: 1035,
  fileLinkTos: 1036,
  fileFlags: 1037,
  fileUserName: 1039,
  fileGroupName: 1040,
  sourceRpm: 1044,
  fileVerifyFlags: 1045,
  provideName: 1047,
  requireFlags: 1048,
  requireName: 1049,
  requireVersion: 1050,
  rpmVersion: 1064,
  changelogTime: 1080,
  changelogName: 1081,
  changelogText: 1082,
  postInProg: 1086,
  preUnProg: 1087,
  postUnProg: 1088,
  fileDevices: 1095,
  fileInodes: 1096,
  fileLangs: 1097,
  provideFlags: 1112,
  provideVersion: 1113,
  dirIndexes: 1116,
  baseNames: 1117,
  dirNames: 1118,
  payloadFormat: 1124,
  payloadCompressor: 1125,
  payloadFlags: 1126,
  fileDigestAlgo: 5011,
  payloadDigest: 5092,
  payloadDigestAlgo: 5093,
} as const;

/** Flags of a dependency. */
const sense = {
  less: 2,
  greater: 4,
  equal: 8,
  interpreter: 1 << 8,
  postIn: 1 << 10,
  preUn: 1 << 11,
  postUn: 1 << 12,
  rpmlib: 1 << 24,
} as const;
const fileFlag = { config: 1, documentation: 2, noReplace: 16, license: 128 } as const;
const verifyFlag = { all: -1, group: 16 } as const;
const shellPath = "/bin/sh";
/** OpenPGP's number for SHA-256. */
const sha256Algorithm = 8;
/** Format features in use, and the rpm versions that introduced them. */
const features = { CompressedFileNames: "3.0.4-1", FileDigests: "4.6.0-1", PayloadFilesHavePrefix: "4.0-1" };
const prereleaseFeatures = { ...features, TildeInVersions: "4.10.0-1" };

export function rpmFileName({ name, variant, version, arch }: LinuxPackage): string {
  const stem = variant === undefined ? `${name}-${version}-${plainRelease}` : `${name}-${variant}-${version}`;
  return `${stem}.${architectures[arch].name}.rpm`;
}

export function encodeRpm(unsorted: RpmPackage): Buffer {
  // rpm finds files by binary search.
  const rpm = { ...unsorted, entries: sortByPath(unsorted.entries) };
  const archive = encodeCpio(rpm);
  const payload = gzip(archive, rpm);
  const header = encodeHeader(tag.region, [
    ...packageTags(rpm),
    ...dependencyTags(rpm),
    ...fileTags(rpm),
    [tag.payloadFormat, string("cpio")],
    [tag.payloadCompressor, string("gzip")],
    [tag.payloadFlags, string("6")],
    [tag.payloadDigest, strings(digest("sha256", payload))],
    [tag.payloadDigestAlgo, int32(sha256Algorithm)],
  ]);
  const signature = encodeHeader(signatureTag.region, [
    [signatureTag.sha1, string(digest("sha1", header))],
    [signatureTag.sha256, string(digest("sha256", header))],
    [signatureTag.size, int32(header.length + payload.length)],
    [signatureTag.md5, binary(Buffer.from(digest("md5", header, payload), "hex"))],
    [signatureTag.payloadSize, int32(archive.length)],
  ]);
  return Buffer.concat([encodeLead(rpm), signature, padding(signature.length, 8), header, payload]);
}

const releaseOf = ({ variant }: LinuxPackage): string =>
  variant === undefined ? plainRelease : `0.${variant}`;
const fullVersion = (rpm: LinuxPackage): string => `${packageVersion(rpm.version)}-${releaseOf(rpm)}`;

function encodeLead(rpm: RpmPackage): Buffer {
  const lead = Buffer.alloc(96);
  // Magic, lead version 3.0, and the type of a binary package.
  lead.write("edabeedb03000000", "hex");
  lead.writeUInt16BE(architectures[rpm.arch].leadNumber, 8);
  lead.write(`${rpm.name}-${fullVersion(rpm)}`, 10, 65);
  // Linux, and a signature in the header structure.
  lead.set(int16(1, 5).bytes, 76);
  return lead;
}

function packageTags(rpm: RpmPackage): readonly Tag[] {
  const shell = string(shellPath);
  return [
    [tag.locales, strings("C")],
    [tag.name, string(rpm.name)],
    [tag.version, string(packageVersion(rpm.version))],
    [tag.release, string(releaseOf(rpm))],
    [tag.summary, translated(rpm.summary)],
    [tag.description, translated([rpm.summary, ...rpm.description].join("\n"))],
    [tag.buildTime, int32(rpm.timeS)],
    // The real name would make builds on two machines differ.
    [tag.buildHost, string("localhost")],
    [tag.size, int32(totalBytes(rpm.entries))],
    [tag.vendor, string(rpm.maintainer)],
    [tag.license, string(rpm.license)],
    [tag.packager, string(rpm.maintainer)],
    [tag.group, translated("System/Daemons")],
    [tag.os, string("linux")],
    [tag.arch, string(architectures[rpm.arch].name)],
    // Without this tag, rpm assumes a source package.
    [tag.sourceRpm, string(`${rpm.name}-${fullVersion(rpm)}.src.rpm`)],
    // The oldest rpm that knows all these tags. Version 4.11 skips the SHA-256 digests of header and payload.
    [tag.rpmVersion, string("4.14.0")],
    [tag.postIn, string(rpm.scripts.afterInstall)],
    [tag.preUn, string(rpm.scripts.beforeRemove)],
    [tag.postUn, string(rpm.scripts.afterRemove)],
    [tag.changelogTime, int32(rpm.timeS)],
    [tag.changelogName, strings(`${rpm.maintainer} - ${fullVersion(rpm)}`)],
    [tag.changelogText, strings(`- See /usr/share/doc/${rpm.name}/changelog.gz.`)],
    [tag.postInProg, shell],
    [tag.preUnProg, shell],
    [tag.postUnProg, shell],
  ];
}

function dependencyTags(rpm: RpmPackage): readonly Tag[] {
  const required = [
    ...rpm.requires.map(({ name, minVersion = "" }) => ({
      name,
      version: minVersion,
      flags: minVersion === "" ? 0 : sense.greater | sense.equal,
    })),
    ...[sense.postIn, sense.preUn, sense.postUn].map((script) => ({
      name: shellPath,
      version: "",
      flags: sense.interpreter | script,
    })),
    ...Object.entries(fullVersion(rpm).includes("~") ? prereleaseFeatures : features).map(
      ([name, version]) => ({
        name: `rpmlib(${name})`,
        version,
        flags: sense.rpmlib | sense.less | sense.equal,
      }),
    ),
  ];
  return [
    [tag.requireName, strings(...required.map(({ name }) => name))],
    [tag.requireVersion, strings(...required.map(({ version }) => version))],
    [tag.requireFlags, int32(...required.map(({ flags }) => flags))],
    [tag.provideName, strings(rpm.name, `${rpm.name}(${architectures[rpm.arch].isa})`)],
    [tag.provideVersion, strings(fullVersion(rpm), fullVersion(rpm))],
    [tag.provideFlags, int32(sense.equal, sense.equal)],
  ];
}

function fileTags({ entries, timeS }: RpmPackage): readonly Tag[] {
  const all = <T>(value: T): readonly T[] => entries.map(() => value);
  const parents = entries.map(({ path }) => posix.join("/", posix.dirname(path), "/"));
  const folders = [...new Set(parents)];
  return [
    [tag.dirNames, strings(...folders)],
    [tag.dirIndexes, int32(...parents.map((parent) => folders.indexOf(parent)))],
    [tag.baseNames, strings(...entries.map(({ path }) => posix.basename(path)))],
    [tag.fileSizes, int32(...entries.map(({ data }) => data?.length ?? 0))],
    [tag.fileModes, int16(...entries.map(modeWithType))],
    [
      tag.fileDigests,
      strings(...entries.map(({ data }) => (data === undefined ? "" : digest("sha256", data)))),
    ],
    [tag.fileDigestAlgo, int32(sha256Algorithm)],
    [tag.fileFlags, int32(...entries.map(fileFlagsOf))],
    // Equal numbers would mean hard links.
    [tag.fileInodes, int32(...entries.map((_, index) => index + 1))],
    [tag.fileDevices, int32(...all(1))],
    [tag.fileRdevs, int16(...all(0))],
    [tag.fileMtimes, int32(...all(timeS))],
    [tag.fileLinkTos, strings(...all(""))],
    [tag.fileLangs, strings(...all(""))],
    [tag.fileUserName, strings(...all("root"))],
    [tag.fileGroupName, strings(...all("root"))],
    [tag.fileVerifyFlags, int32(...entries.map(verifyFlagsOf))],
  ];
}

function fileFlagsOf({ isConfig, kind }: Entry): number {
  if (isConfig === true) return fileFlag.config | fileFlag.noReplace;
  return kind === undefined ? 0 : fileFlag[kind];
}

/** Returns the attributes that `rpm --verify` checks. */
function verifyFlagsOf({ isGroupAssigned }: Entry): number {
  return isGroupAssigned === true ? verifyFlag.all & ~verifyFlag.group : verifyFlag.all;
}

function modeWithType({ mode, data }: Entry): number {
  return mode | (data === undefined ? constants.S_IFDIR : constants.S_IFREG);
}

/** Returns the payload in cpio's "new ASCII" format, as cpio(5) describes it. */
function encodeCpio({ entries, timeS }: RpmPackage): Buffer<ArrayBuffer> {
  const members = entries.map((entry, index) => ({
    path: `./${entry.path}`,
    inode: index + 1,
    mode: modeWithType(entry),
    data: entry.data ?? new Uint8Array(),
  }));
  const trailer = { path: "TRAILER!!!", inode: 0, mode: 0, data: new Uint8Array() };
  const parts = [...members, trailer].flatMap(({ path, inode, mode, data }) => {
    // The zeros are user and group, four device numbers, and the checksum. The 1 counts links.
    const fields = [inode, mode, 0, 0, 1, timeS, data.length, 0, 0, 0, 0, Buffer.byteLength(path) + 1, 0];
    const digits = fields.map((field) => field.toString(16).padStart(8, "0")).join("");
    const header = Buffer.from(`070701${digits}${path}\0`);
    return [header, padding(header.length, 4), data, padding(data.length, 4)];
  });
  return Buffer.concat(parts);
}
