# Attaches dist/release to a tag, as a draft release. The repository's secret
# RELEASE_KEY holds the output of `gpg --armor --export-secret-keys Quorate`,
# for a key without a passphrase.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          # The packages' version comes from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Build and sign the release in the build container
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
        run: |
          : "${RELEASE_KEY:?is not among the secrets of this repository}"
          printenv RELEASE_KEY | .devcontainer/enter.sh \
            sh -c 'gpg --batch --import && ./dev release --key=Quorate'
      - name: Attach it to the tag
        env:
          GH_TOKEN: ${{ github.token }}
        # Attachments have no directories, so the apt repository is an archive.
        run: |
          tar -C dist -cf "dist/quorate-$GITHUB_REF_NAME-release.tar" release
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag \
            --notes="See CHANGELOG.md." \
            dist/quorate-*-release.tar dist/release/quorate-* dist/release/SHA256SUMS*
