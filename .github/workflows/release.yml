# Builds, signs and publishes a version when its tag is pushed. CONTRIBUTING.md lists the settings that this needs.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions: {}

concurrency: release

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # Debian 12 is the oldest system for the package. Programs that are built on a newer one may not run there.
    container: swift:6.3.1-bookworm
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 20 # The package's changelog lists the last commits.
          persist-credentials: false
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: deploy/install-dependencies build package
      - run: make release DEPS=true
      - run: deploy/package/release "$GITHUB_REF_NAME" files
      - uses: actions/upload-artifact@v7
        with:
          name: files-${{ matrix.runner }}
          path: files
          if-no-files-found: error

  # The only job that gets the key. It runs none of the built programs.
  sign:
    needs: build
    runs-on: ubuntu-24.04
    environment: signing
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: files-*
          merge-multiple: true
          path: files
      - run: printenv SIGNING_KEY | deploy/package/sign files repository
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
      - uses: actions/upload-artifact@v7
        with:
          name: signed
          path: files
      - uses: actions/upload-pages-artifact@v5
        with:
          path: repository

  publish-files:
    needs: sign
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: signed
          path: files
      - run: >-
          gh release create "$GITHUB_REF_NAME" files/* --repo "$GITHUB_REPOSITORY" --verify-tag
          --notes "[Changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/manual/changelog.md)"
        env:
          GH_TOKEN: ${{ github.token }}

  publish-repository:
    needs: publish-files
    runs-on: ubuntu-24.04
    environment: github-pages
    permissions:
      pages: write
      id-token: write
    steps:
      - uses: actions/deploy-pages@v5
