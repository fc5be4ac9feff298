# Builds and publishes a release when its tag is pushed. docs/internals/releases.md describes the procedure.
name: Release

on:
  push:
    tags: ["v*"]

# The jobs `test`, `native`, `build`, `images` and `arm64` run the repository's code and its dependencies, and can publish
# nothing. The others run none of it. Artifacts are passed by ID, because any job could replace one of a given name.
permissions: {}

# One group per tag, because a newer run cancels the one that waits in its group.
concurrency: release-${{ github.ref_name }}

jobs:
  test:
    uses: ./.github/workflows/test.yml
    permissions:
      contents: read

  # Two native builds of one commit can differ, so this job compiles the only one.
  native:
    runs-on: ubuntu-26.04
    timeout-minutes: 120
    permissions:
      contents: read
    outputs:
      artifact: ${{ steps.upload.outputs.artifact-id }}
      sha256: ${{ steps.test.outputs.sha256 }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - name: Allow user namespaces, which Ubuntu restricts
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - id: test
        name: Build and test the native executable
        run: |
          .ci/container sh -ec '
            npm run build -- --native --out /out
            sha256sum /out/proconsul >/out/checksum
            npm run test:native -- --program /out/proconsul
            sha256sum --check /out/checksum'
          echo "sha256=$(head -c 64 dist/ci/checksum)" >>"$GITHUB_OUTPUT"
      - id: upload
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: native-${{ github.run_attempt }}
          path: dist/ci/proconsul
          if-no-files-found: error
          # As long as a failed job can be rerun.
          retention-days: 30

  build:
    needs: native
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    permissions:
      contents: read
    outputs:
      artifact: ${{ steps.upload.outputs.artifact-id }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          artifact-ids: ${{ needs.native.outputs.artifact }}
          path: dist/native
      - name: Build, if the tag names the version
        run: |
          chmod +x dist/native/proconsul
          npm run release -- --tag "$GITHUB_REF_NAME" --native-program dist/native/proconsul
      - name: Install each package, and store a key
        timeout-minutes: 5
        run: |
          for name in proconsul-native proconsul; do
            sudo apt-get install -y "./dist/release/${name}_${GITHUB_REF_NAME#v}_amd64.deb"
            proconsul agent -server -bootstrap-expect=1 -bind=127.0.0.1 -data-dir="$RUNNER_TEMP/data" &
            until proconsul kv put "$name" blue; do sleep 1; done
            test "$(proconsul kv get proconsul-native)" = blue
            kill $!
            wait
          done
      - id: upload
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: release-${{ github.run_attempt }}
          path: dist/release
          if-no-files-found: error
          compression-level: 0
          retention-days: 30

  images:
    needs: [native, build]
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    permissions:
      contents: read
    outputs:
      artifact: ${{ steps.upload.outputs.artifact-id }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          artifact-ids: ${{ needs.build.outputs.artifact }}
          path: dist/release
      - name: Build each image around the tested executable, and store a key
        env:
          TESTED: ${{ needs.native.outputs.sha256 }}
        run: |
          tools/packages/release-images.sh "dist/release/proconsul-${GITHUB_REF_NAME#v}-linux-x64-native.tar.gz" \
            "$TESTED" amd64 dist
      - id: upload
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: images-${{ github.run_attempt }}
          path: dist/images-amd64.tar
          if-no-files-found: error
          retention-days: 30

  # Does all the work for the native build on Arm, so that a failure leaves out only its files and images.
  arm64:
    runs-on: ubuntu-26.04-arm
    timeout-minutes: 120
    permissions:
      contents: read
    outputs:
      artifact: ${{ steps.upload.outputs.artifact-id }}
      sha256: ${{ steps.compile.outputs.sha256 }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
          package-manager-cache: false
      - id: compile
        name: Compile the native executable
        timeout-minutes: 30
        run: |
          npm run build -- --native --out dist/native
          echo "sha256=$(sha256sum dist/native/proconsul | head -c 64)" >>"$GITHUB_OUTPUT"
      # .ci/run needs Wine and other programs for x86-64.
      - name: Run the conformance replay and torture on it
        timeout-minutes: 30
        run: |
          sudo apt-get update
          sudo apt-get install -y libfaketime
          PROCONSUL_TEST_PROGRAM=$PWD/dist/native/proconsul npm run conformance
          # Docker's firewall rules would drop the packets on the test's bridge, but apply only to the host's namespace.
          sudo unshare --net env "PATH=$PATH" sh -ec '
            ip link set lo up
            npm run test:native -- --program dist/native/proconsul torture'
      - name: Package it, install the package, and store a key
        timeout-minutes: 20
        run: |
          version=${GITHUB_REF_NAME#v}
          npm run release -- --tag "$GITHUB_REF_NAME" --platforms linux-arm64 --native-program dist/native/proconsul
          mkdir dist/arm64
          mv dist/release/*-native* dist/arm64
          sudo apt-get install -y "./dist/arm64/proconsul-native_${version}_arm64.deb"
          proconsul agent -server -bootstrap-expect=1 -bind=127.0.0.1 -data-dir="$RUNNER_TEMP/data" &
          timeout 60 sh -c 'until proconsul kv put app/color blue; do sleep 1; done'
          kill $!
          wait
      - name: Build each image around the tested executable, and store a key
        timeout-minutes: 20
        env:
          TESTED: ${{ steps.compile.outputs.sha256 }}
        run: |
          tools/packages/release-images.sh "dist/arm64/proconsul-${GITHUB_REF_NAME#v}-linux-arm64-native.tar.gz" \
            "$TESTED" arm64 dist/arm64
      - id: upload
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: arm64-${{ github.run_attempt }}
          path: dist/arm64
          if-no-files-found: error
          retention-days: 30

  # By default, a failure of `arm64` would skip this job and all later ones. So each names the jobs that must succeed.
  assets:
    needs: [test, native, build, images, arm64]
    if: >-
      !cancelled() && needs.test.result == 'success' && needs.native.result == 'success'
      && needs.build.result == 'success' && needs.images.result == 'success'
    runs-on: ubuntu-26.04
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          artifact-ids: ${{ needs.build.outputs.artifact }}
      - if: needs.arm64.result == 'success'
        uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          artifact-ids: ${{ needs.arm64.outputs.artifact }}
          path: ${{ runner.temp }}/arm64
      - name: Check that the native files hold the tested executables, and add those for Arm
        env:
          TESTED: ${{ needs.native.outputs.sha256 }}
          TESTED_ARM64: ${{ needs.arm64.result == 'success' && needs.arm64.outputs.sha256 || '' }}
        run: |
          set -o pipefail
          version=${GITHUB_REF_NAME#v}
          has_hash() { test "$(sha256sum)" = "$1  -"; }
          check() {
            tar -xzOf "$2" proconsul | has_hash "$1"
            dpkg-deb --fsys-tarfile "$3" | tar -xOf - ./usr/bin/proconsul | has_hash "$1"
            rpm2archive - <"$4" | tar -xzOf - ./usr/bin/proconsul | has_hash "$1"
          }
          sha256sum --check --strict SHA256SUMS
          check "$TESTED" "proconsul-$version-linux-x64-native.tar.gz" \
            "proconsul-native_${version}_amd64.deb" "proconsul-native-$version.x86_64.rpm"

          if [[ -z $TESTED_ARM64 ]]; then
            echo "::warning::The job arm64 failed, so this release has no native files or images for Arm."
            printf '\n%s\n' "This release has no native files or images for arm64. Take the JIT build there." >>RELEASE-NOTES.md
          else
            files=("proconsul-$version-linux-arm64-native.tar.gz"
              "proconsul-native_${version}_arm64.deb" "proconsul-native-$version.aarch64.rpm")
            cp "${files[@]/#/$RUNNER_TEMP/arm64/}" .
            check "$TESTED_ARM64" "${files[@]}"
          fi
          rm SHA256SUMS
          sums=$(LC_ALL=C; sha256sum -- *)
          echo "$sums" >SHA256SUMS
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-path: "*"
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          if [[ $GITHUB_REF_NAME == *-* ]]; then kind=(--prerelease --latest=false); else kind=(); fi
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag "${kind[@]}" \
            --title "Proconsul ${GITHUB_REF_NAME#v}" --notes-file RELEASE-NOTES.md

  # Pushes only tags with the version, and no `latest`. Each is an index of one image per architecture.
  registry:
    needs: [native, images, arm64, assets]
    if: ${{ !cancelled() && needs.assets.result == 'success' }}
    runs-on: ubuntu-26.04
    timeout-minutes: 15
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    strategy:
      fail-fast: false
      matrix:
        image: [native, native-full]
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          artifact-ids: ${{ needs.images.outputs.artifact }}
      - if: needs.arm64.result == 'success'
        uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          artifact-ids: ${{ needs.arm64.outputs.artifact }}
          path: ${{ runner.temp }}/arm64
      - id: push
        name: Push
        env:
          IMAGE: ${{ matrix.image }}
          TESTED: ${{ needs.native.outputs.sha256 }}
          TESTED_ARM64: ${{ needs.arm64.result == 'success' && needs.arm64.outputs.sha256 || '' }}
          TOKEN: ${{ github.token }}
        run: |
          name=ghcr.io/${GITHUB_REPOSITORY,,}
          reference=$name:${GITHUB_REF_NAME#v}-$IMAGE
          arches=()
          load() {
            docker load --input "$3/images-$1.tar"
            docker create --pull=never --platform "linux/$1" --name "$1" "proconsul:$IMAGE-$1"
            test "$(docker cp "$1:/usr/bin/proconsul" - | tar -xOf - | sha256sum)" = "$2  -"
            docker tag "proconsul:$IMAGE-$1" "$reference-$1"
            arches=("$1" "${arches[@]}")
          }
          # Nothing from the Arm job may replace the image for x86-64, so that is loaded last and listed first.
          if [[ -n $TESTED_ARM64 ]]; then load arm64 "$TESTED_ARM64" "$RUNNER_TEMP/arm64"; fi
          load amd64 "$TESTED" .

          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          # A loaded image can be an index, whose other platforms are not checked.
          for arch in "${arches[@]}"; do docker push --platform "linux/$arch" "$reference-$arch"; done
          docker buildx imagetools create --tag "$reference" "${arches[@]/#/$reference-}"
          docker buildx imagetools inspect "$reference" --format '{{json .Manifest.Digest}}' >pushed
          digest=$(grep -oP '^"\Ksha256:[0-9a-f]{64}' pushed)
          printf '%s\n' "name=$name" "digest=$digest" >>"$GITHUB_OUTPUT"
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ steps.push.outputs.name }}
          subject-digest: ${{ steps.push.outputs.digest }}

  # Runs last, because npm never accepts a version twice. Each package has its own job, which can be repeated.
  npm:
    needs: [build, assets, registry]
    if: ${{ !cancelled() && needs.registry.result == 'success' }}
    runs-on: ubuntu-26.04
    timeout-minutes: 15
    environment: npm
    permissions:
      # For npm's trusted publishing, which needs no stored token.
      id-token: write
    strategy:
      fail-fast: false
      matrix:
        package: [proconsul, proconsul-client]
    steps:
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          artifact-ids: ${{ needs.build.outputs.artifact }}
      - name: Publish
        env:
          PACKAGE: ${{ matrix.package }}
        run: |
          sha256sum --check --strict SHA256SUMS
          # npm reads settings from its working directory, so it runs apart from the downloaded files.
          work=$(mktemp -d)
          tar -xzf "$PACKAGE-${GITHUB_REF_NAME#v}.tgz" -C "$work" --exclude=.npmrc package
          cd "$work"
          (
            cd package
            # These would override the registry and the tag.
            npm pkg delete publishConfig tag
            npm pkg set "name=$PACKAGE" "version=${GITHUB_REF_NAME#v}"
            # Trusted publishing refuses a package that does not name this repository.
            npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
          )
          # Without --null, tar takes a line within a file's name for an option.
          find package -type f -print0 | sort -z | tar -czf package.tgz --null --files-from=-
          # Without --tag, npm refuses to move `latest` back to an older version.
          if [[ $GITHUB_REF_NAME == *-* ]]; then tag=(--tag next); else tag=(); fi
          npm publish ./package.tgz "${tag[@]}" --ignore-scripts
