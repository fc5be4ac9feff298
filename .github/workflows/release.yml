# Builds and publishes a release when its tag is pushed. docs/internals/releases.md describes the procedure.
name: Release

on:
  push:
    tags: ["v*"]

# The jobs `test`, `native`, `build` and `images` run the repository's code and its dependencies, and can publish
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
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    outputs:
      artifact: ${{ steps.upload.outputs.artifact-id }}
      sha256: ${{ steps.test.outputs.sha256 }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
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
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: native-${{ github.run_attempt }}
          path: dist/ci/proconsul
          if-no-files-found: error
          # As long as a failed job can be rerun.
          retention-days: 30

  build:
    needs: native
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    outputs:
      artifact: ${{ steps.upload.outputs.artifact-id }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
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
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release-${{ github.run_attempt }}
          path: dist/release
          if-no-files-found: error
          compression-level: 0
          retention-days: 30

  images:
    needs: [native, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    outputs:
      artifact: ${{ steps.upload.outputs.artifact-id }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          artifact-ids: ${{ needs.build.outputs.artifact }}
          path: dist/release
      - name: Build each image around the tested executable, and store a key
        env:
          TESTED: ${{ needs.native.outputs.sha256 }}
        run: |
          archive=dist/release/proconsul-${GITHUB_REF_NAME#v}-linux-x64-native.tar.gz
          source=org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY
          deploy/docker/build-from-archive.sh "$archive" --label "$source" --tag proconsul:native
          deploy/docker/build-from-archive.sh "$archive" --label "$source" --tag proconsul:native-full --target full
          for image in native native-full; do
            docker run --detach --name "$image" "proconsul:$image"
            test "$(docker cp "$image:/usr/bin/proconsul" - | tar -xOf - | sha256sum)" = "$TESTED  -"
            timeout 60 sh -c "until docker exec $image /usr/bin/proconsul kv put app/color blue; do sleep 1; done"
          done
          docker save --output dist/images.tar proconsul:native proconsul:native-full
      - id: upload
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: images-${{ github.run_attempt }}
          path: dist/images.tar
          if-no-files-found: error
          retention-days: 30

  assets:
    needs: [test, native, build, images]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          artifact-ids: ${{ needs.build.outputs.artifact }}
      - name: Check that the native files hold the tested executable
        env:
          TESTED: ${{ needs.native.outputs.sha256 }}
        run: |
          set -o pipefail
          version=${GITHUB_REF_NAME#v}
          is_tested() { test "$(sha256sum)" = "$TESTED  -"; }
          sha256sum --check --strict SHA256SUMS
          tar -xzOf "proconsul-$version-linux-x64-native.tar.gz" proconsul | is_tested
          dpkg-deb --fsys-tarfile "proconsul-native_${version}_amd64.deb" | tar -xOf - ./usr/bin/proconsul | is_tested
          rpm2archive - <"proconsul-native-$version.x86_64.rpm" | tar -xzOf - ./usr/bin/proconsul | is_tested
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

  # Pushes only tags with the version, and no `latest`.
  registry:
    needs: [native, images, assets]
    runs-on: ubuntu-24.04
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
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          artifact-ids: ${{ needs.images.outputs.artifact }}
      - id: push
        name: Push
        env:
          IMAGE: ${{ matrix.image }}
          TESTED: ${{ needs.native.outputs.sha256 }}
          TOKEN: ${{ github.token }}
        run: |
          name=ghcr.io/${GITHUB_REPOSITORY,,}
          reference=$name:${GITHUB_REF_NAME#v}-$IMAGE
          docker load --input images.tar
          docker create --pull=never --name unstarted "proconsul:$IMAGE"
          test "$(docker cp unstarted:/usr/bin/proconsul - | tar -xOf - | sha256sum)" = "$TESTED  -"
          docker tag "proconsul:$IMAGE" "$reference"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker push "$reference" >pushed
          digest=$(grep -oP 'digest: \Ksha256:[0-9a-f]{64}' pushed)
          printf '%s\n' "name=$name" "digest=$digest" >>"$GITHUB_OUTPUT"
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ steps.push.outputs.name }}
          subject-digest: ${{ steps.push.outputs.digest }}

  # Runs last, because npm never accepts a version twice. Each package has its own job, which can be repeated.
  npm:
    needs: [build, assets, registry]
    runs-on: ubuntu-24.04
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
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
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
