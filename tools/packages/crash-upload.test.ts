import { expect, test } from "bun:test";
import { withoutCrashUpload } from "./crash-upload.ts";

const fileWith = (text: string): Buffer => Buffer.from(`before ${text} after`, "utf16le");

test("the upload becomes a command without an effect, of the same length", () => {
  expect(withoutCrashUpload(fileWith("try{Invoke-RestMethod -Uri '"))).toEqual(
    fileWith("try{Write-Output           '"),
  );
});

test("a runtime without the known command fails the build", () => {
  expect(() => withoutCrashUpload(fileWith("try{curl '"))).toThrow("was not found");
});
